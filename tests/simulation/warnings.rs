//! The warnings of the verdict. Some fail every run, and the others only a gate.

use std::path::Path;

use banquet_core::matrix::WarningCode;
use insta::assert_snapshot;

use crate::harness::Simulation;

/// The gate exits with 3 if the file alone shows the weakness, and otherwise with 10.
#[track_caller]
fn assert_weak_pass(sim: &mut Simulation, code: &str, gate_exit: i32) {
    let warning = format!("warning[{code}]");
    sim.kitchen("test").succeeds().prints(&warning);
    sim.kitchen("test --gate --quiet")
        .exits(gate_exit)
        .prints(&warning);
}

#[track_caller]
fn assert_failing(sim: &mut Simulation, code: &str, exit: i32) {
    sim.kitchen("test")
        .exits(exit)
        .prints(&format!("warning[{code}]"));
}

#[test]
fn every_warning_code_is_in_a_snapshot() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/simulation/snapshots");
    let files = directory.read_dir().unwrap().map(|it| it.unwrap().path());
    let snapshots = files.filter(|it| it.extension().is_some_and(|it| it == "snap"));
    let text = String::from_iter(snapshots.map(|it| std::fs::read_to_string(it).unwrap()));
    for code in WarningCode::ALL {
        let warning = format!("warning[{}]", code.name());
        assert!(text.contains(&warning), "add a test that shows {warning}");
    }
}

#[test]
fn machine_without_its_preparation() {
    let mut sim = Simulation::default();
    let driver = "driver: {name: simulation, unprepared: true}";
    sim.steps_with(driver, &["verify a"]);
    assert_weak_pass(&mut sim, "not-prepared", 10);
    assert_snapshot!(sim);
}

#[test]
fn step_accepts_a_warning_by_its_code() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: partition a | b, for: 10s, accept_warnings: [fault-not-observed]}",
        "verify a",
    ]);
    sim.kitchen("test --gate").succeeds().prints_no("warning");
    sim.edit("fault-not-observed", "stale-read")
        .kitchen("test --gate")
        .exits(10);
    sim.edit("stale-read", "fault-not-observd")
        .kitchen("test --gate")
        .exits(3)
        .complains("fault-not-observed");
    assert_snapshot!(sim);
}

#[test]
fn check_after_a_crash_must_look_at_the_crashed_member() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "driver: {name: simulation, measure: true}",
        &["{step: kill a, for: 10s}", "verify a"],
    );
    sim.kitchen("test --gate --quiet").succeeds();
    sim.edit("verify a", "{step: exec b, command: curl a}");
    sim.kitchen("test --gate --quiet").succeeds();
    sim.edit("curl a", "curl b")
        .kitchen("test --gate")
        .exits(10)
        .prints("[fault-not-observed]")
        .prints("Run again: kitchen test m-host --gate");
    assert_snapshot!(sim);
}

#[test]
fn heartbeat_must_ask_during_a_converge_beside_it() {
    let mut sim = Simulation::default();
    sim.steps(&["{during: {heartbeat: {from: b, exec: curl a, every: 200ms}}, steps: [sleep 1500ms, converge a, sleep 1s]}"]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("every: 200ms", "every: 1h")
        .kitchen("test --gate")
        .exits(10)
        .prints("no request ran during `converge a`");
    assert_snapshot!(sim);
}

#[test]
fn heartbeat_from_the_workstation_misses_a_network_fault() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{during: {heartbeat: {http: 'http://a/'}}, steps: [{step: partition a | b, for: 3s}]}",
    ]);
    assert_weak_pass(&mut sim, "fault-out-of-reach", 10);
    assert_snapshot!(sim);
}

#[test]
fn wait_passes_only_after_the_fault() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{during: {step: partition a | b, for: 3s}, steps: [{step: wait b, command: curl a}]}",
    ]);
    assert_failing(&mut sim, "passed-after-fault", 10);
    assert_snapshot!(sim);
}

#[test]
fn wait_after_an_expected_failure_tests_the_recovery() {
    let mut sim = Simulation::default();
    sim.steps(&["{during: {step: partition a | b, for: 3s}, steps: \
        [{step: exec b, command: curl a, expect_failure: true}, {step: wait b, command: curl a}]}"]);
    sim.kitchen("test --gate").succeeds();
}

#[test]
fn heartbeat_ends_before_the_steps() {
    let mut sim = Simulation::default();
    sim.steps(&["{during: {heartbeat: {from: a, exec: 'true', count: 1}}, steps: [sleep 2500ms]}"]);
    assert_weak_pass(&mut sim, "ended-early", 10);
    sim.edit(", count: 1", "")
        .kitchen("test")
        .succeeds()
        .prints_no("warning");
    assert_snapshot!(sim);
}

#[test]
fn check_that_is_cut_off_fails_unless_it_is_a_background_job() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "verify a",
        "{during: {step: exec a, command: sleep 600}, steps: [verify a]}",
    ]);
    sim.kitchen("test --gate").succeeds();
    assert_failing(sim.edit("[verify a]", "[sleep 1s]"), "cut-off", 10);
    sim.steps(&[
        "verify a",
        "{during: {step: wait a, command: 'false'}, steps: [verify a]}",
    ]);
    sim.kitchen("test --gate").exits(10).prints("[cut-off]");
    assert_snapshot!(sim);
}

