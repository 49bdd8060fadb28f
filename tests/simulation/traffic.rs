//! A check meets a fault only if the measured traffic says so.

use insta::assert_snapshot;

use crate::harness::Simulation;

const MEASURED: &str = "driver: {name: simulation, measure: true}";
const START: [&str; 3] = [
    "converge a b c",
    "{step: exec a, command: service tries b}",
    "{step: exec c, command: curl a}",
];

/// The service of a uses b, and works without it. c has been a client of a.
fn project(steps: &[&str]) -> Simulation {
    let mut sim = Simulation::default();
    sim.steps_with(MEASURED, &[&START, steps].concat());
    sim
}

#[track_caller]
fn assert_met(steps: &[&str]) {
    project(steps)
        .kitchen("test --gate")
        .succeeds()
        .prints_no("not measured");
}

#[track_caller]
fn assert_weak(steps: &[&str], code: &str) {
    let (mut sim, warning) = (project(steps), format!("warning[{code}]"));
    sim.kitchen("test").succeeds().prints(&warning);
    sim.kitchen("test --gate").exits(10).prints(&warning);
}

fn heartbeat_beside(probe: &str, fault: &str) -> String {
    format!(
        "{{during: {{heartbeat: {{{probe}, every: 100ms, max_outage: 9s}}}}, steps: [{{step: {fault}, for: 2s}}, sleep 3s]}}"
    )
}

