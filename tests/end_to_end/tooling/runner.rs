//! `tests/run` in a tiny package, with the real cargo and nextest.

use banquet_test_kit::{Directory, needs};

use super::{copy_of, run};

/// Each test leaves a file with its name. The package is its own test kit, and has all that it needs.
const TESTS: &str = r#"
extern crate self as banquet_test_kit;
pub fn require(_: &str) {}
pub fn mark(name: &str) {
    std::fs::write(format!("ran/{name}"), "").unwrap();
    assert!(std::env::var("FAIL").is_err());
}
#[test] fn boot_settings() { mark("boot_settings") }
#[cfg(test)]
mod machines {
    use {super::mark, banquet_test_macros::needs};
    #[needs("qemu")] #[test] fn boot() { mark("boot") }
    #[needs("time", "podman")] #[test] fn real() { mark("real") }
    #[needs("bash")] #[test] fn scripted() { mark("scripted") }
    #[test] #[ignore = "a part of another test"] fn part() { mark("part") }
    mod smoke {
        #[super::needs("docker")] #[test] fn main_path() { super::mark("main_path") }
    }
}
#[cfg(test)]
mod other {
    #[banquet_test_macros::needs("git")] #[test] fn left() { super::mark("left") }
}
"#;

const MANIFEST: &str = "
package = {name = 'banquet', edition = '2024'}
dev-dependencies.banquet-test-macros.path = 'tests/macros'
[workspace]
package = {version = '1.0.0', edition = '2024', rust-version = '1.85', license = 'MIT'}
lints.rust = {}
";

fn new_package() -> Directory {
    let package = copy_of(&["tests/run", "tests/scripts", "tests/macros"]);
    package.write("Cargo.toml", MANIFEST);
    package.write(
        ".config/nextest.toml",
        "profile.default.junit.path = 'junit.xml'",
    );
    package.write("src/lib.rs", TESTS);
    for suite in ["core", "machines", "smoke"] {
        package.write(&format!("tests/suites/{suite}"), "about tests\n");
    }
    run(&package, "mkdir ran; cargo generate-lockfile --offline", 0);
    package
}

/// The names of the tests that ran since the last call.
fn take_marks(package: &Directory) -> String {
    run(package, "echo $(ls ran); rm -f ran/*", 0).trim().into()
}

/// Returns its output.
fn assert_first_level(package: &Directory) -> String {
    let output = run(package, "tests/run", 0);
    assert_eq!(take_marks(package), "boot_settings scripted");
    assert!(output.ends_with("\n  core machines smoke\n"), "{output}");

    run(package, "tests/run boot", 0);
    assert_eq!(take_marks(package), "boot_settings");
    assert!(run(package, "! FAIL=1 tests/run", 0).contains("The first level FAILED"));
    for name in ["real", "misspelt"] {
        let output = run(package, &format!("! tests/run {name}"), 0);
        assert!(output.contains("No test of the first level matches"));
    }
    output
}

#[needs("bash")]
#[test]
fn cargo_test_runs_each_test_in_its_level() {
    let package = new_package();
    // An alias hides the subcommand.
    package.write(".cargo/config.toml", "alias.nextest = 'not-installed'");
    assert!(!assert_first_level(&package).contains("Nextest run"));
    run(&package, "tests/run -q boot", 0);
    assert!(run(&package, "tests/run --suite machines", 2).contains("needs cargo-nextest"));
}

#[needs("nextest")]
#[test]
fn nextest_runs_each_test_in_its_level() {
    assert!(assert_first_level(&new_package()).contains("Slowest tests:"));
}

#[needs("nextest")]
#[test]
fn module_of_a_test_is_its_suite() {
    let package = new_package();
    for (arguments, expected) in [
        ("--suite machines", "boot main_path real"),
        ("--suite smoke", "main_path"),
        ("--suite core", "left"),
        ("--suite=machines -p banquet real -- --nocapture", "real"),
        ("--suite machines -E 'test(boot)'", "boot"),
    ] {
        run(&package, &format!("tests/run {arguments}"), 0);
        assert_eq!(take_marks(&package), expected, "{arguments}");
    }
    assert!(run(&package, "tests/run --suite core real", 4).contains("No Rust test"));
}

#[needs("nextest")]
#[test]
fn needs_of_a_suite_are_those_of_its_tests() {
    let package = new_package();
    let line = "tests/run --suite machines --needs 2>/dev/null";
    assert_eq!(run(&package, line, 0), "docker\npodman\nqemu\ntime\n");

    let line = "BANQUET_SKIP=podman tests/run --suite machines";
    let output = run(&package, line, 0);
    assert!(
        output.contains("machines::real, which needs time, podman"),
        "{output}"
    );
    assert_eq!(take_marks(&package), "boot main_path");
}

#[test]
fn mistakes_in_a_suite_are_errors() {
    let package = new_package();
    assert!(run(&package, "tests/run --suite other", 2).contains("Choose from: core machines"));
    package.write("tests/suites/machines", "about machines\ntests banquet");
    assert!(run(&package, "! tests/run", 0).contains("machines:2: expected"));
}

#[needs("time", "bash")]
#[test]
fn missing_basic_requirement_ignores_its_tests_until_it_is_met() {
    let package = new_package();
    package.write_script("broken/bash", "#!/bin/sh\nexit 1");
    package.write_script("broken/unshare", "#!/bin/sh\nexit 1");
    let output = run(
        &package,
        r#"PATH="$PWD/broken:$PATH"; cargo test scripted; tests/run"#,
        0,
    );
    assert!(
        output.contains("scripted ... ignored, needs bash"),
        "{output}"
    );
    assert!(output.contains("sysctl"), "{output}");
    assert_eq!(take_marks(&package), "boot_settings");

    assert!(run(&package, "cargo test -p banquet-test-macros", 101).contains("cargo clean"));
    run(&package, "tests/run", 0);
    assert_eq!(take_marks(&package), "boot_settings scripted");
}

#[test]
fn a_signal_ends_the_tests_and_runs_their_cleanup() {
    let package = new_package();
    let test = r#"#[test] fn hangs() {
        let run = std::env::var("BANQUET_RUN_DIRECTORY").unwrap();
        std::fs::write(run + "/a.cleanup", "touch ran/cleanup").unwrap();
        std::fs::write("started", "").unwrap();
        std::thread::sleep(std::time::Duration::from_secs(120));
        std::fs::write("ran/end", "").unwrap();
    }"#;
    package.write("src/lib.rs", test);
    let line = "tests/run & timeout 120 sh -c 'until test -e started; do sleep 0.1; done'; kill $!; wait $!";
    run(&package, line, 130);
    assert_eq!(take_marks(&package), "cleanup");
}

#[test]
fn ignored_test_fails_if_it_is_run_without_its_tool() {
    let program = std::env::current_exe().unwrap();
    let program = shell_words::quote(program.to_str().unwrap());
    let line = format!("PATH=/nowhere {program} --ignored tooling::changed::commits");
    let output = run(&Directory::default(), &line, 101);
    assert!(output.contains("this test needs git: there is no `git` on the PATH"));
}
