//! `.ci/changed` with the project's real suites.

use banquet_test_kit::{Directory, repository, require};

use super::{copy_of, run};

const COMMIT: &str = "git add -A; git -c user.name=test -c user.email=test@localhost \
                      -c commit.gpgsign=false commit -qm change";

fn new_repository() -> Directory {
    require("git");

    let directory = copy_of(&[".ci/changed", ".config", "tests/scripts", "tests/suites"]);
    run(&directory, &format!("git init -qb main; {COMMIT}"), 0);
    directory
}

fn affected_suites(directory: &Directory, base: &str) -> Vec<String> {
    let output = run(directory, &format!(".ci/changed {base} 2>/dev/null"), 0);
    let names = output.lines().filter_map(|line| line.split(' ').next());
    names.map(String::from).collect()
}

#[test]
#[ignore = "needs git"]
fn a_file_selects_the_suites_that_use_it() {
    let directory = new_repository();
    let select = |file: &str| {
        run(&directory, "git clean -qfd", 0);
        directory.write(file, "");
        affected_suites(&directory, "HEAD")
    };
    assert_eq!(select("LICENSE"), ["packages"]);
    assert_eq!(select("plugins/qemu/src/a note.md"), ["pages", "site"]);
    for (file, affected, unaffected) in [
        ("plugins/qemu/src/lib.rs", "qemu", "vagrant"),
        ("plugins/ssh/src/lib.rs", "vagrant", "compose"),
        ("plugins/salt/src/lib.rs", "releases", "qemu"),
        ("tests/end_to_end/compose/new.rs", "compose", "engines"),
        ("src/serve/page.js", "browser", "engines"),
        ("tests/site/questions.toml", "site", "engines"),
    ] {
        let suites = select(file);
        let has = |name| suites.iter().any(|it| it == name);
        assert!(has(affected) && !has(unaffected), "{file}: {suites:?}");
    }
    let suites = repository()
        .join("tests/suites")
        .read_dir()
        .unwrap()
        .count();
    for file in [
        "crates/core/src/lib.rs",
        "plugins/shell/src/lib.rs",
        "unknown",
    ] {
        assert_eq!(select(file).len(), suites, "{file}");
    }
}

#[test]
#[ignore = "needs git"]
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
