//! Files that are refused before a machine is created.

use insta::assert_snapshot;

use crate::harness::Simulation;

const SUITES: &str = "suites: [{name: web1, roles: [web]}, {name: web2, roles: [web]}]";

/// Asserts that each step is refused with its message and its line.
#[track_caller]
fn assert_refused(sim: &mut Simulation, cases: &[(&str, &str)]) {
    for (step, message) in cases {
        sim.steps_with(SUITES, &["converge web1 web2", step]);
        sim.kitchen("test")
            .exits(3)
            .complains(message)
            .complains("kitchen.yml:5");
        assert!(sim.calls(&["create"]).is_empty());
    }
}

#[test]
fn invalid_faults_and_options() {
    let mut sim = Simulation::default();
    assert_refused(
        &mut sim,
        &[
            ("partition web1 | web1", "has `web1` on both sides"),
            ("partition web1", "has one side"),
            ("partition web1 |", "a side of `partition web1 |` is empty"),
            ("partition web | web1", "has `web1` on both sides"),
            ("kill", "names no suite"),
            ("kill web3", "Did you mean `web1`"),
            ("stop db*", "`db*` matches no member"),
            ("delay web1", "says not by how much"),
            ("{step: drop web1, percent: 0}", "a number above 0"),
            (
                "{step: start web1, for: 5s}",
                "`for` has no effect on a `start` step",
            ),
            ("{step: sleep 1s, repeat: 0}", "`repeat` must be 1 or more"),
            ("{step: sleep 1s, until: failure}", "may never end"),
            ("during: sleep 1s", "`during` without `steps`"),
        ],
    );
    assert_snapshot!(sim);
}

#[test]
fn invalid_heartbeats_and_chaos() {
    let mut sim = Simulation::default();
    assert_refused(
        &mut sim,
        &[
            ("heartbeat: {http: 'http://web1/'}", "that never ends"),
            ("heartbeat: {count: 3}", "asks one question"),
            (
                "heartbeat: {tcp: 'web1:1', exec: x, count: 3}",
                "asks one question",
            ),
            (
                "heartbeat: {tcp: 'web1:1', count: 0}",
                "`count` of a heartbeat",
            ),
            (
                "heartbeat: {tcp: 'web1:1', count: 3, from: x}",
                "names no known suite",
            ),
            (
                "heartbeat: {tcp: 'web1:1', count: 3, evry: 1s}",
                "unknown key `evry`",
            ),
            ("chaos: {faults: [kil], for: 2m}", "`kil` is no fault"),
            ("chaos: {faults: [kill]}", "says not for how long"),
            ("chaos: {for: 2m}", "says not which faults"),
            (
                "chaos: {faults: [kill], for: 2m, members: [web1], min_in_service: 1}",
                "nothing could ever be broken",
            ),
            (
                "chaos: {faults: [partition], for: 2m, members: [web1], min_in_service: 0}",
                "nobody to cut",
            ),
        ],
    );
    assert_snapshot!(sim);
}

#[test]
fn checks_that_always_hold() {
    let mut sim = Simulation::default();
    for step in [
        "{step: wait a, command: ''}",
        "{step: wait a, command: '# later'}",
        "{step: wait a, file: ' '}",
        "{step: wait a, http: ''}",
        "{step: wait a, log: {file: /x, matches: ''}}",
        "{step: exec a, command: 'true', expect: {contains: ''}}",
        "{step: exec a, command: 'true', expect: {matches: ''}}",
        "{step: run, command: \"# later\\n\"}",
        "{during: {heartbeat: {exec: ''}}, steps: [sleep 1ms]}",
        "{during: {heartbeat: {http: ''}}, steps: [sleep 1ms]}",
    ] {
        sim.steps(&[step])
            .kitchen("validate")
            .exits(3)
            .prints("must be");
    }
    for step in ["{step: run, command: ''}", "{step: exec a, command: ' '}"] {
        sim.steps(&[step])
            .kitchen("validate")
            .exits(3)
            .prints("`command` must be text that is not empty");
    }
    assert_snapshot!(sim);
}