#[test]
fn allowed_failure_is_not_evidence() {
    let mut sim = Simulation::default();
    let allowed = "{step: exec a, command: 'false', allow_failure: true}";
    assert_weak_pass(sim.steps(&[allowed]), "allowed-failure", 10);
    sim.steps(&[allowed, "verify a"])
        .kitchen("test --gate")
        .succeeds();
    assert_snapshot!(sim);
}

#[test]
fn port_is_open_only_on_loopback() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: service loopback}",
        "{step: wait a, port: 80}",
    ]);
    assert_weak_pass(&mut sim, "loopback-only", 10);
    assert_snapshot!(sim);
}

#[test]
fn log_line_is_from_before_an_upgrade() {
    let mut sim = Simulation::default();
    let log = "{step: exec a, command: echo ready >> /log}";
    let wait = "{step: wait a, log: {file: /log, matches: ready}}";
    sim.steps(&["converge a", log, wait, "converge a", wait]);
    sim.kitchen("test")
        .exits(10)
        .prints("warning[stale-log-line]: step 5");
    sim.steps(&["converge a", log, wait, "converge a", log, wait]);
    sim.kitchen("test --gate --quiet").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn log_line_is_from_before_a_reboot() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: echo ready >> /log}",
        "reboot a",
        "{step: wait a, log: {file: /log, matches: ready}}",
    ]);
    assert_failing(&mut sim, "stale-log-line", 10);
    assert_snapshot!(sim);
}

#[test]
fn expect_is_ignored_beside_expect_failure() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: 'false', expect: {contains: denied}, expect_failure: true}",
    ]);
    assert_failing(&mut sim, "ignored-expect", 3);
    assert_snapshot!(sim);
}

#[test]
fn expected_failure_comes_from_a_wrong_name() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: curl bb, expect_failure: true}"]);
    assert_weak_pass(&mut sim, "failed-by-mistake", 10);
    assert_snapshot!(sim);
}

#[test]
fn block_fails_before_its_last_check() {
    let mut sim = Simulation::default();
    sim.steps(&["{rolling: {step: exec a b, command: test -e /secret}, expect_failure: true}"]);
    assert_failing(&mut sim, "checks-not-reached", 10);
    assert_snapshot!(sim);
}

#[test]
fn only_a_part_of_a_block_fails() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{concurrent: [{step: exec a, command: 'false'}, verify b], expect_failure: true}",
    ]);
    assert_weak_pass(&mut sim, "partial-failure", 10);
    assert_snapshot!(sim);
}

#[test]
fn no_step_runs_a_directory_of_tests() {
    let mut sim = Simulation::default();
    sim.steps_with("verifier: busser", &["{step: exec a, command: 'true'}"]);
    sim.file("test/integration/a/bash/own_test.sh", "true");
    assert_failing(&mut sim, "tests-not-run", 3);
    assert_snapshot!(sim);
}

#[test]
fn no_step_runs_the_verifier_of_a_suite() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "suites: [{name: a}, {name: b, verifier: {name: shell, command: 'false'}}]",
        &["converge b", "verify a"],
    );
    assert_failing(&mut sim, "verifier-not-run", 3);
    assert_snapshot!(sim);
}

#[test]
fn pattern_matches_a_suite_that_is_not_a_member() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "suites: [{name: web1}, {name: web2}]",
        &["reboot web*", "verify web1"],
    );
    assert_weak_pass(&mut sim, "suite-left-out", 3);
    assert_snapshot!(sim);
}

#[test]
fn command_of_a_provisioner_hides_its_script() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "provisioner: {name: shell, command: 'true', script: install.sh}",
        &["converge a", "verify a"],
    );
    sim.file("install.sh", "true");
    sim.kitchen("test --gate")
        .exits(3)
        .complains("warning[ignored-setting]");
    assert_snapshot!(sim);
}

#[test]
fn no_driver_is_set() {
    let mut sim = Simulation::default();
    sim.project("# no driver\nprovisioner: {name: shell, command: exit 1}\nsuites: [{name: a}]");
    sim.kitchen("test --gate")
        .exits(3)
        .complains("warning[no-driver]");
    assert_snapshot!(sim);
}

#[test]
fn snapshot_is_from_an_earlier_run() {
    let mut sim = Simulation::default();
    sim.steps(&["snapshot clean", "restore clean", "verify a"]);
    sim.kitchen("test --gate --quiet").succeeds();
    assert_weak_pass(
        sim.edit("snapshot clean", "snapshot other"),
        "stale-snapshot",
        3,
    );
    assert_snapshot!(sim);
}

#[test]
fn from_skips_the_converge_of_new_machines() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "verify a"]);
    sim.kitchen("test --from 2")
        .succeeds()
        .prints("warning[not-converged]");
    assert_snapshot!(sim);
}

#[test]
fn resume_skips_a_step_whose_input_has_changed() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: converge a, reads: version}",
        "{step: exec a, command: fail-on 1}",
    ]);
    sim.file("version", "1").kitchen("test --quiet").exits(10);
    sim.file("version", "2.0")
        .kitchen("test --resume")
        .succeeds()
        .prints("warning[changed-input]: step 1: file version");
    assert_snapshot!(sim);
}

#[test]
fn flaky_pass_fails_only_a_gate() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: verify a, fail_times: 1, retries: 1}"]);
    sim.kitchen("test").succeeds();
    sim.kitchen("test --gate")
        .exits(10)
        .prints("warning[flaky]");
    assert_snapshot!(sim);
}
