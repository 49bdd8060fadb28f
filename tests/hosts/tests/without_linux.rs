//! What is refused on macOS and Windows.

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
    assert_has(&lines.kitchen(&["test"], 20), "cmd.exe runs only one line");
}
