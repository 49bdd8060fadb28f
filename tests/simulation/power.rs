//! Silent kills, new addresses, `recreate`, and the keys `graceful` and `wait`.

use insta::assert_snapshot;

use crate::harness::Simulation;

const DRIVER: &str = "driver: {name: power-simulation, measure: true}";
const REQUEST: &str = "{step: exec a, command: curl b}";
const IGNORE_TERM: &str = "{step: exec b, command: touch /ignores-term}";

fn simulate(more: &str, steps: &[&str]) -> Simulation {
    let mut sim = Simulation::default();
    sim.steps_with(&format!("{DRIVER}\n{more}"), steps);
    sim
}

#[test]
fn request_after_each_kind_of_return_passes_the_gate() {
    let mut sim = simulate(
        "",
        &[
            REQUEST,
            "pause b",
            "{step: kill b, silent: true}",
            "start b",
            REQUEST,
            "{step: reboot b, new_address: true}",
            REQUEST,
            "recreate b",
            REQUEST,
        ],
    );
    sim.kitchen("plan")
        .prints("kill, silent: true, until `start`");
    sim.kitchen("test --gate").succeeds().prints_no("warning");
    assert_eq!(
        sim.calls(&["unplug", "move", "replace", "converge"]),
        ["unplug b", "move b", "replace b"]
    );
    assert_snapshot!(sim);
}

#[test]
fn member_moves_once_whatever_brings_it_back() {
    for steps in [
        "{step: kill b, new_address: true, for: 1s}",
        "{during: {step: stop b, new_address: true}, steps: [sleep 1s]}",
        "steps: [{step: kill b, new_address: true}, start b]",
        "steps: [{step: kill b, new_address: true}, reboot b]",
        "steps: [{step: kill b, new_address: true}, recreate b]",
        "steps: [kill b, {step: start b, new_address: true}]",
    ] {
        let check = "{step: exec b, command: 'test {{peers.b.address}} = 192.0.2.12'}";
        let mut sim = simulate("", &[REQUEST, steps, check]);
        sim.kitchen("test --gate").succeeds();
        assert_eq!(sim.calls(&["move"]), ["move b"], "{steps}");
    }
}

#[test]
fn running_member_cannot_start_at_a_new_address() {
    let mut sim = simulate("", &["{step: start b, new_address: true}"]);
    sim.kitchen("test").exits(3).complains("b-host is not off");
}

#[test]
fn partition_and_heartbeat_follow_a_move() {
    let mut sim = simulate(
        "",
        &[
            "partition a | b",
            "{during: {heartbeat: {http: 'http://{{peers.b.address}}/', from: c, every: 10ms, timeout: 100ms, max_outage: 1s}}, steps: [{step: reboot b, new_address: true}, sleep 3s]}",
            "{step: exec a, command: curl b, expect_failure: {exit_code: 28}}",
        ],
    );
    sim.kitchen("test --gate").succeeds();
    assert!(
        sim.calls(&["links"])
            .contains(&"links Cut(192.0.2.12) on a"),
        "{sim}"
    );
}

#[test]
fn forced_shutdown_fails_only_with_graceful() {
    let mut sim = simulate("", &[IGNORE_TERM, "reboot b", REQUEST]);
    sim.kitchen("test --gate")
        .succeeds()
        .prints("needed SIGKILL (exit code 137)");
    sim.edit("reboot b", "{step: stop b, graceful: true}");
    sim.kitchen("test").exits(10).complains("needed SIGKILL");
    assert_eq!(sim.calls(&["stop", "start"]), ["stop b", "start b"]);
    assert_snapshot!(sim);
}

#[test]
fn graceful_is_the_check_of_its_shutdown() {
    let mut sim = simulate("", &[REQUEST, "{step: stop b, graceful: true}"]);
    sim.kitchen("test --gate").succeeds();
    sim.edit(", graceful: true", "");
    sim.kitchen("test --gate")
        .exits(10)
        .prints("[fault-not-observed]");
}

#[test]
fn graceful_says_what_a_power_button_cannot_show() {
    let (note, reboot) = (
        "whether the init system of b killed",
        "{step: reboot b, graceful: true}",
    );
    let button = "{step: exec b, command: touch /power-button}";
    simulate("", &[button, reboot, REQUEST])
        .kitchen("test --gate")
        .succeeds()
        .prints(note);
    for steps in [&[reboot, REQUEST][..], &[button, "reboot b", REQUEST]] {
        simulate("", steps)
            .kitchen("test")
            .succeeds()
            .prints_no(note);
    }
}

