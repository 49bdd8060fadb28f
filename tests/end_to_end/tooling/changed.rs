//! `.ci/changed` with the project's real suites.

use std::process::Command;

use banquet_test_kit::{Directory, needs, repository};

use super::{copy_of, run};

const COMMIT: &str = "git add -A; git -c user.name=test -c user.email=test@localhost \
                      -c commit.gpgsign=false commit -qm change";

fn new_repository() -> Directory {
    let directory = copy_of(&[".ci/changed", "tests/scripts", "tests/suites"]);
    run(&directory, &format!("git init -qb main; {COMMIT}"), 0);
    directory
}

fn affected_suites(directory: &Directory, base: &str) -> Vec<String> {
    let output = run(directory, &format!(".ci/changed {base} 2>/dev/null"), 0);
    let names = output.lines().filter_map(|line| line.split(' ').next());
    names.map(String::from).collect()
}

#[needs("git")]
#[test]
fn file_selects_the_suites_that_own_it() {
    let directory = new_repository();
    let select = |file: &str| {
        run(&directory, "git clean -qfd", 0);
        directory.write(file, "");
        affected_suites(&directory, "HEAD")
    };
    for (file, owners) in [
        ("crates/core/src/explore/scenarios/new.rs", "explore"),
        ("plugins/qemu/src/lib.rs", "qemu"),
        ("plugins/salt/src/lib.rs", "provisioners"),
        ("plugins/docker/src/compose/mod.rs", "compose docker"),
        ("plugins/qemu/src/a note.md", "pages site"),
        ("src/serve/page.js", "serve"),
        ("tests/end_to_end/compose/new.rs", "compose"),
        ("tests/end_to_end/vagrant.rs", "vagrant"),
        ("tests/end_to_end/steps/new.rs", "core"),
        ("tests/end_to_end/support/new.rs", "smoke"),
        ("crates/core/src/lib.rs", "smoke"),
        ("unknown", "smoke"),
    ] {
        assert_eq!(select(file).join(" "), owners, "{file}");
    }

    run(&directory, "git clean -qfd", 0);
    directory.write("src/report/new.rs", "#[banquet_test_kit::needs(\"git\")]");
    assert_eq!(affected_suites(&directory, "HEAD"), ["core", "verdicts"]);
}

/// A pattern that matches nothing would leave the files that it once meant without their suite.
#[test]
fn suites_own_files_that_exist() {
    for suite in repository().join("tests/suites").read_dir().unwrap() {
        let text = std::fs::read_to_string(suite.unwrap().path()).unwrap();
        let lines = text
            .lines()
            .filter(|line| line.starts_with("crates ") || line.starts_with("paths "));
        for pattern in lines.flat_map(|line| line.split(' ').skip(1)) {
            let listing = Command::new("sh")
                .args(["-c", "ls -d $0", pattern])
                .current_dir(repository())
                .output();
            assert!(listing.unwrap().status.success(), "{pattern}");
        }
    }
}

#[needs("git")]
#[test]
fn commits_since_the_base_and_both_names_of_a_moved_file_count() {
    let directory = new_repository();
    directory.write("plugins/qemu/src/lib.rs", "text");
    run(&directory, COMMIT, 0);
    assert_eq!(affected_suites(&directory, ""), [""; 0]);

    run(
        &directory,
        &format!("git switch -qc topic; mv plugins/qemu plugins/vagrant; {COMMIT}"),
        0,
    );
    let suites = affected_suites(&directory, "");
    assert!(
        suites.contains(&"qemu".into()) && suites.contains(&"vagrant".into()),
        "{suites:?}"
    );
    assert!(run(&directory, ".ci/changed nonsense", 2).contains("'nonsense' is not a commit"));
}
