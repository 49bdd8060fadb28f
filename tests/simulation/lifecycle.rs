//! Steps that create, provision, save and replace members, and approvals between them.

use insta::assert_snapshot;

use crate::harness::Simulation;

#[test]
fn member_whose_first_step_is_create_comes_later() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "create b", "converge b", "converge c"]);
    sim.kitchen("test").succeeds();
    assert_eq!(
        sim.calls(&["create", "converge"]).join(", "),
        "create a, create c, converge a, create b, converge b, converge c"
    );
    assert_snapshot!(sim);
}

#[test]
fn destroyed_member_has_no_steps_until_it_is_created_again() {
    let mut sim = Simulation::default();
    for option in ["allow_failure", "expect_failure"] {
        sim.steps(&["destroy a", &format!("{{step: verify a, {option}: true}}")]);
        sim.kitchen("validate")
            .exits(3)
            .prints("`verify a` acts on a, which was destroyed before");
    }
    sim.steps(&["destroy a", "create a", "verify a"]);
    sim.kitchen("test").succeeds();
    assert_eq!(sim.calls(&["verify"]), ["verify a"]);
    assert_snapshot!(sim);
}

#[test]
fn idempotent_converge_is_a_test_of_the_reported_changes() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: converge a, idempotent: true, changed: false}"]);
    sim.kitchen("test")
        .succeeds()
        .prints("1 test: 1 passed, 0 failed");
    sim.edit("changed: false", "changed: true");
    sim.kitchen("test")
        .exits(11)
        .prints("1 test: 0 passed, 1 failed");
    assert_snapshot!(sim);
}

#[test]
fn restore_brings_back_the_files_of_the_snapshot() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: touch /data}",
        "snapshot full",
        "{step: exec a, command: rm /data}",
        "restore full",
        "{step: exec a, command: test -e /data}",
    ]);
    sim.kitchen("plan").succeeds();
    sim.kitchen("test --gate").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn reinstalled_member_loses_its_files_and_keeps_its_network_faults() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: touch /data}",
        "partition a | b",
        "reinstall a",
        "{step: exec a, command: test -e /data, expect: 1}",
    ]);
    sim.kitchen("test --gate").succeeds();
    let calls = sim.calls(&["reinstall", "links"]);
    assert_eq!(calls[2..], ["reinstall a", "links Cut(192.0.2.2) on a"]);
    assert_snapshot!(sim);
}

#[test]
fn fetch_copies_a_file_and_fails_the_test_without_it() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: touch /var/log/db}",
        "{step: fetch a, path: /var/log/db}",
        "{step: fetch a, path: /missing}",
    ]);
    sim.kitchen("test")
        .exits(10)
        .prints("files/a-host/var/log/db")
        .complains("/missing");
    assert_snapshot!(sim);
}

#[test]
fn only_an_approval_in_time_lets_the_run_go_on() {
    let mut sim = Simulation::default();
    for (step, code) in [
        ("approve ship it?", 0),
        ("approve delete it?", 10),
        ("{step: approve, timeout: 30s}", 10),
    ] {
        sim.steps(&[step, "verify a"]).kitchen("test").exits(code);
        assert_eq!(sim.calls(&["verify"]).is_empty(), code != 0);
    }
    assert_snapshot!(sim);
}
