//! Retries, time limits and rounds.

use insta::assert_snapshot;

use crate::harness::Simulation;

#[test]
fn last_attempt_decides() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: converge a, fail_times: 2, retries: 2, retry_wait: 30s}"]);
    sim.kitchen("test").succeeds();
    assert_eq!(sim.calls(&["converge"]).len(), 3);
    sim.edit("retries: 2", "retries: 1")
        .kitchen("test")
        .exits(11);
    assert_snapshot!(sim);
}

#[test]
fn failed_create_is_retried() {
    let mut sim = Simulation::default();
    let more =
        "  create: {retries: 1}\ndriver: {name: dummy, journal: .kitchen/journal, fail_times: 1}";
    sim.steps_with(more, &["converge a"])
        .kitchen("create")
        .succeeds();
    assert_eq!(sim.calls(&["create"]).len(), 2);
    assert_snapshot!(sim);
}

#[test]
fn converge_that_hangs_is_a_failed_converge() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: converge a, sleep: 600, timeout: 1m}"]);
    sim.kitchen("test").exits(11);
    assert_snapshot!(sim);
}

#[test]
fn every_round_must_pass() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: verify a, repeat: 3}"]);
    sim.kitchen("test").succeeds().prints("(round 3 of 3)");
    assert_eq!(sim.calls(&["verify"]).len(), 3);
    sim.steps(&["{step: exec a, command: fail-on 2 4, repeat: 5}"]);
    sim.kitchen("test")
        .exits(10)
        .prints("2 of 5 rounds failed, first round 2");
    assert_snapshot!(sim);
}

#[test]
fn until_failure_ends_at_the_first_failure_or_the_timeout() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: fail-on 2 4, repeat: 5, until: failure}"]);
    sim.kitchen("test").exits(10).prints("round 2 of 5 failed");
    sim.steps(&["{step: sleep 25s, until: failure, timeout: 1m}"]);
    sim.kitchen("test").succeeds().prints("(round 2)");
    assert_snapshot!(sim);
}

#[test]
fn failure_shows_the_output_of_the_failed_round() {
    let mut sim = Simulation::default();
    for step in [
        "{step: exec a, command: fail-on 2, repeat: 3}",
        "{steps: [{step: exec a, command: fail-on 2}], repeat: 3}",
    ] {
        let ran = sim.steps(&[step]).kitchen("test").exits(10);
        let errors = ran.complains("call 2").err;
        assert!(!errors.contains("call 1") && !errors.contains("call 3"));
    }
    sim.steps(&["{step: exec a, command: 'false', repeat: 1}"]);
    sim.kitchen("test --destroy=always")
        .exits(10)
        .prints_no("round");
    assert_snapshot!(sim);
}

#[test]
fn soak_test_fails_if_no_round_ends() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: sleep 600, until: failure, timeout: 1m}"]);
    sim.kitchen("test").exits(10).complains("No round ended");
    assert_snapshot!(sim);
}

#[test]
fn soak_test_fails_if_its_last_round_hangs() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: fail-on 2 || sleep 600, until: failure, timeout: 5s}"]);
    sim.kitchen("test --gate")
        .exits(10)
        .complains("time for the last round");
    sim.steps(&["{step: exec a, command: sleep 2, until: failure, timeout: 5s}"]);
    sim.kitchen("test --gate").succeeds().prints_no("Failed");
    assert_snapshot!(sim);
}

#[test]
fn zero_duration_is_taken_literally_or_refused() {
    let mut sim = Simulation::default();
    sim.steps(&["sleep 0"])
        .kitchen("validate")
        .exits(3)
        .prints("`0` is not a duration above 0");
    sim.steps(&["{step: exec a, command: fail-on 1, retries: 1, retry_wait: 0}"]);
    sim.kitchen("test").succeeds().prints("flaky");
    sim.steps(&["heartbeat: {from: a, exec: fail-on 1, count: 3, max_outage: 0}"]);
    sim.kitchen("test")
        .exits(10)
        .complains("there may be no outage");
    sim.edit("max_outage: 0", "max_outage: 5s")
        .kitchen("test")
        .succeeds();
    assert_snapshot!(sim);
}
