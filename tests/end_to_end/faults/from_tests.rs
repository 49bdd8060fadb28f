//! `kitchen step` inside a verifier or a `run` step, where the running kitchen executes it.
#![cfg(unix)]

use serde_json::Value;

use super::single_step::{SANDBOXES, in_force};
use crate::support::{Project, needs};

const HEALED: &str = "  - {step: exec a, command: /srv/reach b, name: healed}\n";

const PYTEST: &str = r#"import os, subprocess

def step(text):
    command = [os.environ["KITCHEN_PROGRAM"], "step", os.environ["KITCHEN_CLUSTER"], text]
    return subprocess.run(command, cwd="/", capture_output=True, text=True)

def test_own_member_restarts():
    assert step("kill a").returncode == 0
    assert step("{step: exec c, command: /srv/reach a}").returncode == 10
    assert step("start a").returncode == 0
    assert step("{step: exec a, command: hostname}").stdout == "a-host\n"

def test_partition():
    assert step("{step: exec a, command: /srv/reach b}").returncode == 0
    assert "In force: `partition a | b`" in step("partition a | b").stderr
    assert step("{step: exec a, command: /srv/reach b}").returncode == 10
    assert step("{step: exec a, command: /srv/reach c}").returncode == 0
"#;

const BATS: &str = r#"
@test "heal ends a partition" {
  kitchen step "$KITCHEN_CLUSTER" 'partition a | c'
  run kitchen step "$KITCHEN_CLUSTER" '{step: exec a, command: /srv/reach c}'
  [ "$status" -eq 10 ]
  kitchen heal "$KITCHEN_CLUSTER"
  kitchen exec a-host -c '/srv/reach c'
}

@test "a partition holds" {
  cd /
  kitchen step trio 'partition a | b'
  kitchen step trio '{step: exec a, command: /srv/reach b, expect: {exit_code: 1}}'
}
"#;

fn sandboxes(verifier: &str) -> Project {
    let text = format!("verifier: {verifier}\n{SANDBOXES}  - verify a\n{HEALED}");
    Project::new().file("kitchen.yml", &text)
}

/// Dummies whose second step has `options`, and runs `script`, in which `step` calls the kitchen.
fn dummies(options: &str, script: &str) -> Project {
    let text = format!(
        "driver: dummy
transport: dummy
provisioner: dummy
verifier: {{name: shell, command: sh test.sh}}
faults:
  jam: {{set: touch jammed, undo: rm -f jammed, local: true}}
  slow: {{set: 'touch jammed; sleep 600', undo: rm -f jammed, local: true}}
  broken: {{set: 'false', undo: 'true', local: true}}
platforms: [{{name: host}}]
suites: [{{name: a}}, {{name: b}}]
multisuites:
- name: pair
  accept_warnings: [verifier-not-run]
  steps:
  - converge a b
  - {{{options}}}
  - {{step: run, command: test ! -e jammed, name: undone}}
"
    );
    let head = "set -e\nstep() { kitchen step \"$KITCHEN_CLUSTER\" \"$@\"; }\n";
    Project::new()
        .file("kitchen.yml", &text)
        .file("test.sh", &format!("{head}{script}\n"))
}

const RUN: &str = "step: run, command: sh test.sh";

fn last_subject(project: &Project) -> Value {
    let json = project.kitchen("report -f json").out;
    serde_json::from_str::<Value>(&json).unwrap()["subjects"][0].take()
}

#[needs("testinfra", "sandbox")]
#[test]
fn pytest_sets_faults_that_end_with_the_verify() {
    let project = sandboxes("{name: shell, command: pytest --junitxml=out.xml, junit: out.xml}")
        .file("test_failover.py", PYTEST);
    project
        .kitchen("test --gate --junit junit.xml --html report.html")
        .succeeds()
        .prints_in_order(&[
            "Step 3.6: partition a | b",
            "Healed: partition a | b",
            "Step 4 of 4: healed",
        ]);
    let subject = last_subject(&project);
    let parts = subject["parts"].as_array().unwrap();
    let part = parts.iter().find(|it| it["title"] == "partition a | b");
    assert_eq!(part.unwrap()["step"], serde_json::json!([3, 6]));
    assert_eq!(subject["faults"].as_array().unwrap().len(), 2);
    let junit = project.read("junit.xml");
    assert!(junit.contains("test_partition") && !junit.contains("<failure"));
    assert!(project.read("report.html").contains("partition a | b"));
}

