//! The verdict follows from what the kitchen has measured. Each test runs one project of
//! `tests/data/observe`.
#![cfg(target_os = "linux")]

use std::thread::sleep;
use std::time::Duration;

use banquet_test_kit::repository;

use super::stalls::find_all_processes;
use crate::support::{Project, Ran, needs, send_signal};

const TEST: &str = "test --destroy=always";
const GATE: &str = "test --destroy=always --gate";

fn case(name: &str) -> Project {
    let project = Project::copy_of(&format!("tests/data/observe/{name}"));
    project.copy_from(&repository().join("tests/data/observe/server"));
    project
}

#[track_caller]
fn assert_shows(ran: &Ran, text: &str) {
    assert!(ran.transcript().contains(text), "{}", ran.transcript());
}

#[track_caller]
fn assert_weak_pass(project: &Project, code: &str, gate_exit: i32) {
    let warning = format!("warning[{code}]");
    assert_shows(&project.kitchen(TEST).succeeds(), &warning);
    assert_shows(&project.kitchen(GATE).exits(gate_exit), &warning);
}

#[track_caller]
fn assert_failing(project: &Project, code: &str, exit: i32) {
    assert_shows(
        &project.kitchen(TEST).exits(exit),
        &format!("warning[{code}]"),
    );
}

#[track_caller]
fn assert_stall_is_not_blamed(project: &Project, freezes_members: bool) {
    let running = project.start(GATE).until("Finished step 3.2");
    sleep(Duration::from_millis(500));
    let frozen = if freezes_members {
        find_all_processes(project, running.id())
    } else {
        vec![running.id()]
    };
    send_signal("STOP", &frozen);
    sleep(Duration::from_secs(4));
    send_signal("CONT", &frozen);
    let ran = running.wait();
    assert!(matches!(ran.code, Some(0 | 21)), "{}", ran.transcript());
}

#[needs("ansible", "sandbox")]
#[test]
fn task_that_only_prints_is_no_test() {
    let project = case("ansible-debug-is-the-only-test");
    assert_failing(&project, "member-not-tested", 10);
}

#[needs("ansible", "sandbox")]
#[test]
fn each_verified_member_needs_a_test() {
    let project = case("ansible-member-without-a-test");
    project.kitchen(GATE).exits(10);
    assert_failing(&project.env("MEMBERS", "web1 db1"), "member-not-tested", 10);
}

#[needs("time", "sandbox")]
#[test]
fn dead_canary_is_noticed() {
    let project = case("canary-is-dead-at-the-end");
    assert_shows(
        &project.kitchen(GATE).exits(10),
        "web1 stopped listening on 8080",
    );
}

#[needs("time", "sandbox")]
#[test]
fn chaos_must_try_each_fault() {
    let project = case("chaos-leaves-out-a-listed-fault");
    let ran = project.kitchen(GATE);
    assert!(matches!(ran.code, Some(3 | 10)));
    assert_shows(&ran, "warning[fault-not-tried]");
}

#[needs("compose")]
#[test]
fn allowed_exits_are_reported() {
    let project = case("compose-crashes-go-unreported");
    project.kitchen("init --compose").succeeds();
    let written = project.read("kitchen.yml");
    let (head, _) = written.split_once("\nmultisuites:").unwrap();
    let steps = "\nmultisuites: [{name: m, steps: [wait all, sleep 12s, wait all]}]";
    project.write("kitchen.yml", &format!("{head}{steps}"));
    project.kitchen(TEST).exits(10).prints("[member-down]");
    project
        .file(
            "kitchen.local.yml",
            "suites: [{name: worker, driver: {allow_exit: true}}]",
        )
        .kitchen(GATE)
        .succeeds()
        .prints("worker exited with code 42");
}

#[needs("compose", "curl")]
#[test]
fn partition_is_met_through_another_member() {
    let project = case("compose-partition-seen-through-the-front-door");
    project.kitchen(GATE).succeeds().prints_no("not measured");
}

#[needs("compose", "curl")]
#[test]
fn port_follows_its_service() {
    let project = case("compose-port-leads-to-another-service");
    project.kitchen(TEST).succeeds().prints("answered by shop");
}

#[needs("compose")]
#[test]
fn upgraded_service_must_stay_up() {
    let project = case("compose-upgrade-that-dies-at-once");
    let ran = project.kitchen(GATE);
    assert!(matches!(ran.code, Some(10 | 11)));
    assert_shows(&ran, "cannot start");
}

