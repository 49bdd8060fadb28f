//! What the kitchen has seen or knows fails a multisuite without a gate. What it infers does not.

use insta::assert_snapshot;

use crate::harness::Simulation;

const DYING_SERVICE: [&str; 5] = [
    "converge a b",
    "{step: exec a, command: later 3 service stop}",
    "{step: wait a, port: 80}",
    "sleep 10s",
    "verify b",
];
const MEASURED: &str = "driver: {name: simulation, measure: true}";

#[test]
fn service_that_dies_fails_the_run_unless_the_file_accepts_it() {
    let mut sim = Simulation::default();
    sim.steps_with(MEASURED, &DYING_SERVICE);
    sim.kitchen("test --quiet")
        .exits(10)
        .prints("all steps passed, but a stopped listening on 80");
    sim.edit("name: m\n", "name: m\n  accept_warnings: member-down\n");
    sim.kitchen("test --quiet").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn resume_does_not_turn_a_failing_warning_into_a_pass() {
    let mut sim = Simulation::default();
    sim.steps_with(MEASURED, &DYING_SERVICE);
    sim.kitchen("test").exits(10);
    sim.kitchen("test --resume").exits(10);
}

#[test]
fn faults_without_a_check_fail_a_whole_test() {
    let mut sim = Simulation::default();
    for steps in [
        &["converge a", "kill a"],
        &["{step: wait a, command: 'true'}", "kill a"],
    ] {
        sim.steps(steps);
        sim.kitchen("test").exits(10).prints("[fault-not-observed]");
    }
    sim.steps(&["verify a", "kill a"])
        .kitchen("test")
        .succeeds();
    sim.steps(&["converge a", "{step: kill a, for: 1s}", "verify a"]);
    sim.kitchen("test --until 2").succeeds();
    sim.steps(&["converge a"]).kitchen("test").succeeds();
}

#[test]
fn check_that_cannot_count_is_refused_before_a_machine_is_made() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: '! cat /a; true'}"]);
    for command in ["validate", "test"] {
        sim.kitchen(command).exits(3).prints("[ignored-negation]");
        assert!(sim.calls(&["create"]).is_empty());
    }
    sim.kitchen("create").succeeds();
}

#[test]
fn verifier_counts_as_run_if_any_multisuite_runs_it() {
    let mut sim = Simulation::default();
    sim.project(
        "suites: [{name: a, verifier: {name: playbooks, playbook: a.yml}}]
multisuites:
- {name: first, steps: [converge a, verify a]}
- {name: second, steps: [{step: exec a, command: 'true'}]}",
    );
    sim.kitchen("test second --gate").succeeds();
    sim.edit(", verify a", "");
    sim.kitchen("test second")
        .exits(3)
        .prints("[verifier-not-run]");
}

/// The harness does not read `gate` from the file.
#[test]
fn library_applies_the_gate_of_the_file() {
    let mut sim = Simulation::default();
    let steps = ["{step: partition a | b, for: 1s}", "verify a"];
    sim.steps_with("kitchen: {gate: true}", &steps);
    sim.kitchen("test")
        .exits(10)
        .prints("a gate allows no weak");
    sim.steps_with("kitchen: {gate: true}", &["converge a"]);
    sim.kitchen("test").exits(10).prints("no test was run");
    sim.steps_with(
        "kitchen: {gate: true}\nverifier: {name: dummy, slep: 1}",
        &["verify a"],
    );
    sim.kitchen("test")
        .exits(3)
        .prints("a gate allows no warning");
}