#[test]
fn member_is_back_after_graceful_has_failed() {
    for step in ["reboot b", "recreate b", "stop b, for: 1s"] {
        let step =
            format!("{{step: {step}, graceful: true, expect_failure: {{contains: SIGKILL}}}}");
        let mut sim = simulate("", &[IGNORE_TERM, &step, REQUEST, "verify b"]);
        sim.kitchen("test --gate").succeeds();
    }
}

#[test]
fn recreate_repeats_the_converges_that_the_member_has_had() {
    let mut sim = simulate(
        "",
        &[
            "converge a b",
            "converge b",
            "{step: converge b, sleep: 2}",
            "snapshot saved",
            "{step: converge a, sleep: 3}",
            "restore saved",
            "rolling: {step: recreate a b}",
            "verify a b",
        ],
    );
    let expected = [
        "replace a",
        "converge a",
        "replace b",
        "converge b",
        "converge b",
    ];
    sim.kitchen("test --gate").succeeds();
    assert!(
        sim.calls(&["replace", "converge"]).ends_with(&expected),
        "{sim}"
    );
    assert_snapshot!(sim);
}

#[test]
fn recreate_can_leave_the_converge_to_a_later_step() {
    let mut sim = simulate(
        "",
        &[
            "converge b",
            "{step: recreate b, converge: false}",
            "{step: converge b, sleep: 2}",
            "recreate b",
            "verify b",
        ],
    );
    sim.kitchen("test").succeeds();
    assert_eq!(
        sim.calls(&["replace", "converge"]),
        [
            "converge b",
            "replace b",
            "converge b",
            "replace b",
            "converge b"
        ]
    );
}

#[test]
fn member_starts_before_its_dependency() {
    let suites = "suites: [{name: a, ready: {command: curl b, timeout: 5s}}, {name: b}]";
    let mut sim = simulate(
        suites,
        &[
            "wait a",
            "stop a b",
            "{step: start a, wait: false}",
            "sleep 10s",
            "start b",
            "wait a",
        ],
    );
    sim.kitchen("test --gate").succeeds();
    sim.edit("wait: false", "wait: true")
        .kitchen("test")
        .exits(10);
}

#[test]
fn member_that_never_becomes_ready_without_a_wait_fails_a_gate() {
    let suites = "suites: [{name: a, ready: {command: test -e /up, timeout: 5s}}, {name: b}]";
    let steps = [
        "{step: exec a, command: touch /other}",
        "stop a",
        "{step: start a, wait: false}",
        "verify a b",
    ];
    let mut sim = simulate(suites, &steps);
    sim.kitchen("test --gate").exits(10).prints("member-down");
    sim.edit("/other", "/up")
        .kitchen("test")
        .succeeds()
        .prints_no("member-down");
}

#[test]
fn chaos_sets_the_faults_with_their_keys() {
    let chaos =
        "chaos: {faults: [recreate, {fault: kill, silent: true, new_address: true}], for: 2m}";
    let mut sim = simulate("", &["converge a b c", chaos, "verify a b c"]);
    sim.kitchen("plan")
        .prints(", silent: true, new_address: true, for");
    sim.kitchen("test --gate").succeeds();
    for verb in ["unplug", "move", "replace"] {
        assert!(!sim.calls(&[verb]).is_empty(), "{sim}");
    }
}

#[test]
fn own_fault_named_recreate_wins() {
    let own = "faults: {recreate: {set: touch /own, undo: rm /own}}";
    let mut sim = simulate(
        own,
        &["recreate b", "{step: exec b, command: test -e /own}"],
    );
    sim.kitchen("test").succeeds();
}

#[test]
fn impossible_keys_are_refused_before_the_run() {
    let mut sim = Simulation::default();
    for step in [
        "kill a, silent: true",
        "kill a, silent: true, process: db",
        "reboot a, new_address: true",
        "stop a, graceful: true",
        "recreate a",
    ] {
        sim.steps(&[&format!("{{step: {step}}}")])
            .kitchen("test")
            .exits(3);
    }
    assert_snapshot!(sim);
}
