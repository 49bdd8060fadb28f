//! A pass needs evidence (docs/reference/verdict.md). Each test runs one project of `tests/data/verdict`.

use std::process::Command;

use crate::support::{Project, needs};

const TEST: &str = "test --destroy=always";
const GATE: &str = "test --destroy=always --gate";

fn case(name: &str) -> Project {
    Project::copy_of(&format!("tests/data/verdict/{name}"))
}

#[track_caller]
fn assert_weak_pass(project: &Project, code: &str, gate_exit: i32) {
    let warning = format!("warning[{code}]");
    let ran = project.kitchen(TEST).succeeds();
    ran.prints(&warning).prints("1 warning");
    let transcript = project.kitchen(GATE).exits(gate_exit).transcript();
    assert!(transcript.contains(&warning), "{transcript}");
}

#[track_caller]
fn assert_failing(project: &Project, code: &str, exit: i32) {
    let transcript = project.kitchen(TEST).exits(exit).transcript();
    assert!(
        transcript.contains(&format!("warning[{code}]")),
        "{transcript}"
    );
}

#[needs("sandbox")]
#[test]
fn destroy_ignores_a_broken_step() {
    let project = case("destroy-with-a-broken-step").env("R", "1");
    project.kitchen("test --destroy=never").succeeds();
    let project = project.env("R", "many");
    project.kitchen("validate").exits(3);
    project.kitchen("gc").succeeds();
    assert!(project.has(".kitchen/a-host.yml"));
    project.kitchen("destroy").succeeds();
    assert!(!project.has(".kitchen/a-host.yml"));
    project.env("R", "1").kitchen("list").prints("Not Created");
}

#[needs("sandbox")]
#[test]
fn environment_keeps_its_spelling() {
    let project = case("environment-keeps-its-spelling");
    let ran = project.kitchen(GATE).succeeds();
    ran.prints("1.10 0755 NO 12:30");
}

#[needs("sandbox")]
#[test]
fn expected_failure_of_rolling_must_reach_every_member() {
    let project = case("expected-failure-of-rolling");
    assert_failing(&project, "checks-not-reached", 10);
}

#[needs("time", "sandbox")]
#[test]
fn expected_failure_must_have_the_stated_reason() {
    let project = case("expected-failure-with-a-reason");
    assert_failing(&project, "ignored-expect", 3);
    let original = project.read("kitchen.yml");
    for (reason, code) in [
        ("{contains: permission denied}", 10),
        ("{contains: connection refused, exit_code: 8}", 10),
        ("{matches: '^refused'}", 10),
        ("{contains: connection refused, exit_code: 7}", 0),
        ("{matches: 'conn.* refused'}", 0),
    ] {
        let text = original.replace("true, expect: {contains: permission denied}", reason);
        project.write("kitchen.yml", &text);
        let ran = project.kitchen(GATE).exits(code);
        if code == 0 {
            ran.prints("failed as expected").prints_no("FAILED");
        }
    }
}

#[needs("python3", "curl", "sandbox")]
#[test]
fn wait_that_passes_after_the_fault_fails() {
    let project = case("fault-ends-before-the-check");
    assert_failing(&project, "passed-after-fault", 10);
}

#[needs("python3", "curl", "sandbox")]
#[test]
fn fault_in_during_ends_with_its_block() {
    let project = case("fault-outlives-its-block");
    let ran = project.kitchen(TEST).exits(10);
    ran.complains("a firewall keeps b out");
}

#[needs("sandbox")]
#[test]
fn commands_stop_at_their_first_error() {
    let project = case("first-line-and-pipe-fail");
    project.kitchen(TEST).exits(10).complains("in step 1 of");
}

#[needs("python3", "sandbox")]
#[test]
fn late_answers_are_an_outage() {
    let project = case("freeze-is-an-outage");
    let ran = project.kitchen(TEST).exits(10);
    ran.complains("an outage may last 300ms");
}

#[needs("sandbox")]
#[test]
fn from_on_new_machines_is_weak() {
    let project = case("from-on-new-machines");
    let ran = project.kitchen("test --destroy=always --from 2").succeeds();
    ran.prints("warning[not-converged]");
}

#[cfg(target_os = "linux")]
#[test]
fn plan_does_not_promise_that_heal_resumes_a_member() {
    let ran = case("heal-leaves-a-pause").kitchen("plan").succeeds();
    ran.prints("pause").prints_no("until it is healed");
}

#[needs("python3", "sandbox")]
#[test]
fn timeout_ends_a_heartbeat_normally() {
    let project = case("heartbeat-ends-at-its-timeout");
    project.kitchen(GATE).succeeds().prints(" 0 lost");
}

#[needs("python3", "sandbox")]
#[test]
fn heartbeat_from_the_workstation_misses_network_faults() {
    let project = case("heartbeat-outside-the-fault");
    assert_weak_pass(&project, "fault-out-of-reach", 10);
}

#[needs("sandbox")]
#[test]
fn idempotent_fails_if_any_attempt_changed_something() {
    let project = case("idempotent-with-retries");
    project.kitchen(TEST).exits(11).complains("/etc/v");
}