#[test]
fn approvals_that_could_not_stop_the_run() {
    let mut sim = Simulation::default();
    assert_refused(
        &mut sim,
        &[
            (
                "{during: approve, steps: [converge web1]}",
                "without an answer",
            ),
            ("{step: approve, allow_failure: true}", "after a refusal"),
            (
                "{steps: [approve, verify web1], allow_failure: true}",
                "after a refusal",
            ),
        ],
    );
    assert_snapshot!(sim);
}

#[test]
fn invalid_window() {
    let mut sim = Simulation::default();
    for rolling in [
        "step: converge a b, window: 22:00-25:00",
        "step: reboot a b, window: at night",
    ] {
        sim.steps(&[&format!("rolling: {{{rolling}}}")]);
        sim.kitchen("validate").exits(3).prints("`window`: ");
    }
    sim.steps(&["rolling: {step: converge a b, window: 5}"]);
    let unknown = "does not know the key `window`";
    sim.kitchen("validate").exits(3).prints(unknown);
    assert_snapshot!(sim);
}

#[test]
fn expression_that_names_no_member() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "converge a",
        "step: run\n    command: echo {{peers.x.address}}",
    ]);
    sim.kitchen("test").exits(3).complains("kitchen.yml:6:19");
    assert_snapshot!(sim);
}

#[test]
fn mistake_in_a_step_with_several_members_is_reported_once() {
    let mut sim = Simulation::default();
    for (step, message) in [
        (
            "converge web1 wbe2",
            "the step `converge wbe2` names no known suite",
        ),
        ("verify role:wb", "no suite has the role `wb`"),
        ("converge cache*", "`cache*` matches no member"),
        ("{step: converge web*, retires: 2}", "retires"),
        ("destroy any:web", "is chosen when a step runs"),
    ] {
        sim.steps_with(SUITES, &["converge web1 web2", step]);
        let out = sim.kitchen("validate").exits(3).prints(message).out;
        assert_eq!(out.matches(['×', '⚠']).count(), 1, "{out}");
    }
    assert_snapshot!(sim);
}

#[test]
fn steps_that_the_driver_cannot_do() {
    let mut sim = Simulation::default();
    for (step, message) in [
        (
            "{step: converge a, idempotent: {files: true}}",
            "driver dummy cannot list changed files",
        ),
        ("{step: delay a b, by: 10ms}", "cannot delay packets"),
        ("{step: disk a, iops: 10}", "driver dummy"),
        ("reinstall a", "driver dummy"),
        ("snapshot clean", "driver dummy"),
    ] {
        sim.steps_with("driver: dummy", &["converge a", step]);
        sim.kitchen("test").exits(3).complains(message);
    }
    assert_snapshot!(sim);
}

#[test]
fn checks_without_a_driver() {
    let mut sim = Simulation::default();
    let message = "no `driver` is set";
    sim.project("# no driver\nverifier: {name: shell, remote_exec: true, command: 'false'}\nsuites: [{name: a}]");
    sim.kitchen("test").exits(3).complains(message);
    let suites = "# no driver\nsuites: [{name: a}, {name: b, driver: dummy}]";
    for step in [
        "{step: exec a, command: 'false'}",
        "{step: wait a, file: /never}",
        "{step: converge a, idempotent: true}",
        "heartbeat: {exec: 'false', from: a, count: 1}",
    ] {
        sim.steps_with(suites, &["create b", "create a", step]);
        sim.kitchen("test").exits(3).complains(message);
    }
    sim.steps_with(suites, &["create b", "create a", "converge a"]);
    sim.kitchen("test")
        .exits(3)
        .prints("no `driver` is set for a-host: converges");
    assert_snapshot!(sim);
}
