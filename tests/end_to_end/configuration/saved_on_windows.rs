//! Scripts and reports with CRLF, a byte order mark or UTF-16, and the TAP that the kitchen writes.

use std::process::Command;

use crate::support::{Project, needs};

/// Fails with exit code 1, but passes if a shell reads it unchanged.
const FAILING: &str = "\u{FEFF}#!/bin/sh -e\r\nset -e\r\nfalse\r\necho unreachable\r\n";
const PASSING: &str = "#!/bin/sh\r\ntest -d /etc\r\n";

fn utf16(text: &str) -> Vec<u8> {
    let text = format!("\u{FEFF}{text}");
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn project(top: &str, steps: &str) -> Project {
    let file = format!(
        "{top}\nplatforms: [{{name: host}}]\nsuites: [{{name: a}}]\n\
         multisuites: [{{name: all, steps: [converge a, {steps}]}}]\n"
    );
    Project::new().file("kitchen.yml", &file)
}

#[needs("time", "sandbox")]
#[test]
fn scripts_on_a_member_give_the_results_of_clean_ones() {
    let test = "test/integration/a/bash/a_test.sh";
    for (step, path, failure) in [
        ("verify a", test, 10),
        ("{step: converge a, script: c.sh}", "c.sh", 11),
        (
            "{step: exec a, command: /tmp/kitchen/data/d.sh}",
            "data/d.sh",
            10,
        ),
    ] {
        for (text, code) in [(FAILING, failure), (PASSING, 0)] {
            let top = "driver: sandbox\nprovisioner: shell\nverifier: busser";
            let project = project(top, step).script(path, text);
            project
                .kitchen("test --destroy=always")
                .exits(code)
                .prints_no("unreachable");
            assert_eq!(project.read(path), text);
        }
    }
}

#[needs("time")]
#[test]
fn scripts_on_the_workstation_give_the_results_of_clean_ones() {
    for (top, step, failure) in [
        ("", "{step: run, command: ./check.sh}", 10),
        ("", "{step: exec a, command: sh check.sh}", 10),
        (
            "verifier: {name: shell, command: sh check.sh | cat && ./check.sh}",
            "verify a",
            10,
        ),
        (
            "lifecycle: {post_converge: ./check.sh}",
            "{step: run, command: 'true'}",
            11,
        ),
        (
            "faults: {jam: {local: true, set: ./check.sh, undo: 'true'}}",
            "jam a, heal, {step: run, command: 'true'}",
            20,
        ),
    ] {
        for (text, code) in [(FAILING, failure), (PASSING, 0)] {
            let top = format!("driver: exec\nprovisioner: dummy\n{top}");
            let project = project(&top, step).script("check.sh", text);
            project
                .kitchen("test --destroy=always")
                .exits(code)
                .prints_no("unreachable");
        }
    }
}

#[test]
fn reports_in_utf16_are_read() {
    let junit = "<?xml version='1.0' encoding='utf-16'?>\r\n\
                 <testsuite><testcase name='café'><failure/></testcase></testsuite>\r\n";
    for (settings, report) in [
        ("junit: out.xml, command: cp report out.xml", junit),
        (
            "tap: true, command: cat report",
            "not ok 1 - café\r\n1..1\r\n",
        ),
    ] {
        let top = format!("driver: dummy\nverifier: {{name: shell, {settings}}}");
        let project = project(&top, "verify a");
        std::fs::write(project.path().join("report"), utf16(report)).unwrap();
        project.kitchen("test").exits(10);
        project.kitchen("report -f tap").prints("verify a: café\n");
    }
}

#[needs("prove")]
#[test]
fn prove_accepts_the_report_of_a_run_that_passed() {
    let project = project("driver: dummy\nverifier: dummy", "verify a");
    project.kitchen("test").succeeds();
    project.write(
        "report.tap",
        &project.kitchen("report -f tap").succeeds().out,
    );
    let mut prove = Command::new("prove");
    prove.args(["--norc", "--exec", "cat", "report.tap"]);
    let output = prove.current_dir(project.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[needs("bash")]
#[test]
fn a_failing_script_that_another_program_starts_does_not_pass() {
    let command = "command: 'find t -type f | xargs -n1 bash'";
    for (top, step) in [
        ("", format!("{{step: run, {command}}}")),
        ("", format!("{{step: exec a, {command}}}")),
        ("", format!("{{step: wait a, {command}}}")),
        ("verifier: shell", format!("{{step: verify a, {command}}}")),
    ] {
        project(&format!("driver: exec\nprovisioner: dummy\n{top}"), &step)
            .file("t/x.sh", "set -e\r\nfalse\r\necho done\r\n")
            .kitchen("test --destroy=always")
            .exits(10)
            .complains("cannot run the script t/x.sh");
    }
}

#[needs("bash")]
#[test]
fn misread_script_outside_of_a_check_gives_a_warning() {
    let command = "'find t -type f | xargs -n1 bash'";
    let warning = "the script t/x.sh has CRLF line ends";
    let top =
        format!("driver: exec\nprovisioner: dummy\nlifecycle: {{post_converge: [{command}]}}");
    let project = project(&top, "converge a");
    project.write("t/x.sh", "set -e\r\nfalse\r\necho done\r\n");
    project.kitchen("test").succeeds().prints(warning);
    project.write("t/x.sh", "set -e\necho done\n");
    project.kitchen("test").succeeds().prints_no(warning);
}
