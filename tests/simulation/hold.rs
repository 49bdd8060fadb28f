//! `test --hold`. Nobody answers in the simulation, so each hold lasts for its whole time.

use std::time::Duration;

use banquet_test_kit::Ran;
use insta::assert_snapshot;

use crate::harness::Simulation;

const FAILS: &str = "{step: exec b, command: exit 1}";
const HOLDING: &str = "Holding m-host for up to 30m";
const OVER: &str = "The time of the hold is over";

#[track_caller]
fn hold(sim: &mut Simulation, code: i32) -> Ran {
    let ran = sim.kitchen("test --hold").exits(code);
    assert_eq!(ran.out.matches("Holding").count(), 1, "{}", ran.out);
    assert!(ran.took >= Duration::from_secs(30 * 60), "{}", ran.out);
    ran
}

#[test]
fn hold_shows_the_failure_the_faults_and_the_commands() {
    let mut sim = Simulation::default();
    sim.steps(&["kill a", "partition b | c", FAILS]);
    hold(&mut sim, 10).prints_in_order(&[HOLDING, OVER, "Healed: kill a"]);
    assert_snapshot!(sim);
}

#[test]
fn no_block_undoes_its_fault_before_the_end_of_the_hold() {
    let mut sim = Simulation::default();
    let later = format!("{{steps: [sleep 2s, {FAILS}]}}");
    let chaos = "{chaos: {faults: [kill], members: [a], every: 1s, for: 1m, min_in_service: 0}}";
    let until_down = "{step: exec b, command: curl a, repeat: 1000, until: failure}";
    for block in [
        format!("{{during: kill a, steps: [{FAILS}]}}"),
        format!("{{during: {{step: kill a, for: 5s}}, steps: [{FAILS}], timeout: 10s}}"),
        format!("{{during: {later}, steps: [{{step: kill a, for: 5s}}]}}"),
        format!("{{concurrent: [{{step: kill a, for: 5s}}, {later}]}}"),
        format!("{{concurrent: [{{steps: [kill a, sleep 5s, start a]}}, {later}], timeout: 20s}}"),
        format!("{{during: {chaos}, steps: [{until_down}]}}"),
        format!("{{steps: [{{during: kill a, steps: [{FAILS}]}}], repeat: 2}}"),
        format!(
            "{{rolling: {{over: a, steps: [kill a, {FAILS}], on_failure: back, back: [start a]}}}}"
        ),
        "{during: {step: kill a, for: 1m}, steps: [{step: wait b, port: 81}], timeout: 5s}".into(),
    ] {
        sim.steps(&["converge a b", &block]);
        let plain = sim.kitchen("test");
        let held = hold(&mut sim, plain.code.unwrap()).prints_in_order(&[
            HOLDING,
            "`kill a` on a-host",
            OVER,
            "Healed: kill a",
        ]);
        let before = held.out.split(OVER).next().unwrap();
        assert!(!before.contains("Healed"), "{}", held.out);
        let count_failed = |ran: &Ran| ran.out.matches("FAILED").count();
        assert_eq!(count_failed(&held), count_failed(&plain), "{}", held.out);
    }
}

#[test]
fn heartbeat_holds_during_the_outage_that_breaks_its_limit() {
    let mut sim = Simulation::default();
    let block = "during: {heartbeat: {from: b, http: 'http://a/', every: 100ms, max_outage: 2s}}
    steps: [sleep 1s, {step: kill a, for: 10s}]";
    sim.steps(&["converge a b", block]);
    hold(&mut sim, 10).prints_in_order(&["an outage may last 2s", "`kill a` on a-host", OVER]);

    sim.edit("max_outage: 2s", "allow_failures: 1000");
    sim.edit("for: 10s", "for: 30s");
    sim.kitchen("test --hold").succeeds().prints_no("Holding");
}

#[test]
fn absorbed_failures_do_not_hold() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec b, command: fail-on 1, retries: 1}",
        "{step: exec b, command: exit 1, expect_failure: {exit_code: 1}}",
        "{step: exec b, command: exit 1, allow_failure: true, repeat: 2}",
        &format!("{{steps: [{FAILS}], allow_failure: true}}"),
        "{steps: [{step: exec c, command: fail-on 1}], retries: 1}",
    ]);
    sim.kitchen("test --hold").succeeds().prints_no("Holding");
}

#[test]
fn plain_instances_hold_once_before_they_are_destroyed() {
    let mut sim = Simulation::default();
    for (plugin, code) in [("provisioner", 11), ("verifier", 10)] {
        sim.project(&format!("{plugin}: {{name: dummy, fail: true}}"));
        let ran = sim.kitchen("test --hold --destroy=always").exits(code);
        assert_eq!(ran.out.matches("Holding").count(), 1, "{}", ran.out);
        ran.prints_in_order(&["kitchen login a-host", OVER, "Destroying <a-host>"]);
    }
}
