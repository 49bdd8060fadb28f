//! A stall of the kitchen neither blames the system nor lets it pass.

use banquet_test_kit::Ran;
use insta::assert_snapshot;

use crate::harness::Simulation;

/// Needs 1.5 seconds, of which a stall can only replace a third.
const WORK: &str = "sleep 0.5; sleep 0.5; sleep 0.5";

/// Everything stands still for four seconds, half a second after the start.
fn run_stalled(steps: &[&str], options: &str) -> Ran {
    Simulation::default()
        .steps(steps)
        .kitchen(&format!("test --stall-at 500 {options}"))
}

#[test]
fn time_limit_that_a_stall_used_up_is_a_timeout() {
    let mut sim = Simulation::default();
    sim.steps(&[&format!("{{step: exec a, command: {WORK}, timeout: 5s}}")]);
    sim.kitchen("test --stall-at 500").exits(21);
    assert_snapshot!(sim);
    run_stalled(&["{step: converge a, timeout: 2s}"], "").exits(21);
    run_stalled(
        &["{steps: [sleep 1s, {step: exec a, command: sleep 4}], timeout: 8s}"],
        "",
    )
    .exits(21);
}

#[test]
fn unrelated_failure_stays_a_failure() {
    for step in [
        "steps: [sleep 1s, {step: exec a, command: 'false'}]",
        "{step: exec a, command: sleep 9; false}",
        "{step: exec a, command: sleep 999, timeout: 2m}",
        "{step: wait a, file: /never, timeout: 2s}",
        "{during: {heartbeat: {from: a, tcp: 'a:81', every: 100ms}}, steps: [sleep 1s]}",
        "{during: {heartbeat: {from: b, tcp: 'a:80', every: 100ms, max_outage: 2s}}, steps: [kill a, sleep 1s]}",
    ] {
        run_stalled(&[step], "--gate").exits(10);
    }
}

#[test]
fn command_that_fails_right_after_a_stall_has_no_result() {
    for option in [
        "retries: 0",
        "expect_failure: true",
        "expect_failure: {exit_code: 1}",
        "allow_failure: true",
        "retries: 1",
    ] {
        let step = format!("{{step: exec a, command: sleep 1; fail-on 1, {option}}}");
        run_stalled(&[&step], "--gate").exits(21);
    }
}

#[test]
fn condition_that_holds_only_after_the_stall_has_no_result() {
    for option in ["", ", expect_failure: true"] {
        let step = format!(
            "concurrent: [{{step: exec a, command: {WORK}; touch /up}}, {{step: wait a, file: /up, timeout: 3s{option}}}]"
        );
        run_stalled(&[&step], "").exits(21);
    }
}

#[test]
fn prolonged_fault_is_not_an_outage_of_the_service() {
    for watcher in [
        "heartbeat: {from: b, http: 'http://a/', every: 100ms, max_outage: 3s}",
        "heartbeat: {from: b, http: 'http://a/', every: 100ms, allow_failures: 20}",
        "workload: {from: b, command: count-on a, max_outage: 3s}, check: counter",
    ] {
        let step =
            format!("{{during: {{{watcher}}}, steps: [{{step: pause a, for: 1s}}, sleep 1s]}}");
        Simulation::default()
            .steps(&[&step])
            .kitchen("test --gate")
            .succeeds();
        run_stalled(&[&step], "").exits(21);
    }
}

#[test]
fn latency_of_a_stall_is_not_that_of_the_service() {
    let step = "heartbeat: {from: b, tcp: 'a:80', every: 100ms, count: 80, max_latency: 50ms}";
    run_stalled(&[step, "verify a"], "").exits(21);
    run_stalled(&["{step: delay a, by: 300ms}", step], "").exits(10);
}

#[test]
fn check_that_a_stall_moved_behind_its_fault_has_no_result() {
    for option in ["", ", expect_failure: true"] {
        let step = format!(
            "{{during: {{step: partition a | b, for: 3s}}, steps: [sleep 1s, sleep 500ms, {{step: exec b, command: curl a{option}}}]}}"
        );
        run_stalled(&[&step], "").exits(21);
    }
}

#[test]
fn heartbeat_cannot_vouch_for_the_time_of_a_stall() {
    let step = "{during: {heartbeat: {from: a, tcp: 'a:80', every: 100ms}}, steps: [sleep 6s]}";
    run_stalled(&[step], "")
        .succeeds()
        .prints("[too-few-samples]");
    run_stalled(&[step], "--gate").exits(21);
    run_stalled(&[&step.replace("100ms", "100ms, max_outage: 9s")], "--gate").succeeds();
    run_stalled(&[step, "{step: partition a | b, for: 1s}"], "--gate").exits(10);
}
