//! `junit` and `tap` of the step `run`.
#![cfg(unix)]

use crate::support::Project;

fn project(keys: &str) -> Project {
    let text = format!("driver: dummy\nprovisioner: dummy\ntransport: dummy\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]
multisuites: [{{name: m, steps: [converge a, {{step: run, {keys}}}]}}]");
    Project::new().file("kitchen.yml", &text)
}

#[test]
fn failed_test_fails_the_step_despite_the_exit_code() {
    let report = r#"<testsuite><testcase name="pays"/><testcase name="ships"><failure message="lost"/></testcase></testsuite>"#;
    let project = project("command: cp results out.xml, junit: out.xml").file("results", report);
    project
        .kitchen("test --junit all.xml")
        .exits(10)
        .complains("1 of 2 tests failed: ships");
    assert!(project.read("all.xml").contains("pays"));
}

#[test]
fn old_report_does_not_count() {
    let project = project("command: 'true', junit: out.xml")
        .file("out.xml", "<testsuite><testcase name='a'/></testsuite>");
    project
        .kitchen("test")
        .exits(10)
        .complains("must write a JUnit report");
}

#[test]
fn tap_needs_a_test_that_ran_and_a_good_exit_code() {
    for (line, exit, expected) in [
        ("ok 1 a", 0, 0),
        ("ok 1 a", 1, 10),
        ("ok 1 # SKIP", 0, 10),
        ("not ok 1", 0, 10),
    ] {
        let project = project(&format!("command: 'cat results; exit {exit}', tap: true"));
        project
            .file("results", &format!("1..1\n{line}\n"))
            .kitchen("test")
            .exits(expected);
    }
}

#[test]
fn file_that_is_not_a_report_is_kept() {
    let project = project("command: 'true', junit: pom.xml").file("pom.xml", "<project/>");
    project.kitchen("test").exits(3);
    assert_eq!(project.read("pom.xml"), "<project/>");
}

#[test]
fn title_of_a_wait_names_no_port_if_its_members_have_different_ones() {
    for (port, expected) in [(7000, true), (8080, false)] {
        let project = crate::serve::shop("{step: run, command: 'false'}, wait db web");
        let suites =
            format!("{{name: db, ready: {{port: 7000}}}}, {{name: web, ready: {{port: {port}}}}}");
        project.write(
            "kitchen.yml",
            &project
                .read("kitchen.yml")
                .replace("{name: db}, {name: web}", &suites),
        );
        let summary = project.kitchen("test").exits(10).prints("wait db web").out;
        assert_eq!(
            summary.contains("wait db web port 7000"),
            expected,
            "{summary}"
        );
    }
}
