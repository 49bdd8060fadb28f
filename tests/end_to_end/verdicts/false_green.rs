//! Ways in which a run once passed although it had not tested what its file says.

use crate::support::{Project, needs};
use crate::verdicts::verdict::{dummies, workstation};

fn step(text: &str) -> Project {
    workstation("verifier: dummy", &format!("  - {text}\n"))
}

#[test]
fn code_with_a_mistake_is_not_the_failure_that_was_expected() {
    for (text, code) in [
        ("step: run, command: 'if true'", 10),
        ("step: exec a, command: 'nonesuch-tool | grep x'", 10),
        (
            "step: verify a, verifier: {name: shell, command: 'if true'}",
            10,
        ),
        (
            "step: verify a, verifier: {name: shell, tap: true, command: 'echo 1..2; echo ok'}",
            10,
        ),
        (
            "step: verify a, verifier: {name: shell, junit: no.xml, command: 'false'}",
            10,
        ),
        (
            "step: converge a, provisioner: {name: shell, command: 'if true'}",
            11,
        ),
        ("steps: [{step: exec a, command: 'if true'}]", 10),
    ] {
        let ran = step(&format!("{{{text}, expect_failure: true}}")).kitchen("test");
        ran.exits(code).complains("this is another failure");
    }
}

#[test]
fn without_a_driver_no_test_passes_on_the_machine() {
    let file = "verifier: {name: shell, remote_exec: true, command: 'false'}\n\
                platforms: [{name: host}]\nsuites: [{name: a}]\n";
    let ran = Project::new().file("kitchen.yml", file).kitchen("test");
    ran.exits(3).complains("no `driver` is set");
}

#[test]
fn without_a_driver_a_check_is_refused_and_a_converge_warns() {
    let test = |step: &str| {
        let file = format!(
            "platforms: [{{name: host}}]\nsuites: [{{name: a}}, {{name: b, driver: dummy}}]\n\
             multisuites: [{{name: m, steps: [create b, create a, {{{step}}}]}}]\n"
        );
        Project::new().file("kitchen.yml", &file).kitchen("test")
    };
    for step in [
        "step: exec a, command: 'false'",
        "step: wait a, file: /never",
        "step: converge a, idempotent: true",
        "heartbeat: {exec: 'false', from: a, count: 1}",
    ] {
        test(step).exits(3).complains("no `driver` is set");
    }
    test("step: converge a").prints("no `driver` is set for a-host: converges");
}

#[test]
fn a_number_is_expected_as_it_is_written() {
    for (printed, expected, code) in [("1.1", "1.10", 10), ("8", "010", 10), ("1.10", "1.10", 0)] {
        let expect = format!("expect: {{contains: {expected}}}");
        let project = step(&format!(
            "{{step: exec a, command: echo {printed}, {expect}}}"
        ));
        project.kitchen("test").exits(code);
    }
    let project = step("{step: exec a, command: 'test $V = 1.10', environment: {V: 1.10}}");
    project.kitchen("test").succeeds();
}

#[test]
fn an_expected_failure_hides_no_other_one_beside_it() {
    let both = "[{step: exec a, command: 'false'}, {step: run, command: nonesuch-tool}]";
    let project = step(&format!("{{concurrent: {both}, expect_failure: true}}"));
    project.kitchen("test").exits(10).complains("exit code 127");
}

/// A verify that must fail accepts the test `fails`, and none of `broken`.
fn only_a_working_test_fails_as_expected(verifier: &str, file: &str, fails: &str, broken: &[&str]) {
    let verifier = format!("verifier: {{name: {verifier}, sudo: false}}");
    let project = workstation(&verifier, "  - {step: verify a, expect_failure: true}\n");
    let path = format!("test/integration/a/{file}");
    for text in broken {
        project.write(&path, text);
        project
            .kitchen("test")
            .exits(10)
            .complains("this is another failure");
    }
    project.write(&path, fails);
    project.kitchen("test").succeeds();
}

#[test]
fn a_broken_test_of_bats_is_not_the_failure_that_was_expected() {
    if needs("bats") {
        let broken = [
            "load helpr\n@test a { true; }\n",
            "@test a { nonesuch-tool; }\n",
        ];
        only_a_working_test_fails_as_expected(
            "bats",
            "bats/a.bats",
            "@test a { false; }\n",
            &broken,
        );
    }
}

