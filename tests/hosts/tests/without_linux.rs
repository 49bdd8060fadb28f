//! What differs on macOS and Windows.

use banquet_system::os;

use crate::support::{Project, assert_has};

fn single(driver: &str) -> Project {
    Project::new(&format!(
        "driver: {driver}\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]"
    ))
}

#[test]
fn the_sandbox_is_refused_with_its_alternatives() {
    let output = single("sandbox").kitchen(&["test"], 3);
    assert_has(&output, "the sandbox needs Linux");
    assert_has(&output, "`driver: docker`");
}

#[test]
fn names_that_differ_only_in_case_are_refused() {
    let project =
        Project::new("driver: dummy\nplatforms: [{name: p}]\nsuites: [{name: web}, {name: Web}]");
    assert_has(&project.kitchen(&["create"], 3), "ignore case");
}

#[test]
#[cfg(windows)]
fn what_windows_lacks_is_refused_by_name() {
    assert_has(
        &single("qemu").kitchen(&["test"], 3),
        "qemu is not available on a Windows",
    );
    let lines = Project::dummies(r#"{step: run, command: "echo first\nexit 1"}"#);
    assert_has(
        &lines.kitchen(&["validate"], 3),
        "cmd.exe runs only one line",
    );
}

#[test]
fn a_missing_program_is_no_expected_failure() {
    let project = Project::dummies("{step: run, command: no-such-program, expect_failure: true}");
    project.kitchen(&["test", "--gate"], 10);
}

#[test]
fn a_private_file_stays_private_in_an_upload() {
    let project = Project::empty().file("secret", "text");
    let path = project.path().join("secret");
    os::set_mode(&path, 0o600).unwrap();
    assert_eq!(os::mode(&path, &path.metadata().unwrap()), 0o600);
}
