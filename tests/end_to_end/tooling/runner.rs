//! `tests/run` in a tiny package, with the real cargo and nextest.

use banquet_test_kit::{Directory, needs};

use super::{copy_of, run};

/// Each test leaves a file with its name. One name contains another, as in real tests.
const TESTS: &str = r#"
pub fn mark(name: &str) {
    std::fs::write(format!("ran/{name}"), std::env::var("BANQUET_ALLOW").unwrap()).unwrap();
    assert!(std::env::var("FAIL").is_err());
}
#[test] fn boot() { mark("boot") }
#[test] fn boot_settings() { mark("boot_settings") }
mod engine {
    #[test] fn real() { super::mark("real") }
    #[test] fn scripted() {
        super::mark("scripted");
        std::fs::write(std::env::var("BANQUET_SKIP_LOG").unwrap(), "sandbox\tscripted\n").unwrap();
    }
}
"#;

const SUITE: &str = "about real machines
needs qemu
tests banquet/banquet
    boot
    engine::*
    !engine::scripted
";

fn new_package() -> Directory {
    let package = copy_of(&["tests/run", "tests/runner"]);
    package.write(
        "Cargo.toml",
        "package = {name = 'banquet', edition = '2024'}\n[workspace]",
    );
    package.write(
        ".config/nextest.toml",
        "profile.default.junit.path = 'junit.xml'",
    );
    package.write("src/lib.rs", TESTS);
    package.write("tests/suites/machines", SUITE);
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
    assert!(
        output.contains("1 needs sandbox") && output.contains("sysctl"),
        "{output}"
    );
    assert!(output.ends_with("\n  machines\n"), "{output}");

    run(package, "tests/run --suite machines", 0);
    assert!(package.read("ran/boot").contains("qemu"));
    assert_eq!(take_marks(package), "boot real");

    run(package, "tests/run boot", 0);
    assert_eq!(take_marks(package), "boot_settings");
    assert!(run(package, "! FAIL=1 tests/run", 0).contains("The first level FAILED"));
    for name in ["real", "misspelt"] {
        assert!(run(package, &format!("! tests/run {name}"), 0).contains("No test matches"));
    }
    output
}

#[test]
fn cargo_test_runs_each_test_in_its_level() {
    let package = new_package();
    // An alias hides the subcommand.
    package.write(".cargo/config.toml", "alias.nextest = 'not-installed'");
    assert!(!assert_selection(&package).contains("Nextest run"));
}

#[test]
fn nextest_runs_each_test_in_its_level() {
    if needs("nextest") {
        assert!(assert_selection(&new_package()).contains("Slowest tests:"));
    }
}

#[test]
fn mistakes_in_a_suite_are_errors() {
    let package = new_package();
    assert!(run(&package, "tests/run --suite other", 2).contains("Choose from: machines"));
    for (line, message) in [
        (
            "    renamed",
            "machines:7: banquet/banquet has no test renamed",
        ),
        ("tests typo/all\n  *", "machines:8: typo/all has no test"),
        ("test banquet", "machines:7: expected"),
    ] {
        package.write("tests/suites/machines", &format!("{SUITE}{line}"));
        let output = run(&package, "! tests/run", 0);
        assert!(output.contains(message), "{output}");
    }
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
    let line = format!("BANQUET_ALLOW=root {program} tooling::changed::commits");
    assert!(run(&Directory::default(), &line, 101).contains("this test needs git"));
}
