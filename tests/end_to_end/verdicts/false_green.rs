//! Ways in which a run once passed although it had not tested what its file says.

use crate::support::{Project, needs};
use crate::verdicts::verdict::workstation;

fn step(text: &str) -> Project {
    workstation("verifier: dummy", &format!("  - {text}\n"))
}

#[needs("time")]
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

#[needs("bats")]
#[test]
fn a_broken_test_of_bats_is_not_the_failure_that_was_expected() {
    let broken = [
        "load helpr\n@test a { true; }\n",
        "@test a { nonesuch-tool; }\n",
    ];
    only_a_working_test_fails_as_expected("bats", "bats/a.bats", "@test a { false; }\n", &broken);
}

#[needs("testinfra")]
#[test]
fn a_broken_test_of_testinfra_is_not_the_failure_that_was_expected() {
    let broken = [
        "import nonesuch\n",
        "def test_a(host): assert host.fiel('/')\n",
    ];
    let fails = "def test_a(host): assert host.file('/nonesuch').exists\n";
    only_a_working_test_fails_as_expected("testinfra", "testinfra/test_a.py", fails, &broken);
}

#[needs("serverspec")]
#[test]
fn a_broken_test_of_serverspec_is_not_the_failure_that_was_expected() {
    let broken = [
        "require 'nonesuch'\n",
        "describe(1) { it { shuold eq 1 } }\n",
        "describe(1) { it { exit 0 } }\n",
    ];
    let fails = "describe(1) { it { should eq 2 } }\n";
    only_a_working_test_fails_as_expected("serverspec", "serverspec/a_spec.rb", fails, &broken);
}

#[needs("docker")]
#[test]
fn a_partition_outlasts_restarts_of_both_sides() {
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
