//! Setting and undoing each kind of fault, and `chaos`.

use insta::assert_snapshot;

use crate::harness::Simulation;

const POWER: &[&str] = &["stop", "start", "kill", "reboot", "pause", "resume"];
const CLUSTER_STATE: &str = ".kitchen/clusters/m-host.yml";

#[test]
fn faults_are_undone_at_the_end_unless_the_members_are_destroyed() {
    let mut sim = Simulation::default();
    sim.steps(&["verify c", "kill a", "pause b"])
        .kitchen("test")
        .succeeds();
    assert_eq!(sim.calls(POWER), ["kill a", "pause b"]);
    sim.kitchen("test --destroy=never")
        .succeeds()
        .prints("In force: kill a")
        .prints("Healed: pause b");
    assert_eq!(sim.calls(&["start"]), ["start a"]);
    assert_eq!(sim.calls(&["resume"]), ["resume b"]);
    assert!(!sim.files().read(CLUSTER_STATE).contains("broken"));
    assert_snapshot!(sim);
}

#[test]
fn fault_with_a_duration_is_undone_after_it() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: pause a, for: 10s}",
        "stop b",
        "start b",
        "reboot c",
        "verify a b c",
    ]);
    sim.kitchen("test --destroy=never").succeeds();
    assert_eq!(
        sim.calls(POWER),
        ["pause a", "resume a", "stop b", "start b", "reboot c"]
    );
    assert_snapshot!(sim);
}

#[test]
fn step_on_a_member_that_is_off_names_the_fault() {
    let mut sim = Simulation::default();
    sim.steps(&["kill a", "verify a"]);
    sim.kitchen("test")
        .exits(10)
        .complains("a-host is off since `kill a`");
    assert_snapshot!(sim);
}

#[test]
fn fault_needs_a_member_in_the_right_state() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "destroy a", "kill a"]);
    sim.kitchen("test")
        .exits(3)
        .complains("a-host does not exist");
    sim.steps(&["resume a"])
        .kitchen("test")
        .exits(3)
        .complains("a-host is not paused");
    assert_snapshot!(sim);
}

#[test]
fn heal_without_a_fault_does_nothing() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "heal", "heal a"]);
    sim.kitchen("test --destroy=never")
        .succeeds()
        .prints_no("Healed");
    sim.kitchen("heal").succeeds().prints("nothing is broken");
    assert_snapshot!(sim);
}

#[test]
fn partition_outlasts_a_reboot_and_spares_other_members() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "partition a | b",
        "reboot a b",
        "{step: exec a, command: curl b, expect: 28}",
        "{step: exec c, command: curl a; curl b}",
        "heal",
        "{step: exec a, command: curl b}",
    ]);
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn fault_in_during_ends_with_the_block() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{during: partition a > b, steps: [{step: exec a, command: curl b, expect: 28}]}",
        "{step: exec a, command: curl b}",
    ]);
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn network_faults_add_up_until_they_are_healed() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: delay a, by: 100ms, jitter: 10ms}",
        "{step: drop a, percent: 30}",
        "{step: duplicate a, percent: 1}",
        "{step: reorder a, percent: 2}",
        "{step: corrupt a, percent: 3}",
        "verify b",
        "heal a",
        "{step: limit a, rate: 100KB}",
        "reset a",
        "dns a",
        "{step: drop a > b, percent: 40}",
        "verify b",
        "heal",
    ]);
    sim.kitchen("plan").succeeds();
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn faults_inside_a_machine_are_set_and_undone() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: clock a, by: -2h, strobe: 1s}",
        "{step: fill a, path: /data, free: 1MB}",
        "{step: stress a, cpu: 2, memory: 200MB}",
        "verify a",
        "heal",
    ]);
    sim.kitchen("plan").succeeds();
    sim.kitchen("test --gate").succeeds();
    assert_eq!(
        sim.calls(&["undo_clock", "undo_fill", "undo_stress"]).len(),
        3
    );
    assert_snapshot!(sim);
}

