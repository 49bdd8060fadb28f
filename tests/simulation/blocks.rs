//! The blocks `concurrent`, `during` and `rolling`.

use insta::assert_snapshot;

use crate::harness::Simulation;

#[test]
fn concurrent_steps_all_end_before_the_block_fails() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "concurrent: [{step: converge a, fail: true}, {step: converge b, sleep: 60}]",
        "verify a",
    ]);
    assert_eq!(sim.kitchen("test").exits(11).took.as_secs(), 60);
    assert_eq!(
        sim.calls(&["converge", "dropped", "verify"]),
        ["converge a", "converge b"]
    );
    assert_snapshot!(sim);
}

#[test]
fn during_fails_with_either_side_or_its_timeout() {
    let mut sim = Simulation::default();
    for block in [
        "{during: {step: exec a, command: sleep 600}, steps: [{step: exec a, command: 'false'}]}",
        "{during: {step: exec a, command: 'false'}, steps: [sleep 10m]}",
        "{during: {step: exec a, command: sleep 600}, steps: [sleep 10m], timeout: 1m}",
    ] {
        let ran = sim.steps(&[block]).kitchen("test").exits(10);
        assert!(ran.took.as_secs() <= 60);
    }
    assert_snapshot!(sim);
}

#[test]
fn command_that_is_cut_off_counts_as_skipped() {
    let mut sim = Simulation::default();
    let counts = "2 tests: 1 passed, 0 failed, 1 skipped";
    sim.steps(&["{during: [{step: exec a, command: sleep 60}], steps: [verify a]}"]);
    sim.kitchen("test").succeeds().prints(counts);
    sim.edit("sleep 60", "sleep 60; false");
    sim.kitchen("test").succeeds().prints(counts);
    assert_snapshot!(sim);
}

#[test]
fn verify_in_during_runs_to_its_end() {
    let mut sim = Simulation::default();
    let verify = "{step: verify a, sleep: 30, cases: [{name: one, status: failed}]}";
    sim.steps(&[&format!("{{during: [{verify}], steps: [sleep 1s]}}")]);
    sim.kitchen("test").exits(10).prints("FAILED: one");
    assert_snapshot!(sim);
}

#[test]
fn nested_checks_in_during_run_to_their_end() {
    let mut sim = Simulation::default();
    for check in [
        "{step: verify a, sleep: 3, cases: [{name: one, status: failed}]}",
        "{heartbeat: {from: a, exec: 'false', every: 300ms}}",
    ] {
        for block in ["steps", "concurrent"] {
            let step =
                format!("{{during: [{{{block}: [sleep 5s, {check}]}}], steps: [converge b]}}");
            sim.steps(&[&step]).kitchen("test --quiet").exits(10);
        }
    }
    assert_snapshot!(sim);
}

#[test]
fn steps_do_not_pass_without_the_fault_beside_them() {
    let mut sim = Simulation::default();
    sim.steps(&["{during: [{steps: [sleep 1h, kill a]}], steps: [verify b]}"]);
    sim.kitchen("test").exits(10).complains("set a fault");
    let chaos = "{chaos: {faults: [pause], members: [a], min_in_service: 0, every: 10s, for: 1m}}";
    sim.steps(&[&format!("{{during: [{chaos}], steps: [verify b]}}")]);
    sim.kitchen("test")
        .succeeds()
        .prints_in_order(&["pause a", "Verifying <b-host>"]);
    sim.steps(&[&chaos.replace("10s", "1m")]);
    sim.kitchen("test")
        .exits(3)
        .complains("ends before its first fault");
    assert_snapshot!(sim);
}

#[test]
fn rolling_takes_turns_and_stops_at_the_first_failure() {
    let mut sim = Simulation::default();
    let suites = "suites: [{name: web1, roles: [web]}, {name: web2, roles: [web]}]";
    let rolling = "rolling: {step: converge web, wait: {command: 'true'}, max_unavailable: 1}";
    sim.steps_with(suites, &["setup web1 web2", rolling]);
    sim.kitchen("test").succeeds().prints_in_order(&[
        "converge web1",
        "wait web1",
        "converge web2",
        "wait web2",
    ]);
    assert_eq!(sim.calls(&["converge"]), ["converge web1", "converge web2"]);
    sim.edit(rolling, "rolling: {step: 'converge web*', fail: true}");
    sim.kitchen("test")
        .exits(11)
        .prints("not begun any more: web2");
    assert_eq!(sim.calls(&["converge"]), ["converge web1"]);
    assert_snapshot!(sim);
}

#[test]
fn rolling_stops_at_a_member_that_does_not_come_back() {
    let mut sim = Simulation::default();
    sim.steps(&["rolling: {step: converge a b, wait: {port: 81, timeout: 30s}}"]);
    sim.kitchen("test")
        .exits(10)
        .complains("last seen: port 81 is closed")
        .prints("not begun any more: b");
    assert_eq!(sim.calls(&["converge"]), ["converge a"]);
    assert_snapshot!(sim);
}

#[test]
fn rolling_keeps_the_order_of_its_suites() {
    let mut sim = Simulation::default();
    sim.steps(&["rolling: {step: exec c a, command: 'echo turn of {{member.suite}}'}"]);
    sim.kitchen("test")
        .succeeds()
        .prints_in_order(&["] turn of c", "] turn of a"]);
    assert_snapshot!(sim);
}

#[test]
fn failed_rollout_goes_back_in_reverse() {
    let mut sim = Simulation::default();
    let rolling = "rolling:
      over: all
      max_unavailable: 3
      min_in_service: 2
      before: [{step: exec a, command: 'echo out {{member.suite}}'}]
      steps: [{step: exec a, command: 'echo up {{member.suite}}; test {{member.instance}} != b-host'}]
      after: [{step: exec a, command: 'echo in {{member.suite}}'}]
      on_failure: back
      back: [{step: exec a, command: 'echo down {{member.suite}}'}]";
    sim.steps(&["converge a b c", rolling]);
    sim.kitchen("test")
        .exits(10)
        .prints("not begun any more: c")
        .prints_in_order(&[
            "] out a", "] up a", "] in a", "] out b", "] up b", "] down b", "] down a",
        ])
        .prints_no("] in b");
    sim.edit("b-host", "none")
        .kitchen("test")
        .succeeds()
        .prints_no("not run");
    assert_snapshot!(sim);
}

#[test]
fn nobody_follows_a_failed_canary() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a b c", "rolling: {over: all, max_unavailable: 3, canary: 1, steps: [{step: exec a, command: exit 1}]}"]);
    sim.kitchen("test")
        .exits(10)
        .prints("not begun any more: b, c");
    assert_snapshot!(sim);
}

#[test]
fn member_that_is_not_ready_is_not_in_service() {
    let mut sim = Simulation::default();
    let suites = "suites:
- {name: a, ready: {file: /never, timeout: 5s}}
- {name: b, ready: {file: /never, timeout: 5s}}";
    for step in [
        "chaos: {faults: kill, every: 10s, for: 30s}",
        "rolling: {step: kill a b, min_in_service: 1}",
    ] {
        sim.steps_with(suites, &["converge a b", step]);
        sim.kitchen("test")
            .exits(10)
            .prints("`min_in_service` is 1, and 0 would stay");
    }
    assert_snapshot!(sim);
}
