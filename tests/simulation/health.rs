//! Members that go down by themselves, and the causes below a failure.

use insta::assert_snapshot;

use crate::harness::Simulation;

const SETTINGS: &str = "\
driver: {name: simulation, measure: true}
suites: [{name: a}, {name: b, ready: {file: /up}, collect: [/db.log]}, {name: c}]";
const START: [&str; 3] = [
    "converge a b c",
    "{step: exec b, command: touch /up}",
    "wait b",
];

fn project(command_of_b: &str, steps: &[&str]) -> Simulation {
    let (mut sim, first) = (
        Simulation::default(),
        format!("{{step: exec b, command: {command_of_b}}}"),
    );
    sim.steps_with(
        SETTINGS,
        &[&START[..], &[&first, "sleep 5s"], steps].concat(),
    );
    sim
}

#[test]
fn late_crash_fails_the_run() {
    for (command, text) in [
        ("service stop", "b stopped listening on 80"),
        (
            "service stop; later 4 service start",
            "b stopped listening on 80",
        ),
        (
            "service stop; later 2.3 service start",
            "b stopped listening on 80",
        ),
        ("crash 3", "b exited with code 3"),
        ("rm /up", "b was no longer `ready`"),
    ] {
        let mut sim = project(&format!("later 2 {command}"), &[]);
        sim.kitchen("test")
            .exits(10)
            .prints("warning[member-down]")
            .prints(text);
        sim.edit("- name: m", "- name: m\n  accept_warnings: [member-down]");
        sim.kitchen("test --gate").succeeds();
    }
}

#[test]
fn change_by_a_step_is_allowed() {
    for command in [
        "service stop",
        "crash 3",
        "rm /up",
        "later 0.2 service stop",
    ] {
        project(command, &[]).kitchen("test --gate").succeeds();
    }
    for steps in [
        &["destroy b"][..],
        &["snapshot s", "restore s"],
        &["{step: kill b, for: 1s}"],
        &["reboot b"],
    ] {
        project("'true'", steps).kitchen("test --gate").succeeds();
    }
}

#[test]
fn member_may_recover_by_itself() {
    project("later 2 rm /up; later 7 touch /up", &[])
        .kitchen("test --gate")
        .succeeds();
    project(
        "later 1.99 curl b; later 2 service stop; later 2.3 service start",
        &[],
    )
    .kitchen("test --gate")
    .succeeds();
}