#[test]
fn killed_process_is_started_again_and_a_paused_one_is_not() {
    let mut sim = Simulation::default();
    let suites = "suites: [{name: a, process: db, start: echo starting db, ready: {port: 80}}]";
    sim.steps_with(
        suites,
        &[
            "converge a",
            "{step: pause a, process: true, for: 5s}",
            "{step: kill a, process: writer, signal: TERM}",
            "start a",
            "verify a",
        ],
    );
    sim.kitchen("test --gate")
        .succeeds()
        .prints_in_order(&["In force: kill a", "starting db"]);
    assert!(sim.calls(POWER).is_empty());
    assert_snapshot!(sim);
}

#[test]
fn disk_faults_combine_and_end_separately() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: disk a, iops: 10}",
        "{step: disk a, rate: 1MB, errors: writes, for: 5s}",
        "verify a",
        "heal",
    ]);
    sim.kitchen("plan").succeeds();
    sim.kitchen("test --gate").succeeds();
    let calls = sim.calls(&["disk"]);
    assert_eq!(calls[0], calls[2]);
    assert_snapshot!(sim);
}

#[test]
fn custom_fault_is_healed_when_its_member_is_back() {
    let mut sim = Simulation::default();
    let faults = "faults: {jam: {set: 'touch /{{member.suite}}', undo: rm /a}}";
    sim.steps_with(
        faults,
        &[
            "jam a",
            "{step: exec a, command: test -e /a}",
            "kill a",
            "heal",
            "start a",
            "{step: exec a, command: test -e /a, expect: 1}",
        ],
    );
    sim.kitchen("test").succeeds().prints("Healed: jam a");
    assert_snapshot!(sim);
}

#[test]
fn custom_fault_that_is_half_set_is_undone() {
    let mut sim = Simulation::default();
    for (keys, code) in [
        ("set: touch /on; exit 1", 20),
        ("set: touch /on, check: exit 1", 20),
        ("set: touch /on, needs: exit 1", 3),
    ] {
        let faults = format!("faults: {{jam: {{{keys}, undo: rm /on}}}}");
        sim.steps_with(
            &faults,
            &["jam a", "{step: exec a, command: test -e /on, expect: 1}"],
        );
        sim.kitchen("test --quiet").exits(code);
        sim.kitchen("test --quiet --from 2").succeeds();
    }
    assert_snapshot!(sim);
}

#[test]
fn undo_that_fails_or_hangs_leaves_the_fault_on_the_record() {
    let mut sim = Simulation::default();
    for undo in ["fail-on 1", "fail-on 1 || sleep 600"] {
        let faults = format!("faults: {{jam: {{set: exit 0, undo: {undo}, timeout: 5s}}}}");
        sim.steps_with(&faults, &["jam a", "verify a"]);
        sim.kitchen("test --destroy=never")
            .exits(20)
            .complains("Still in force: `jam a` on a-host");
        sim.kitchen("heal").succeeds().prints("Healed: jam a");
    }
    assert_snapshot!(sim);
}

#[test]
fn chaos_follows_its_schedule_and_undoes_every_fault() {
    let mut sim = Simulation::default();
    sim.steps(&["verify a b c", "chaos: {faults: [kill, pause, partition], every: 10s, for: 200s, seed: 7, min_in_service: 2}"]);
    let plan = sim.kitchen("plan").succeeds().out;
    assert_eq!(sim.kitchen("plan").out, plan);
    let planned = plan.matches("  after ").count();
    assert!(planned > 3, "{plan}");

    let out = sim.kitchen("test --destroy=never").succeeds().out;
    assert_eq!(out.matches("In force: ").count(), planned);
    assert_eq!(out.matches("Healed: ").count(), planned);
    assert!(!sim.files().read(CLUSTER_STATE).contains("broken"));
    for pair in sim.calls(POWER).chunks(2) {
        let undo = pair[0].replace("kill", "start").replace("pause", "resume");
        assert_eq!(pair[1], undo, "only one member may be down at a time");
    }
    assert_snapshot!(sim);
}