#[needs("docker")]
#[test]
fn last_output_is_that_of_the_failed_step() {
    let project = case("last-output-of-the-failed-step");
    let transcript = project.kitchen(TEST).exits(11).transcript();
    let (_, last_output) = transcript.split_once("Last output").unwrap();
    let mut lines = last_output.lines().take(3);
    assert!(
        lines.any(|line| line.contains("THE-REAL-ERROR")),
        "{transcript}"
    );
}

#[needs("python3", "sandbox")]
#[test]
fn service_that_never_returns_fails_a_heartbeat_with_a_count() {
    let project = case("last-request-in-an-endless-outage");
    project
        .kitchen(TEST)
        .exits(10)
        .complains("Heartbeat failed");
}

#[needs("time", "sandbox")]
#[test]
fn log_line_from_before_the_reboot_fails() {
    let project = case("log-line-from-before-the-reboot");
    let text = project.read("kitchen.yml").replace("1s}", "4s}");
    assert_failing(&project.file("kitchen.yml", &text), "stale-log-line", 10);
}

#[test]
fn test_without_a_driver_is_weak() {
    assert_weak_pass(&case("no-driver"), "no-driver", 3);
}

#[needs("sandbox")]
#[test]
fn history_needs_a_read_after_the_last_converge() {
    let project = case("no-read-after-the-upgrade");
    project.kitchen(TEST).exits(10).complains("converge a");
}

#[needs("sandbox")]
#[test]
fn service_that_does_not_recover_is_a_failed_test() {
    let project = case("no-recovery-is-a-failed-test");
    project.kitchen(TEST).exits(10).complains("`ready` of a");
}

#[needs("python3", "sandbox")]
#[test]
fn port_on_loopback_only_is_weak() {
    let project = case("port-open-on-loopback-only");
    assert_weak_pass(&project, "loopback-only", 10);
}

#[needs("docker", "sandbox")]
#[test]
fn reuse_does_not_follow_links_out_of_rootfs() {
    let project = case("reuse-follows-links-out-of-rootfs");
    let unpack = "mkdir root outside; id=$(docker create banquet/busybox:1 true); \
                  docker export $id | tar -x -C root; docker rm $id; \
                  rm root/etc/mtab; ln -s \"$PWD/outside\" root/lnk";
    let mut shell = Command::new("sh");
    let status = shell.args(["-ec", unpack]).current_dir(project.path());
    assert!(status.status().unwrap().success());
    project.write("outside/f", "1");
    project.kitchen("test --reuse").succeeds();
    project.write("outside/f", "2");
    let ran = project.kitchen("test --reuse").succeeds();
    ran.prints("reused").prints_no("root/lnk");
}

#[needs("python3", "curl", "sandbox")]
#[test]
fn reuse_confirms_a_failed_step_on_new_machines() {
    let project = case("reuse-hides-a-missing-restart");
    for _ in 0..2 {
        let ran = project.kitchen("test --destroy=always --reuse").exits(10);
        ran.complains("in step 4 of");
    }
}

#[test]
fn set_value_that_was_read_must_not_vanish() {
    let ran = case("set-value-vanishes").kitchen(TEST).exits(10);
    ran.complains("lost");
}

#[needs("sandbox")]
#[test]
fn snapshot_of_another_run_is_weak() {
    let project = case("snapshot-of-an-earlier-run");
    let project = project.env("V", "good").env("NAME", "clean");
    project.kitchen(GATE).succeeds();
    let project = project.env("V", "bad").env("NAME", "installed");
    assert_weak_pass(&project, "stale-snapshot", 3);
}

#[needs("sandbox")]
#[test]
fn script_of_a_step_replaces_an_inherited_command() {
    let project = case("step-script-beats-inherited-command");
    project.kitchen(TEST).exits(11).prints("UPGRADE");
}

#[cfg(target_os = "linux")]
#[test]
fn tests_that_never_run_are_weak() {
    let ran = case("tests-that-never-run").kitchen(GATE).exits(3);
    ran.complains("warning[tests-not-run]")
        .complains("warning[verifier-not-run]");
}

#[needs("python3", "curl", "sandbox")]
#[test]
fn verify_runs_the_waits_and_leaves_out_checks_of_faults() {
    let project = case("verify-without-the-fault");
    project.kitchen("converge").succeeds();
    project.kitchen("verify").succeeds().prints("wait server");
}

#[needs("python3", "curl", "root", "sandbox")]
#[test]
fn wait_reaches_a_peer_through_the_cluster_network() {
    let project = case("wait-url-of-a-peer");
    // An empty network namespace has no default route by which a request could leave.
    let output = Command::new("unshare")
        .args(["-n", env!("CARGO_BIN_EXE_kitchen")])
        .args(GATE.split(' '))
        .current_dir(project.path())
        .env("HOME", project.path().join("home"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn dropped_bang_and_unknown_tag_are_errors() {
    let ran = case("yaml-drops-a-bang").kitchen(TEST).exits(3);
    ran.complains("!sudo").complains("grep root");
}