#[test]
fn later_restart_does_not_hide_a_crash() {
    let mut sim = project(
        "later 2 service stop",
        &["{step: exec b, command: service start}"],
    );
    sim.kitchen("test --gate --quiet").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn crash_is_the_failure_of_the_system_and_removal_that_of_the_infrastructure() {
    for check in [
        "{step: exec b, command: 'true'}",
        "{step: exec a, command: curl b}",
    ] {
        project("later 2 crash 3", &[check])
            .kitchen("test")
            .exits(10)
            .prints("b exited with code 3");
        project("later 2 vanish", &[check])
            .kitchen("test")
            .exits(20)
            .prints("b was removed");
    }
    let mut sim = project("later 2 vanish", &[]);
    sim.kitchen("test").exits(20).prints("warning[member-down]");
}

#[test]
fn failure_shows_its_cause() {
    let mut sim = project(
        "echo disk is full >> /db.log; later 2 service stop",
        &[
            "{step: exec a, command: service needs b}",
            "{step: exec c, command: curl a || curl a}",
        ],
    );
    sim.kitchen("test --quiet")
        .exits(10)
        .prints("earlier; a was refused there 2 times")
        .prints("b | disk is full")
        .prints("kitchen login b-host");
    assert_snapshot!(sim);
}

#[test]
fn failure_after_a_fault_quotes_only_what_is_new() {
    let mut sim = project(
        "echo WARN old setting >> /db.log",
        &[
            "{step: pause a, for: 1s}",
            "sleep 1s",
            "{step: exec b, command: echo WARN old setting >> /db.log; echo pool is empty >> /db.log}",
            "{step: exec c, command: 'false'}",
        ],
    );
    sim.kitchen("test --quiet")
        .exits(10)
        .prints("b | pool is empty")
        .prints_no("b | WARN");
}

#[test]
fn failure_in_a_healthy_cluster_names_no_cause() {
    let mut sim = project("'true'", &["kill c", "{step: exec a, command: 'false'}"]);
    sim.kitchen("test").exits(10).prints_no("Observed");
}

#[test]
fn command_on_a_member_does_not_excuse_its_removal() {
    let steps = ["{step: exec b, command: sleep 3; false}"];
    project("later 6 vanish", &steps).kitchen("test").exits(20);
}

#[test]
fn wait_after_a_command_allows_a_slow_shutdown() {
    let steps = [
        "{step: exec b, command: later 3 service stop; later 3 touch /down}",
        "{step: wait b, file: /down}",
    ];
    project("'true'", &steps)
        .kitchen("test --gate")
        .succeeds()
        .prints("taken as intended");
}

#[test]
fn verifier_may_restart_the_service_but_not_leave_it_down() {
    let (stop, steps) = ("later 6 service stop", ["{step: verify b, sleep: 4}"]);
    project(&format!("{stop}; later 8 service start"), &steps)
        .kitchen("test --gate")
        .succeeds();
    project(stop, &steps)
        .kitchen("test --gate")
        .exits(10)
        .prints("member-down");
}

#[test]
fn acceptance_covers_only_the_changes_in_its_own_step() {
    let restart = "later 6 service stop; later 8 service start";
    let nested = "steps: [{step: sleep 4s, accept_warnings: [member-down]}, sleep 4s]";
    project(restart, &[nested])
        .kitchen("test --gate")
        .succeeds();
    for crash in ["service stop", "crash 3", "rm /up"] {
        project(&format!("{restart}; later 10 {crash}"), &[nested])
            .kitchen("test --gate")
            .exits(10)
            .prints("member-down");
    }
    project("later 6 service stop; later 6 rm /up", &[nested])
        .kitchen("test --gate")
        .succeeds()
        .prints("b stopped listening on 80, and is still down");
}

#[test]
fn fault_does_not_excuse_what_it_cannot_cause() {
    let restart = "later 6 service stop; later 8 service start";
    for (command, fault) in [
        ("later 6 service stop", "{step: delay b, by: 10ms}"),
        (restart, "{step: delay b, by: 10ms, for: 5s}"),
        (restart, "{step: kill c, for: 5s}"),
        ("later 6 rm /up", "kill c"),
    ] {
        project(command, &[fault, "sleep 5s"])
            .kitchen("test")
            .exits(10)
            .prints("warning[member-down]");
    }
}

#[test]
fn fault_excuses_a_restart_only_while_it_lasts() {
    let restart = "curl c; later 12 service stop; later 14 service start";
    project(restart, &["{step: kill c, for: 10s}", "sleep 15s"])
        .kitchen("test")
        .prints_no("member-down");
    project(restart, &["{step: kill c, for: 1s}", "sleep 15s"])
        .kitchen("test")
        .prints("warning[member-down]");
}

#[test]
fn member_that_stays_down_is_named_although_it_had_a_fault() {
    let steps = [
        "{step: pause b, for: 1s}",
        "{step: exec b, command: service stop}",
    ];
    project("'true'", &steps)
        .kitchen("test")
        .succeeds()
        .prints("b stopped listening on 80");
}

#[test]
fn check_under_a_fault_does_not_excuse_a_service_that_stays_down() {
    let steps = ["{during: partition b | c, steps: [{step: exec b, command: sleep 3}]}"];
    project("later 6 service stop", &steps)
        .kitchen("test")
        .prints("b stopped listening on 80 under a fault, and is still down");
}

#[test]
fn service_gets_time_to_come_back_after_a_partition() {
    project(
        "later 6 service stop; later 20 service start",
        &["{step: partition b | c, for: 3s}"],
    )
    .kitchen("test")
    .prints("is not back yet")
    .prints_no("member-down");
}

#[test]
fn restart_during_a_test_is_named() {
    let note = "b stopped listening on 80, and listened again";
    let test = "{step: verify b, sleep: 8}";
    project("later 7 service stop; later 9 service start", &[test])
        .kitchen("test --gate")
        .succeeds()
        .prints(note);
    project("'true'", &[test])
        .kitchen("test --gate")
        .succeeds()
        .prints_no(note);
}
