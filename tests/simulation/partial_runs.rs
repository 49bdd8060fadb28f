//! Commands and options that run only some of the steps.

use insta::assert_snapshot;
use kitchen::report::Format;
use serde_json::{Value, json};

use crate::harness::Simulation;

/// A block that breaks something, and only then asks whether the rest still works.
const SURVIVAL: &[&str] = &[
    "converge a",
    "name: b survives
    steps:
    - {step: exec a, name: break a, command: fail-on 1 2}
    - concurrent: [converge c, verify b]",
    "verify c",
];

#[test]
fn from_until_and_resume_select_steps() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "converge a",
        "{step: converge b, name: middle}",
        "converge c",
    ]);
    sim.kitchen("test --until middle --destroy=never")
        .succeeds();
    assert_eq!(sim.calls(&["converge"]), ["converge a", "converge b"]);
    sim.kitchen("test --from 3").succeeds();
    assert_eq!(sim.calls(&["create", "converge"]), ["converge c"]);
    sim.edit("name: middle", "fail_times: 1")
        .kitchen("test")
        .exits(11);
    sim.kitchen("test --resume").succeeds();
    assert_eq!(
        sim.calls(&["create", "converge"]),
        ["converge b", "converge c"]
    );
    assert_snapshot!(sim);
}

#[test]
fn block_that_verify_runs_in_part_has_not_passed() {
    let mut sim = Simulation::default();
    let reason = "left out: break a, converge c";
    sim.steps(SURVIVAL).kitchen("create --quiet").succeeds();
    sim.kitchen("verify")
        .succeeds()
        .prints(reason)
        .prints("partly run");

    let report: Value = serde_json::from_str(&sim.report(Format::Json)).unwrap();
    let parts = report["subjects"][0]["parts"].as_array().unwrap();
    for (step, key, expected) in [
        (json!([2]), "title", "b survives"),
        (json!([2]), "result", "partly"),
        (json!([2]), "reason", reason),
        (json!([2, 2]), "result", "partly"),
        (json!([2, 2, 2]), "title", "verify b"),
        (json!([2, 2, 2]), "result", "passed"),
        (json!([3]), "title", "verify c"),
        (json!([3]), "result", "passed"),
    ] {
        let part = parts.iter().find(|it| it["step"] == step).unwrap();
        assert_eq!(part[key], expected, "{part}");
    }
    sim.assert_reports(Format::Junit, &format!("  b survives: {reason}\n"));
    sim.assert_reports(
        Format::Tap,
        &format!("cluster: other steps # SKIP b survives: {reason}"),
    );
    assert_snapshot!(sim);
}

#[test]
fn block_that_converge_runs_in_part_has_not_passed() {
    let mut sim = Simulation::default();
    sim.steps(SURVIVAL)
        .kitchen("converge")
        .succeeds()
        .prints("left out: break a, verify b");
    sim.kitchen("plan --for verify")
        .succeeds()
        .prints("run in part, left out: break a, converge c")
        .prints("2.2.2 verify b");
    assert_snapshot!(sim);
}

#[test]
fn resume_repeats_a_block_that_verify_ran_in_part() {
    let mut sim = Simulation::default();
    sim.steps(SURVIVAL).kitchen("test --quiet").exits(10);
    sim.kitchen("verify --quiet").succeeds();
    sim.kitchen("test --resume").exits(10).prints("break a");
    sim.kitchen("test --resume --quiet").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn resume_sets_the_fault_of_the_failed_step_again() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "kill b", "{step: exec b, command: 'true'}"]);
    sim.kitchen("test --quiet").exits(10);
    sim.kitchen("test --resume")
        .exits(10)
        .prints_no("Converging")
        .complains("is off since `kill b`");
    assert_snapshot!(sim);
}

#[test]
fn verify_beside_omitted_steps_runs_to_its_end() {
    let mut sim = Simulation::default();
    sim.steps(&["{during: [{step: verify a, cases: [{name: holds}]}], steps: [{step: run, command: 'true'}]}"]);
    sim.kitchen("create --quiet").succeeds();
    sim.kitchen("verify")
        .succeeds()
        .prints("ok: holds")
        .prints("1 during verify a: run");
    assert_snapshot!(sim);
}

#[test]
fn every_report_names_the_steps_that_verify_omits() {
    let mut sim = Simulation::default();
    sim.steps(&["{name: one, steps: [{heartbeat: {exec: 'true', count: 1}}, {step: kill a, for: 1s}, verify b]}", "{name: two, steps: [{step: exec c, name: looks, command: 'true'}, verify c]}", "{step: wait c, command: 'true'}"]);
    sim.kitchen("create --quiet").succeeds();
    for command in ["verify --quiet", "verify"] {
        sim.kitchen(command).succeeds().prints_in_order(&[
            "`verify` leaves these steps to `kitchen test`: heartbeat, kill a, looks",
            "one",
            "partly run",
            "left out: heartbeat, kill",
            "two",
            "partly run",
            "left out: looks",
        ]);
    }
    let reason = "one: left out: heartbeat, kill a; two: left out: looks";
    sim.assert_reports(Format::Junit, "  two: left out: looks\n");
    sim.assert_reports(Format::Tap, &format!("other steps # SKIP {reason}"));
    assert_snapshot!(sim);
}

#[test]
fn command_that_omits_an_approval_warns() {
    let mut sim = Simulation::default();
    let warning = "leaves out the approval of step 2";
    sim.steps(&["converge a", "approve", "converge b", "verify b"]);
    for command in ["test --until 1 --destroy=never", "converge a-host"] {
        sim.kitchen(command).succeeds().prints_no(warning);
    }
    for command in ["converge b-host", "verify", "test --from 3"] {
        sim.kitchen(command).succeeds().prints(warning);
    }
    assert_snapshot!(sim);
}