#[needs("docker")]
#[test]
fn crash_of_a_container_fails_the_test() {
    let project = case("crash-of-a-container-is-infrastructure");
    let ran = project.kitchen(GATE).exits(10);
    assert_shows(&ran, "a exited with code 1");
    assert_shows(&ran, "a | assertion failed");
}

#[needs("curl", "python3", "sandbox")]
#[test]
fn failure_names_the_dead_member() {
    let project = case("failure-does-not-name-the-dead-member");
    for ran in [project.kitchen(TEST).exits(10), project.kitchen("report")] {
        assert_shows(&ran, "store stopped listening on 7000");
        assert_shows(&ran, "web was refused there once");
        assert_shows(&ran, "store | FATAL: reason 42");
    }
}

#[needs("time", "sandbox")]
#[test]
fn prolonged_fault_is_not_blamed_on_the_service() {
    let project = case("fault-lasts-longer-than-its-for");
    assert_stall_is_not_blamed(&project, false);
}

#[needs("time", "sandbox")]
#[test]
fn frozen_machine_is_not_blamed_on_the_service() {
    let project = case("stalled-machine-loses-requests");
    assert_stall_is_not_blamed(&project.file("data/slow", ""), true);
}

#[needs("time", "bash", "sandbox")]
#[test]
fn broken_pipe_before_grep_passes_the_gate() {
    let project = case("grep-q-fails-only-in-a-gate");
    project.kitchen(TEST).succeeds();
    project.kitchen(GATE).succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn every_second_answer_is_no_recovery() {
    let project = case("half-of-the-requests-lost");
    assert_failing(&project, "unsteady-service", 10);
}

#[needs("time", "sandbox")]
#[test]
fn hanging_service_gave_no_answer() {
    let project = case("hanging-service-had-no-time-to-look");
    assert_shows(
        &project.file("data/hangs", "").kitchen(GATE).exits(10),
        "no answer",
    );
}

#[needs("time", "sandbox")]
#[test]
fn mutation_reaches_the_check_behind_a_wait() {
    let project = case("mutate-stops-at-the-first-wait");
    assert_shows(
        &project.kitchen(&format!("{GATE} --mutate")).exits(10),
        "check-never-failed",
    );
}

#[needs("time", "sandbox")]
#[test]
fn ignored_negation_is_refused() {
    let project = case("negated-line-is-ignored");
    assert_failing(&project, "ignored-negation", 3);
}

#[needs("time", "sandbox")]
#[test]
fn writes_must_come_back() {
    let project = case("no-write-after-the-upgrade");
    project.kitchen(GATE).succeeds();
    assert_failing(
        &project.env("UPGRADE", "touch /tmp/read-only"),
        "unsteady-service",
        10,
    );
}

#[needs("time", "sandbox")]
#[test]
fn three_requests_are_too_few() {
    let project = case("outage-between-two-default-requests");
    assert_shows(&project.kitchen(GATE).exits(10), "warning[");
}

#[needs("nftables", "python3", "sandbox")]
#[test]
fn local_verifier_does_not_meet_a_partition() {
    let project = case("plugin-verifier-on-the-workstation");
    assert_weak_pass(&project, "fault-not-met", 10);
}

#[needs("docker")]
#[test]
fn heartbeat_follows_a_container() {
    let project = case("swapped-address-fails-a-healthy-service");
    project.kitchen(GATE).succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn bare_connection_does_not_meet_a_pause() {
    let project = case("tcp-heartbeat-beside-a-pause");
    assert_weak_pass(&project, "fault-not-met", 10);
}

#[needs("time", "sandbox")]
#[test]
fn url_in_a_pattern_is_no_host() {
    let project = case("url-in-a-pattern-fails-the-gate");
    project.kitchen(GATE).succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn word_in_a_command_is_no_evidence() {
    let project = case("word-in-a-command-counts-as-evidence");
    assert_weak_pass(&project, "fault-not-met", 10);
}

#[test]
fn ignored_failure_in_a_test_of_bats_is_refused() {
    let config = "driver: dummy\nverifier: bats\nplatforms: [{name: p}]\nsuites: [{name: a}]\n\
                  multisuites: [{name: m, steps: [verify a, {step: verify a, tests: [more]}]}]\n";
    let test = |line: &str| format!("@test one {{\n  {line}\n  echo\n}}\n");
    Project::new()
        .file("kitchen.yml", config)
        .file("test/integration/a/bats/a.bats", &test("false && true"))
        .file("more/b.bats", &test("! true"))
        .kitchen("plan")
        .exits(3)
        .prints("`&&` of `false && true` in test/integration/a/bats/a.bats")
        .prints("the result of `! true` in more/b.bats");
}
