//! `expect_failure` and `expect`.

use insta::assert_snapshot;

use crate::harness::Simulation;

#[test]
fn step_that_must_fail_may_not_pass() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: converge a, expect_failure: true}"]);
    sim.kitchen("test").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn every_member_must_fail() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a b, command: 'false', expect_failure: true}"]);
    sim.kitchen("test").succeeds();
    sim.edit("false", "test {{instance.suite}} = b");
    sim.kitchen("test")
        .exits(10)
        .complains("exec b test {{instance.suite}} = b was expected to fail");
    assert_snapshot!(sim);
}

#[test]
fn negative_answer_is_the_expected_failure() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: exit 1, expect_failure: true}",
        "{step: exec a, command: echo x, expect: {contains: y}, expect_failure: true, accept_warnings: ignored-expect}",
        "{step: wait a, command: 'false', timeout: 3s, expect_failure: true}",
        "{step: wait a, file: /nonesuch, timeout: 3s, expect_failure: true}",
        "{heartbeat: {from: a, exec: 'false', count: 2}, expect_failure: true}",
    ]);
    sim.kitchen("test").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn missing_tool_timeout_or_signal_is_not_the_expected_failure() {
    let mut sim = Simulation::default();
    for step in [
        "step: exec a, command: nonesuch-tool",
        "step: exec a, command: sleep 600, timeout: 1m",
        "step: exec a, command: exit 137",
        "step: wait a, command: nonesuch-tool, timeout: 3s",
        "step: verify a, sleep: 600, timeout: 1m",
        "heartbeat: {from: a, exec: nonesuch-tool, count: 2}",
    ] {
        sim.steps(&[&format!("{{{step}, expect_failure: true}}")]);
        sim.kitchen("test --quiet")
            .exits(10)
            .complains("`expect_failure` expects");
    }
    assert_snapshot!(sim);
}

#[test]
fn failure_must_have_the_stated_reason() {
    let mut sim = Simulation::default();
    for (reason, code) in [
        ("{contains: denied}", 10),
        ("{contains: refused, exit_code: 8}", 10),
        ("{matches: '^refused'}", 10),
        (
            "{contains: refused, exit_code: 7, matches: 'conn.* refused'}",
            0,
        ),
    ] {
        let command = "echo connection refused; exit 7";
        sim.steps(&[&format!(
            "{{step: exec a, command: {command}, expect_failure: {reason}}}"
        )]);
        sim.kitchen("test --gate --quiet").exits(code);
    }
    assert_snapshot!(sim);
}

#[test]
fn expected_failure_hides_no_concurrent_mistake() {
    let mut sim = Simulation::default();
    let both = "[{step: exec a, command: 'false'}, {step: exec b, command: nonesuch-tool}]";
    sim.steps(&[&format!("{{concurrent: {both}, expect_failure: true}}")]);
    sim.kitchen("test").exits(10).complains("exit code 127");
    assert_snapshot!(sim);
}

#[test]
fn fault_that_cannot_be_set_is_not_the_expected_failure() {
    let mut sim = Simulation::default();
    sim.steps(&["{expect_failure: true, steps: [resume a, verify b]}"]);
    sim.kitchen("test").exits(3).complains("is not paused");
    assert_snapshot!(sim);
}

#[test]
fn expected_failure_counts_as_a_passed_test() {
    let mut sim = Simulation::default();
    let verifier = "verifier: {name: shell, remote_exec: true, command: 'false'}";
    for step in [
        "{expect_failure: true, step: verify a}",
        "{expect_failure: true, steps: [verify a]}",
    ] {
        sim.steps_with(verifier, &[step])
            .kitchen("test")
            .succeeds()
            .prints("2 tests: 1 passed, 0 failed, 1 skipped")
            .prints_no("FAILED  ");
    }
    assert_snapshot!(sim);
}

#[test]
fn converge_that_must_fail_observes_the_fault() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "partition a | b",
        "{step: converge a, fail: true, expect_failure: true}",
        "heal",
        "verify a",
    ]);
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}