#[needs("bats", "sandbox")]
#[test]
fn bats_sets_faults_that_end_with_the_verify() {
    sandboxes("{name: shell, command: bats --tap failover.bats, tap: true}")
        .file("failover.bats", BATS)
        .kitchen("test --gate")
        .succeeds()
        .prints_in_order(&[
            "ok 2 a partition holds",
            "Healed: partition a | b",
            "Step 4 of 4: healed",
        ]);
}

#[needs("time")]
#[test]
fn faults_end_with_a_step_that_fails_times_out_or_is_cut_off() {
    let waiting = "{step: run, command: 'until test -e jammed; do sleep 0.1; done', timeout: 60s}";
    for (options, script) in [
        (format!("{RUN}, allow_failure: true"), "step jam a; false"),
        (
            "step: verify a, timeout: 5s, allow_failure: true".into(),
            "step jam a; sleep 600",
        ),
        (
            format!("during: {{{RUN}}}, steps: [{waiting}]"),
            "step slow a",
        ),
    ] {
        let project = dummies(&options, script);
        let ran = project.kitchen("test").succeeds();
        ran.prints_in_order(&["Healed: ", "Step 3 of 3: undone"]);
    }
}

#[test]
fn faults_end_with_an_interrupted_run() {
    let project = dummies(RUN, "step jam a; sleep 600");
    let running = project.start("test --destroy=never");
    running
        .until("In force: jam a")
        .signal("INT")
        .wait()
        .exits(130);
    assert!(!project.has("jammed") && in_force(&project).is_empty());
}

#[test]
fn a_client_that_is_killed_cancels_its_step() {
    let script = "kitchen step pair '{step: jam a, for: 1h}' &
until test -e jammed; do sleep 0.1; done
kill $!
while test -e jammed; do sleep 0.1; done";
    let project = dummies(&format!("{RUN}, timeout: 60s"), script);
    project.kitchen("test").succeeds().prints("Healed: jam a");
}

#[test]
fn heal_ends_only_the_faults_of_the_caller() {
    let options = format!("during: jam a, steps: [{{{RUN}}}]");
    let project = dummies(&options, "step kill b; step heal; test -e jammed");
    let ran = project.kitchen("test").succeeds();
    ran.prints_in_order(&[
        "Healed: kill b",
        "Finished step 2.2.2: heal",
        "Healed: jam a",
    ]);
}

#[test]
fn verifies_that_run_together_can_restart_each_other() {
    let script = "touch $KITCHEN_SUITE
until test -e a -a -e b; do sleep 0.1; done
step reboot $(echo $KITCHEN_SUITE | tr ab ba)";
    let project = dummies("step: verify a b, timeout: 60s", script);
    let ran = project.kitchen("test --gate").succeeds();
    ran.prints("Step 2.1.1: reboot b")
        .prints("Step 2.2.1: reboot a");
}

#[test]
fn a_single_member_can_be_verified_with_faults() {
    let project = dummies("step: verify a", "step jam b; test -e jammed");
    project.kitchen("converge").succeeds();
    let ran = project.kitchen("verify a-host").succeeds();
    ran.prints("Healed: jam b").prints_no("fault-not-observed");
    assert!(!project.has("jammed"));
}

#[test]
fn machines_that_a_verify_has_changed_are_not_reused() {
    let converges_again = |script| {
        let project = dummies("step: verify a", script);
        // A `run` step would prevent the reuse by itself.
        let text = project.read("kitchen.yml");
        project.write("kitchen.yml", text.split("  - {step: run").next().unwrap());
        let test = || project.kitchen("test --reuse --destroy=never");
        test().succeeds();
        test().succeeds().out.contains("Converging <a-host>")
    };
    assert!(!converges_again("step sleep 1ms"));
    assert!(converges_again("step converge b"));
}

#[needs("nftables", "sandbox", "user-sandbox")]
#[test]
fn a_sandbox_of_an_ordinary_user_can_request_steps() {
    let command = r#"kitchen step trio "partition a | b""#;
    sandboxes(&format!("{{name: shell, command: '{command}'}}"))
        .as_ordinary_user()
        .kitchen("test")
        .succeeds()
        .prints("Healed: partition a | b");
}