#[test]
fn command_without_a_packet_meets_no_fault() {
    for fault in [
        "partition a | b",
        "kill b",
        "pause b",
        "{step: delay a, by: 1s}",
        "dns a",
    ] {
        assert_weak(&[fault, "{step: exec a, command: echo b}"], "fault-not-met");
    }
    let mut sim = project(&["kill b", "{step: exec a, command: echo b}"]);
    sim.kitchen("test --gate --quiet").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn request_meets_a_fault_behind_its_server() {
    for fault in ["partition a | b", "kill b", "pause b"] {
        assert_met(&[fault, "{step: exec c, command: curl a}"]);
        assert_met(&[fault, "{step: exec a, command: curl a}"]);
        assert_met(&[&heartbeat_beside("http: 'http://a/'", fault)]);
    }
}

#[test]
fn request_to_a_bystander_is_a_sound_test_with_a_note() {
    for steps in [
        &["kill a", "{step: exec c, command: curl b}"][..],
        &["pause c", "{step: exec a, command: curl a}"],
        &["partition c | a b", "{step: exec a, command: curl a}"],
        &[&heartbeat_beside("http: 'http://b/'", "kill a")],
        &[&heartbeat_beside("tcp: 'b:80'", "pause a")],
    ] {
        let ran = project(steps).kitchen("test --gate");
        ran.succeeds().prints("no check depends on");
    }
}

#[test]
fn later_check_meets_a_fault_that_has_hit_a_service() {
    let send = "{step: exec b, command: later 1 curl c}";
    let cut = "{step: partition b | c, for: 5s}";
    assert_met(&[send, cut, "{step: exec c, command: 'true'}"]);
    assert_met(&[send, cut, "{step: exec a, command: curl c}"]);
    assert_weak(
        &[cut, "{step: exec c, command: 'true'}"],
        "fault-not-observed",
    );
    assert_weak(
        &[send, cut, "{step: exec a, command: 'true'}"],
        "fault-not-observed",
    );
}

#[test]
fn request_to_one_end_of_a_link_does_not_meet_its_fault() {
    assert_weak(
        &["partition a | b", "{step: exec c, command: curl b}"],
        "fault-not-met",
    );
    assert_weak(
        &[&heartbeat_beside("http: 'http://b/'", "partition a | b")],
        "fault-out-of-reach",
    );
}

#[test]
fn former_user_meets_a_crash_but_no_partition() {
    let (switch, check) = (
        "{step: exec a, command: service tries c}",
        "{step: exec c, command: curl a}",
    );
    assert_met(&[switch, "kill b", check]);
    assert_weak(&[switch, "partition a | b", check], "fault-not-met");
}

#[test]
fn bare_connection_meets_a_crash_but_no_pause() {
    assert_met(&[&heartbeat_beside("tcp: 'a:80'", "kill a")]);
    assert_weak(
        &[&heartbeat_beside("tcp: 'a:80'", "pause a")],
        "fault-not-met",
    );
    assert_weak(
        &[&heartbeat_beside("tcp: 'a:80'", "pause a, process: shop")],
        "fault-not-met",
    );
}

#[test]
fn changed_result_meets_the_fault() {
    let (pass, fail) = (
        "{step: exec c, command: fail-on 2}",
        "{step: exec c, command: fail-on 2, expect_failure: true}",
    );
    assert_met(&[pass, "partition a | b", fail]);
    assert_weak(&["partition a | b", pass, fail], "fault-not-met");
}

#[test]
fn later_request_tests_the_recovery() {
    assert_met(&["{step: kill b, for: 1s}", "{step: exec c, command: curl a}"]);
    assert_weak(
        &["{step: kill b, for: 1s}", "{step: exec c, command: echo b}"],
        "fault-not-observed",
    );
}

#[test]
fn each_kind_of_fault_in_chaos_must_be_met() {
    let chaos = |faults| {
        format!(
            "{{during: {{heartbeat: {{http: 'http://a/', every: 100ms}}}}, \
             steps: [{{chaos: {{faults: [{faults}], members: [b], every: 2s, for: 60s, min_in_service: 0}}}}]}}"
        )
    };
    assert_met(&[&chaos("kill, pause")]);
    assert_weak(&[&chaos("kill, dns")], "fault-not-met");
}

#[test]
fn faults_of_power_in_chaos_do_not_share_their_evidence() {
    let chaos_with_one_check = |faults| {
        format!(
            "concurrent: [{{chaos: {{faults: [{faults}], members: [b], every: 10s, for: 200s, min_in_service: 0}}}}, \
             {{heartbeat: {{http: 'http://a/', every: 100ms, count: 140}}}}]"
        )
    };
    assert_met(&[&chaos_with_one_check("kill")]);
    assert_weak(&[&chaos_with_one_check("kill, stop")], "fault-not-met");
}

#[test]
fn released_codes_accept_the_new_warning() {
    for code in ["fault-not-met", "fault-not-observed", "fault-out-of-reach"] {
        assert_met(&[
            &format!("{{step: kill b, accept_warnings: [{code}]}}"),
            "{step: exec a, command: 'true'}",
        ]);
        assert_met(&[
            "kill b",
            &format!("{{step: exec a, command: 'true', accept_warnings: [{code}]}}"),
        ]);
    }
}

#[test]
fn plan_decides_without_a_measurement() {
    let mut sim = Simulation::default();
    sim.steps(&["partition a | b", "{step: exec a, command: 'true'}"]);
    sim.kitchen("test --gate").succeeds().prints("not measured");
    assert_snapshot!(sim);
}

#[test]
fn quick_command_does_not_own_the_unanswered_requests_beside_it() {
    let chatter = "{step: exec a, command: later 1.05 curl b}";
    assert_weak(
        &[
            chatter,
            "partition a | b",
            "sleep 1s",
            "{step: exec a, command: sleep 0.06}",
        ],
        "fault-not-met",
    );
    assert_met(&["partition a | b", "{step: exec a, command: curl b || true}"]);
}

#[test]
fn request_of_an_earlier_check_is_not_one_of_its_member() {
    let ran = project(&["kill a", "{step: exec b, command: curl c}"]).kitchen("test --gate");
    ran.prints("no check depends on `kill a`");
}

#[test]
fn service_may_use_the_link_between_two_checks() {
    let background = "{step: exec b, command: later 1 curl c}";
    assert_met(&[
        background,
        "partition b | c",
        "sleep 3s",
        "{step: exec a, command: curl b}",
    ]);
}

#[test]
fn fault_that_may_have_changed_no_packet_is_named() {
    let run = |fault| project(&[fault, "{step: exec a, command: curl b}"]).kitchen("test --gate");
    let note = "has changed none with a chance of";
    run("{step: drop b, percent: 1}").succeeds().prints(note);
    run("{step: duplicate a, percent: 1}")
        .succeeds()
        .prints(note);
    run("{step: duplicate a, percent: 99}")
        .succeeds()
        .prints_no(note);
    run("{step: reorder a, percent: 99}")
        .succeeds()
        .prints("not measured: whether packets were close enough");
}
