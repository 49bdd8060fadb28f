//! What counts as a verdict: a test that ran, a failure that was expected, a check that can fail.

use crate::support::{Project, needs};

const DUMMIES: &str = "driver: dummy
transport: dummy
provisioner: dummy
verifier: dummy
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
multisuites:
- name: pair
  steps:
";

pub fn dummies(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{DUMMIES}{steps}"))
}

/// Machines that are the workstation, on which commands really run.
pub fn workstation(verifier: &str, steps: &str) -> Project {
    let file = DUMMIES
        .replace(
            "driver: dummy\ntransport: dummy",
            "driver: exec\ntransport: exec",
        )
        .replace("verifier: dummy", verifier);
    Project::new().file("kitchen.yml", &format!("{file}{steps}"))
}

#[test]
fn a_run_without_a_test_says_so_and_fails_where_one_is_required() {
    let project = dummies("  - converge a\n  - sleep 1ms\n");
    let ran = project.kitchen("test --quiet").succeeds();
    ran.prints("pair-host: no test was run");
    let ran = project.kitchen("test --require-tests").exits(10);
    let ran = ran.complains("pair-host: no test was run: nothing that it does verifies");
    // It is known before a machine is made.
    ran.prints_no("create");
    for steps in [
        "  - {step: exec a, command: 'true'}\n",
        "  - {step: run, command: 'true'}\n",
        "  - {step: converge a, idempotent: true, changed: false}\n",
        "  - verify b\n",
    ] {
        dummies(steps).kitchen("test --require-tests").succeeds();
    }
    let parts = dummies("  - verify a\n  - name: rest\n    step: converge a\n");
    parts.kitchen("test --require-tests --from rest").exits(10);
    let skipped = dummies("  - {step: verify a, verifier: shell, allow_empty: true}\n");
    skipped.kitchen("test --require-tests --until 1").exits(10);
}

#[test]
fn no_test_is_never_a_passed_case() {
    let project = dummies("  - converge a\n");
    project.kitchen("create").succeeds();
    project.kitchen("verify --junit junit.xml").succeeds();
    let junit = project.read("junit.xml");
    assert!(
        junit.contains("name=\"no test\"") && junit.contains("<skipped"),
        "{junit}"
    );
    assert!(!junit.contains("name=\"verify\""), "{junit}");
    let tap = project.kitchen("report --format tap").succeeds();
    tap.prints("no test # SKIP");
    project
        .kitchen("verify --junit junit.xml --require-tests")
        .exits(10);
    let junit = project.read("junit.xml");
    assert!(junit.contains("failures=\"1\""), "{junit}");
}

#[needs("time")]
#[test]
fn only_the_steps_own_no_is_the_failure_that_it_expects() {
    let meant = [
        "step: run, command: 'false'",
        "step: run, command: 'exit 3'",
        "step: exec a, command: 'exit 1'",
        "step: exec a, command: 'echo x', expect: {contains: y}",
        "step: exec a, command: nonesuch-tool, expect: {exit_code: 1}, retries: 0",
        "step: verify a, verifier: {name: shell, command: 'false'}",
    ];
    for (index, step) in meant.into_iter().enumerate() {
        let steps =
            format!("  - {{{step}, expect_failure: true, accept_warnings: ignored-expect}}\n");
        let ran = workstation("verifier: dummy", &steps).kitchen("test");
        match index {
            // A command that is not there says nothing, whatever was expected of it.
            4 => ran.exits(10).complains("this is another failure"),
            _ => ran.succeeds(),
        };
    }
    let others = [
        ("step: run, command: nonesuch-tool", 10),
        ("step: exec a, command: nonesuch-tool", 10),
        ("step: run, command: 'exec sleep 600', timeout: 50ms", 10),
        ("step: exec a, command: 'exec sleep 600', timeout: 50ms", 10),
        ("step: wait a, command: nonesuch-tool, timeout: 50ms", 10),
        (
            "step: verify a, verifier: {name: shell, command: nonesuch-tool}",
            10,
        ),
        (
            "step: verify a, verifier: {name: shell, command: 'exec sleep 600'}, timeout: 50ms",
            10,
        ),
        ("step: verify a, verifier: bats", 10),
        // Ended by a signal, as where memory ran out.
        ("step: run, command: 'kill -9 $$'", 10),
        ("step: exec a, command: 'kill -9 $$'", 10),
        (
            "step: verify a, verifier: {name: shell, command: 'kill -9 $$'}",
            10,
        ),
        (
            "heartbeat: {exec: nonesuch-tool, every: 10ms, count: 2}",
            10,
        ),
    ];
    for (step, code) in others {
        let steps = format!("  - {{{step}, expect_failure: true}}\n");
        let ran = workstation("verifier: dummy", &steps).kitchen("test");
        ran.exits(code).complains("`expect_failure` expects");
    }
    // The exit code of a command that is not there can be what is asked for.
    let steps = "  - {step: exec a, command: nonesuch-tool, expect: 127}\n";
    workstation("verifier: dummy", steps)
        .kitchen("test")
        .succeeds();
}

/// What names a step is reported on one line, without the numbers and the empty ends of libraries.
#[test]
fn names_and_reasons_are_reported_in_words() {
    let steps = "  - {step: verify  a, name: \"one\\ntwo\"}\n  - verify   b\n";
    let ran = dummies(steps).kitchen("test").succeeds();
    ran.prints("1 one two").prints("2 verify b");
    let beats = "  - heartbeat: {http: 'http://127.0.0.1:1/', every: 10ms, count: 2}\n";
    let ran = dummies(beats).kitchen("test").exits(10);
    assert!(
        !ran.transcript().contains("os error"),
        "{}",
        ran.transcript()
    );
    let silent = "  - heartbeat: {exec: 'false', every: 10ms, count: 2}\n";
    let ran = dummies(silent).kitchen("test").exits(10);
    ran.complains("exit code 1: no output");
}