#[test]
fn a_fault_that_cannot_be_set_fails_a_test_that_ignores_it() {
    let project = dummies(RUN, "step broken a || echo inner code $?");
    let ran = project.kitchen("test").exits(20);
    ran.prints("inner code 20")
        .prints("`kitchen step`: broken a");
}

#[test]
fn a_network_fault_needs_a_check_from_a_member() {
    let project = dummies(RUN, "step 'partition a | b'");
    let ran = project.kitchen("test --gate").exits(10);
    ran.prints("fault-out-of-reach");
    let accepted = format!("{RUN}, accept_warnings: [fault-out-of-reach]");
    let project = dummies(&accepted, "step 'partition a | b'");
    project.kitchen("test --gate").succeeds();
}

#[test]
fn invalid_requests_are_refused_and_change_nothing() {
    let script = r#"refused() { "$@" 2>&1 || echo "code $?"; }
refused step 'partiton a | b'
refused step 'kill nobody'
refused step 'converge a'
refused step 'snapshot now'
refused step "$(printf '%70000s' kill)"
refused kitchen step other 'kill a'"#;
    let project = dummies("step: verify a", script);
    let ran = project.kitchen("test").succeeds();
    assert_eq!(ran.out.matches("code 2\n").count(), 6, "{}", ran.out);
    ran.prints_no("Step 2.1").prints_in_order(&[
        "`partition`",
        "nobody",
        "another action is running on that member",
        "it stops all members",
        "longer than 64 KiB",
        "this test runs on pair-host",
    ]);
}

#[test]
fn the_socket_is_private_and_ends_with_its_step() {
    let script = r#"ls -ld "${KITCHEN_STEP_SOCKET%/*}"; printf %s "$KITCHEN_STEP_SOCKET" > socket"#;
    let project = dummies(RUN, script);
    project.kitchen("test").succeeds().prints("drwx------");
    let socket = project.read("socket");
    assert!(!std::path::Path::new(&socket).exists(), "{socket}");
    project
        .env("KITCHEN_STEP_SOCKET", &socket)
        .kitchen("step pair 'kill a'")
        .exits(20)
        .complains("may have ended");
}

#[test]
fn secrets_in_a_requested_step_are_masked() {
    let script = "step '{step: run, command: printenv DB_PASSWORD, environment: {DB_PASSWORD: correct-horse-42}}' > reply";
    let project = dummies(RUN, script);
    let ran = project.kitchen("test").succeeds();
    ran.prints("Step 2.1").prints_no("correct-horse-42");
    let reply = project.read("reply");
    assert!(!reply.is_empty() && !reply.contains("correct-horse-42"));
}

/// A sandbox whose verifier runs `script`. Its `post_create` hook hangs once if the file `hang` exists.
fn recreated_sandbox(script: &str) -> Project {
    let config = "
driver: sandbox
provisioner: {name: shell, command: touch /srv/installed}
verifier: {name: shell, command: sh -e test.sh}
lifecycle:
  post_create: [{local: 'if test -e hang; then rm hang; sleep 600; fi'}]
platforms: [{name: host}]
suites: [{name: web, start: 'setsid -f sleep 600 >/dev/null 2>&1'}]
multisuites:
- name: app
  steps:
  - converge web
  - {step: verify web, timeout: 2m}
  - {step: exec web, command: test -e /srv/installed}
";
    Project::new()
        .file("kitchen.yml", config)
        .file("test.sh", script)
}

#[needs("sandbox")]
#[test]
fn abandoned_recreate_is_finished_before_the_next_step() {
    let script = "touch hang
        kitchen step app 'recreate web' &
        while test -e hang; do sleep 0.1; done
        kill $!";
    recreated_sandbox(script).kitchen("test").succeeds();
}

#[needs("sandbox")]
#[test]
fn repeated_verify_that_recreates_its_member_is_the_last_action() {
    let project = recreated_sandbox("kitchen step app 'recreate web'");
    project.kitchen("converge").succeeds();
    for _ in 0..2 {
        project.kitchen("verify").succeeds();
        let state = project.read(".kitchen/web-host.yml");
        assert!(state.contains("last_action: verify"), "{state}");
    }
}
