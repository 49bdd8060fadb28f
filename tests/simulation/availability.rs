//! Unsteady answers, and too few requests.

use insta::assert_snapshot;

use crate::harness::Simulation;

fn heartbeat_during(keys: &str, steps: &str) -> String {
    format!(
        "during: {{heartbeat: {{from: b, http: 'http://a/', {keys}}}}}\n    steps: [sleep 505ms, {steps}]"
    )
}

fn workload_during(keys: &str, steps: &str) -> String {
    format!(
        "during: {{workload: {{from: b, command: count-on a{keys}}}, check: counter}}\n    steps: [sleep 505ms, {steps}]"
    )
}

fn lose_every(nth: u32) -> String {
    format!("{{step: exec a, command: lose-every {nth}}}")
}

#[test]
fn losses_that_never_end_fail_the_run() {
    let mut sim = Simulation::default();
    for nth in [2, 3, 10, 20] {
        let steps = format!("{}, sleep 6s", lose_every(nth));
        sim.steps(&[&heartbeat_during("every: 50ms, max_outage: 2s", &steps)]);
        sim.kitchen("test").exits(10).prints("[unsteady-service]");
    }
    sim.kitchen("test --gate").exits(10);
    sim.edit("max_outage: 2s", "max_outage: 2s, allow_failures: 10");
    sim.kitchen("test --gate").succeeds();
}

#[test]
fn heartbeat_goes_on_until_the_answers_are_steady() {
    let mut sim = Simulation::default();
    let steps = format!("{}, sleep 1s", lose_every(2));
    sim.steps(&[&heartbeat_during("every: 200ms, max_outage: 2s", &steps)]);
    sim.kitchen("test --gate")
        .exits(10)
        .prints("[unsteady-service]");
    sim.edit("sleep 1s", &format!("sleep 1s, {}", lose_every(0)));
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn outages_of_separate_faults_do_not_add_up() {
    let mut sim = Simulation::default();
    let steps = "{steps: [{step: kill a, for: 700ms}, sleep 200ms], repeat: 5}";
    sim.steps(&[&heartbeat_during("every: 50ms, max_outage: 1s", steps)]);
    sim.kitchen("test --gate").succeeds();
}

#[test]
fn claim_needs_enough_requests() {
    let mut sim = Simulation::default();
    sim.steps(&[&heartbeat_during("every: 1s", "converge a")]);
    sim.kitchen("test").succeeds().prints("[too-few-samples]");
    sim.edit("every: 1s", "every: 1s, max_outage: 300ms");
    sim.kitchen("test --gate")
        .exits(10)
        .prints("[too-few-samples]");
    sim.edit("every: 1s", "every: 100ms");
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn writes_must_recover_although_reads_work() {
    let mut sim = Simulation::default();
    for nth in [1, 2, 10] {
        sim.steps(&[&workload_during(
            "",
            &format!("{}, sleep 3s", lose_every(nth)),
        )]);
        sim.kitchen("test")
            .exits(10)
            .prints("[unsteady-service]")
            .prints("`add` operations failed");
        sim.edit("count-on a", "count-on a, max_outage: 5s");
        sim.kitchen("test")
            .exits(10)
            .complains("an outage may last 5s");
    }
}

#[test]
fn workload_may_fail_for_max_outage() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during(
        ", max_outage: 4s",
        "{step: kill a, for: 3s}",
    )]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("4s", "2s").kitchen("test").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn store_may_refuse_writes_while_a_fault_is_in_force() {
    let mut sim = Simulation::default();
    sim.steps(&[&workload_during("", "partition a | b, sleep 5s")]);
    sim.kitchen("test --gate").succeeds();
}

#[test]
fn failed_cas_is_an_answer_and_a_hanging_one_is_not() {
    let mut sim = Simulation::default();
    let cas = "echo invoke 1 cas k 7 8; sleep 0.6; echo fail 1 cas k 7 8";
    sim.steps(&[&format!(
        "{{workload: {{from: b, max_outage: 1s, command: echo invoke 1 write k 1; echo ok 1 write k 1; \
         {cas}; {cas}; {cas}; echo invoke 1 read k; echo ok 1 read k 1}}, check: register}}"
    )]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("0.6", "2")
        .kitchen("test")
        .exits(10)
        .complains("no `cas` was acknowledged for 2");
}

#[test]
fn steps_wait_briefly_for_the_first_acknowledgement() {
    let mut sim = Simulation::default();
    let client = "echo invoke 1 add k 1; sleep 2; touch /written; echo ok 1 add k 1; cat; echo invoke 1 read k; echo ok 1 read k 1";
    sim.steps(&[&format!(
        "during: {{workload: {{from: b, command: {client}}}, check: set}}\n    steps: [{{step: exec b, command: test -e /written}}]"
    )]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("sleep 2", "sleep 5").kitchen("test").exits(10);
}

#[test]
fn wait_says_what_it_was_waiting_for() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: wait a, command: sleep 60, timeout: 5s}"]);
    sim.kitchen("test")
        .exits(10)
        .complains("the command was still running");
    sim.steps(&[
        "{during: {step: kill a, for: 3s}, steps: [{step: wait a, port: 80, timeout: 5s}], accept_warnings: passed-after-fault}",
    ]);
    sim.kitchen("test").succeeds();
    sim.edit("5s", "2s")
        .kitchen("test")
        .exits(10)
        .complains("a-host is off since `kill a`");
    assert_snapshot!(sim);
}
