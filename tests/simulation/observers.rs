//! Waits, heartbeats and workloads.

use insta::assert_snapshot;

use crate::harness::Simulation;

const ADD: &str = "echo invoke 1 add k 1; echo ok 1 add k 1";
const READ: &str = "echo invoke 1 read k; echo ok 1 read k";

/// A block in which `b` sends requests during `steps`.
fn heartbeat_during(keys: &str, steps: &str) -> String {
    format!("during: {{heartbeat: {{from: b, {keys}}}}}\n    steps: [sleep 1500ms, {steps}]")
}

/// A block in which `b` runs `client` while `a` is killed.
fn workload_during_kill(client: &str) -> String {
    let workload = format!("{{workload: {{from: b, command: {client}}}, check: set}}");
    format!("during: {workload}\n    steps: [sleep 1s, kill a]")
}

#[test]
fn each_kind_of_wait_ends_when_its_condition_holds() {
    let mut sim = Simulation::default();
    let waits = "concurrent:
    - {step: exec a, name: boot, command: sleep 10; service start; echo ready >> /log}
    - {step: wait a, port: 80}
    - {step: wait a, http: {url: /health, status: 200, body: ^ready}}
    - {step: wait a, file: /log}
    - {step: wait a, log: {file: /log, matches: ^ready}}
    - {step: wait b, command: curl a}
    - {step: wait b, http: 'http://a/'}";
    sim.steps(&["{step: exec a, command: service stop}", waits]);
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn wait_that_times_out_says_what_it_saw() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: wait a, http: {url: /, body: ^ok}}"]);
    sim.kitchen("test")
        .exits(10)
        .complains("last seen: a body that begins \"ready\"");
    assert_snapshot!(sim);
}

#[test]
fn outage_may_last_as_long_as_max_outage() {
    let mut sim = Simulation::default();
    let steps = "{step: partition a | b, for: 3s}, sleep 2s";
    sim.steps(&[&heartbeat_during(
        "tcp: 'a:80', timeout: 200ms, max_outage: 5s",
        steps,
    )]);
    sim.kitchen("test --gate").succeeds().prints("3 lost");
    sim.edit("max_outage: 5s", "max_outage: 2s");
    sim.kitchen("test")
        .exits(10)
        .complains("an outage may last 2s")
        .complains("after `partition a | b`");
    assert_snapshot!(sim);
}

#[test]
fn heartbeat_may_lose_as_many_requests_as_allow_failures() {
    let mut sim = Simulation::default();
    let steps = "{step: kill a, for: 3s}, sleep 2s";
    sim.steps(&[&heartbeat_during(
        "http: 'http://a/', timeout: 200ms, allow_failures: 3",
        steps,
    )]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("allow_failures: 3", "allow_failures: 2");
    sim.kitchen("test")
        .exits(10)
        .complains("were lost, but the limit is 2");
    assert_snapshot!(sim);
}

#[test]
fn delay_above_max_latency_fails_the_heartbeat() {
    let mut sim = Simulation::default();
    let steps = "{step: delay a, by: 300ms, for: 3s}";
    sim.steps(&[&heartbeat_during("tcp: 'a:80', max_latency: 400ms", steps)]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("400ms", "200ms").kitchen("test").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn heartbeat_waits_max_outage_for_a_service_that_never_returns() {
    let mut sim = Simulation::default();
    sim.steps(&[&heartbeat_during(
        "tcp: 'a:80', timeout: 200ms, max_outage: 1m",
        "kill a",
    )]);
    sim.kitchen("test").exits(10).complains("Heartbeat failed");
    assert_snapshot!(sim);
}

#[test]
fn slow_answers_do_not_delay_the_next_request() {
    let mut sim = Simulation::default();
    sim.steps(&["heartbeat: {from: a, exec: sleep 5, count: 10, timeout: 10s}"]);
    let ran = sim.kitchen("test").succeeds();
    assert_eq!(ran.prints("10 sent, 10 answered").took.as_secs(), 14);
    assert_snapshot!(sim);
}

#[test]
fn heartbeat_ends_with_the_timeout_of_its_block() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "converge a",
        "{during: {heartbeat: {tcp: 'a:80', every: 7s}}, steps: [sleep 10m], timeout: 1m}",
    ]);
    sim.kitchen("test").exits(10).prints(" 0 lost");
    assert_snapshot!(sim);
}

#[test]
fn workload_passes_if_it_reads_its_writes_after_the_fault() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during_kill(&format!("{ADD}; cat; {READ} 1"))]);
    sim.kitchen("test").succeeds().prints("check set holds");
    assert_snapshot!(sim);
}

#[test]
fn lost_write_is_shown_with_the_faults_in_force() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during_kill(&format!("{ADD}; cat; {READ}"))]);
    sim.kitchen("test")
        .exits(10)
        .complains("1 of 1 acknowledged writes are lost: 1")
        .complains("ok 1 read k, under `kill a` on a-host");
    assert_snapshot!(sim);
}

#[test]
fn read_before_the_fault_proves_nothing() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during_kill(&format!("{ADD}; {READ} 1"))]);
    sim.kitchen("test")
        .exits(10)
        .complains("a key was not read after `kill a`");
    assert_snapshot!(sim);
}

#[test]
fn stale_read_is_a_weak_pass() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during_kill(&format!(
        "{ADD}; {READ}; cat; {READ} 1"
    ))]);
    sim.kitchen("test --gate")
        .exits(10)
        .prints("warning[stale-read]");
    assert_snapshot!(sim);
}

#[test]
fn outage_does_not_follow_a_fault_from_before_its_heartbeat() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "reboot a",
        "{step: exec a, command: service stop}",
        "heartbeat: {tcp: 'a:80', count: 3}",
    ]);
    sim.kitchen("test")
        .exits(10)
        .prints("Outage of")
        .prints_no("after `reboot a`");
}

#[test]
fn failed_wait_says_that_start_has_not_run() {
    let mut sim = Simulation::default();
    let suites = "suites: [{name: a, start: touch /up}]";
    sim.steps_with(suites, &["converge a", "{step: wait a, file: /up}"]);
    sim.kitchen("test")
        .exits(10)
        .complains("The `start` of a runs only");
}

#[test]
fn reason_of_an_expected_failure_is_compared_with_the_message_of_a_heartbeat() {
    let assert_exit_code = |fault: &str, reason: &str, code| {
        let mut sim = Simulation::default();
        let heartbeat = "{tcp: 'a:80', count: 3, timeout: 1s, max_latency: 200ms, from: b}";
        let step = format!("{{heartbeat: {heartbeat}, expect_failure: {{{reason}}}}}");
        sim.steps(&[fault, &step]).kitchen("test").exits(code);
    };
    assert_exit_code("kill a", "contains: 'were lost, but the limit is 0'", 0);
    assert_exit_code("kill a", "contains: 'were lost, but the limit is 1'", 10);
    assert_exit_code(
        "{step: delay a, by: 300ms}",
        "matches: 'than .*ms .*, but the limit is 200ms'",
        0,
    );
}