#[test]
fn a_broken_test_of_testinfra_is_not_the_failure_that_was_expected() {
    if needs("testinfra") {
        let broken = [
            "import nonesuch\n",
            "def test_a(host): assert host.fiel('/')\n",
        ];
        let fails = "def test_a(host): assert host.file('/nonesuch').exists\n";
        only_a_working_test_fails_as_expected("testinfra", "testinfra/test_a.py", fails, &broken);
    }
}

#[test]
fn a_broken_test_of_serverspec_is_not_the_failure_that_was_expected() {
    if needs("serverspec") {
        let broken = [
            "require 'nonesuch'\n",
            "describe(1) { it { shuold eq 1 } }\n",
            "describe(1) { it { exit 0 } }\n",
        ];
        let fails = "describe(1) { it { should eq 2 } }\n";
        only_a_working_test_fails_as_expected("serverspec", "serverspec/a_spec.rb", fails, &broken);
    }
}

#[test]
fn a_fault_that_cannot_be_set_is_not_the_failure_that_a_block_expects() {
    let project = dummies("  - {expect_failure: true, steps: [resume a, verify b]}\n");
    project.kitchen("test").exits(10).complains("is not paused");
}

#[test]
fn tests_in_a_block_beside_steps_run_to_their_end() {
    let verify = "{step: verify a, verifier: {name: shell, command: 'false'}}";
    let heartbeat = "{heartbeat: {exec: 'false', every: 10ms}}";
    for test in [verify, heartbeat] {
        for shape in ["steps", "concurrent"] {
            let text =
                format!("{{during: [{{{shape}: [sleep 50ms, {test}]}}], steps: [converge b]}}");
            step(&text).kitchen("test").exits(10);
        }
    }
}

#[test]
fn steps_do_not_pass_without_the_fault_beside_them() {
    let late = dummies("  - {during: [{steps: [sleep 1h, kill a]}], steps: [verify b]}\n");
    late.kitchen("test").exits(10).complains("set a fault");
    let chaos =
        "{chaos: {faults: [pause], members: [a], min_in_service: 0, every: 200ms, for: 1m}}";
    let project = dummies(&format!("  - {{during: [{chaos}], steps: [verify b]}}\n"));
    project
        .kitchen("test")
        .succeeds()
        .prints_in_order(&["pause a", "Verifying <b-host>"]);
    let never = dummies(&format!("  - {}\n", chaos.replace("200ms", "1m")));
    never
        .kitchen("test")
        .exits(3)
        .complains("ends before its first fault");
}

#[test]
fn a_heartbeat_that_ends_before_the_steps_warns() {
    let warning = "the heartbeat has ended before the steps";
    let beside = |count: &str, command: &str| {
        step(&format!(
            "{{during: {{heartbeat: {{exec: 'true', every: 100ms, timeout: 1m{count}}}}}, \
             steps: [{{step: wait a, command: '{command}', timeout: 60s}}]}}"
        ))
    };
    let has_ended = "grep -q \"Finished step 1.1\" .kitchen/logs/kitchen.log";
    beside(", count: 1", has_ended)
        .kitchen("test")
        .succeeds()
        .prints(warning);
    beside("", "true")
        .kitchen("test")
        .succeeds()
        .prints_no(warning);
}

#[test]
fn a_partition_outlasts_restarts_of_both_sides() {
    if !needs("docker") {
        return;
    }
    let ping = "step: exec a, command: ping -c1 -W1 b";
    let text = format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', pull: never}}\n\
         platforms: [{{name: host}}]\nsuites: [{{name: a}}, {{name: b}}]\n\
         multisuites:\n- name: pair\n  steps: [partition a | b, reboot a, reboot b, {{{ping}, expect: 1}}, \
         kill a b, start a b, {{{ping}, expect: 1}}, heal, {{{ping}, retries: 5}}]\n"
    );
    Project::new()
        .file("kitchen.yml", &text)
        .kitchen("test")
        .succeeds();
}

#[test]
fn a_step_that_failed_under_a_fault_is_resumed_under_it() {
    let project = dummies("  - converge a\n  - kill b\n  - {step: exec b, command: 'true'}\n");
    project.kitchen("test").exits(10);
    project
        .kitchen("test --resume")
        .exits(10)
        .prints_no("Converging")
        .complains("is off since `kill b`");
}
