//! `tests/run` in a tiny package, with the real cargo and nextest.

use banquet_test_kit::{Directory, ignore_without, require};

use super::{copy_of, run};

/// Each test leaves a file with its name. One name contains another, as in real tests.
const TESTS: &str = r#"
pub fn mark(name: &str) {
    std::fs::write(format!("ran/{name}"), std::env::var("BANQUET_ALLOW").unwrap()).unwrap();
    assert!(std::env::var("FAIL").is_err());
}
#[test] #[ignore = "needs qemu"] fn boot() { mark("boot") }
#[test] fn boot_settings() { mark("boot_settings") }
#[cfg(test)]
mod engine {
    #[test] #[ignore = "slow, needs qemu, podman"] fn real() { super::mark("real") }
    #[banquet_test_macros::ignore_without("bash")] #[test] fn scripted() { super::mark("scripted") }
}
"#;

const MANIFEST: &str = "
package = {name = 'banquet', edition = '2024'}
dev-dependencies.banquet-test-macros.path = 'tests/macros'
[workspace]
package = {version = '1.0.0', edition = '2024', rust-version = '1.85', license = 'MIT'}
lints.rust = {}
";

const PROFILES: &str = "
[profile.default.junit]
path = 'junit.xml'
[profile.machines]
default-filter = 'binary_id(banquet) & (test(=boot) | test(#engine::*)) - test(=engine::scripted)'
";

fn new_package() -> Directory {
    let package = copy_of(&[
        "tests/run",
        "tests/scripts",
        "tests/macros",
        ".ci/check-suites",
    ]);
    package.write("Cargo.toml", MANIFEST);
    package.write(".config/nextest.toml", PROFILES);
    package.write("src/lib.rs", TESTS);
    package.write("tests/suites/machines", "about real machines\nneeds qemu\n");
    run(&package, "mkdir ran; cargo generate-lockfile --offline", 0);
    package
}

/// The names of the tests that ran since the last call.
fn take_marks(package: &Directory) -> String {
    run(package, "echo $(ls ran); rm -f ran/*", 0).trim().into()
}

/// Returns the output of the first level.
fn assert_selection(package: &Directory) -> String {
    let output = run(package, "tests/run", 0);
    assert!(!package.read("ran/scripted").contains("qemu"));
    assert_eq!(take_marks(package), "boot_settings scripted");
    assert!(output.ends_with("\n  machines\n"), "{output}");

    run(package, "tests/run --suite machines", 0);
    assert!(package.read("ran/boot").contains("qemu"));
    assert_eq!(take_marks(package), "boot real");
    run(
        package,
        "tests/run --suite=machines -p banquet --lib real -- --nocapture",
        0,
    );
    assert_eq!(take_marks(package), "real");
    let skipped = run(package, "BANQUET_SKIP=podman tests/run --suite machines", 0);
    assert!(
        skipped.contains("engine::real ... ignored, needs qemu, podman"),
        "{skipped}"
    );
    assert_eq!(take_marks(package), "boot");

    run(package, "tests/run boot", 0);
    assert_eq!(take_marks(package), "boot_settings");
    assert!(run(package, "! FAIL=1 tests/run", 0).contains("The first level FAILED"));
    for name in ["real", "misspelt"] {
        assert!(run(package, &format!("! tests/run {name}"), 0).contains("No test matches"));
    }
    output
}

#[ignore_without("bash")]
#[test]
fn cargo_test_runs_each_test_in_its_level() {
    let package = new_package();
    // An alias hides the subcommand.
    package.write(".cargo/config.toml", "alias.nextest = 'not-installed'");
    assert!(!assert_selection(&package).contains("Nextest run"));
    run(&package, "tests/run -q boot", 0);
}

#[test]
#[ignore = "needs nextest"]
fn nextest_runs_each_test_in_its_level() {
    require("nextest");
    assert!(assert_selection(&new_package()).contains("Slowest tests:"));
}

#[test]
fn mistakes_in_a_suite_are_errors() {
    let package = new_package();
    assert!(run(&package, "tests/run --suite other", 2).contains("Choose from: machines"));
    package.write("tests/suites/machines", "about machines\ntests banquet");
    assert!(run(&package, "! tests/run", 0).contains("machines:2: expected"));
}

#[test]
#[ignore = "needs nextest"]
fn nextest_profiles_must_cover_the_ignored_tests() {
    require("nextest");
    let package = new_package();
    run(&package, ".ci/check-suites", 0);
    package.write(
        ".config/nextest.toml",
        &PROFILES.replace("=boot", "=renamed"),
    );
    let output = run(&package, ".ci/check-suites", 1);
    assert!(
        output.contains("machines: banquet has no test renamed"),
        "{output}"
    );
    assert!(
        output.contains("no suite has the ignored test boot"),
        "{output}"
    );
}

#[test]
#[ignore = "slow, needs bash"]
fn missing_basic_requirement_ignores_its_tests_until_it_is_met() {
    require("bash");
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
fn a_requirement_that_is_not_allowed_fails_the_test() {
    let program = std::env::current_exe().unwrap();
    let program = shell_words::quote(program.to_str().unwrap());
    let line = format!("BANQUET_ALLOW=root {program} --ignored tooling::changed::commits");
    assert!(run(&Directory::default(), &line, 101).contains("this test needs git"));
}

#[test]
fn ignored_test_fails_if_it_is_run_without_its_tool() {
    let program = std::env::current_exe().unwrap();
    let program = shell_words::quote(program.to_str().unwrap());
    let line = format!("PATH=/nowhere {program} --ignored tooling::changed::commits");
    assert!(
        run(&Directory::default(), &line, 101).contains("this test needs git: `git --version`")
    );
}
