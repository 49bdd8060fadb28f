//! Each verified member, listed fault and check needs evidence of its own.

use insta::assert_snapshot;

use crate::harness::Simulation;

#[test]
fn each_verified_member_needs_a_test() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "verifier: playbooks",
        &["{step: verify a b, playbook: a.yml}"],
    );
    sim.kitchen("test")
        .exits(10)
        .prints("[member-not-tested]: step 1.2: b-host");
    sim.edit("a.yml", "a.yml, allow_empty: true");
    sim.kitchen("test --gate --quiet").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn case_that_checks_nothing_fails_the_run() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "verifier: playbooks",
        &["{step: verify a, playbook: debug.yml}"],
    );
    sim.kitchen("test").exits(10).prints("[member-not-tested]");
}

#[test]
fn chaos_must_try_each_fault_and_suggests_a_seed() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "chaos: {faults: [kill, pause], every: 2s, for: 10s}",
        "verify a b",
    ]);
    sim.kitchen("plan")
        .prints("never tried: kill")
        .prints("never hit: a");
    let ran = sim.kitchen("test").succeeds();
    let (_, advice) = ran.out.split_once("Write `seed").unwrap();
    sim.edit(
        "10s",
        &format!("10s, seed{}", advice.split('`').next().unwrap()),
    );
    sim.kitchen("test --gate --quiet").succeeds();
    assert_snapshot!(sim);
}

#[test]
fn chaos_that_is_cut_off_has_not_tried_its_later_faults() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{during: {chaos: {faults: [kill, pause], for: 1h}}, steps: [sleep 1s]}",
        "verify a b",
    ]);
    sim.kitchen("test").succeeds().prints("[fault-not-tried]");
    sim.edit("kill, pause", "pause");
    sim.kitchen("test")
        .succeeds()
        .prints_no("[fault-not-tried]");
}

#[test]
fn output_must_not_have_a_forbidden_text() {
    let mut sim = Simulation::default();
    for (expect, code) in [
        ("not_contains: ERROR in migration", 10),
        ("not_contains: 'of {{instance.suite}}'", 10),
        ("not_matches: '^ERR.* a$'", 10),
        ("not_contains: E.R, not_matches: ^of, contains: done", 0),
        ("not_contains: '{{peers.x.address}}'", 3),
    ] {
        let command = "echo ERROR in migration of a; echo done";
        sim.steps(&[&format!(
            "{{step: exec a, command: {command}, expect: {{{expect}}}}}"
        )]);
        sim.kitchen("test --quiet").exits(code);
    }
    assert_snapshot!(sim);
}

#[test]
fn forbidden_text_applies_to_each_turn_and_member() {
    let exec = "step: exec a b, command: 'echo {{instance.suite}}', expect: {not_contains: b}";
    for step in [format!("{{{exec}}}"), format!("rolling: {{{exec}}}")] {
        let mut sim = Simulation::default();
        sim.steps(&[&step])
            .kitchen("test")
            .exits(10)
            .complains("contains \"b\"");
    }
}

#[test]
fn ignored_negation_is_refused() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: '! true; true'}"]);
    sim.kitchen("test").exits(3).complains("[ignored-negation]");
    assert_snapshot!(sim);
}

#[test]
fn negation_is_found_in_every_check_with_a_posix_shell() {
    for (more, step, is_found) in [
        ("", "{step: run, command: CODE}", true),
        ("", "{step: wait a, command: CODE}", true),
        ("", "heartbeat: {exec: CODE, count: 1}", true),
        (
            "",
            "{workload: {command: cat}, check: {command: CODE}}",
            true,
        ),
        ("verifier: shell", "{step: verify a, command: CODE}", true),
        (
            "suites: [{name: a, ready: {command: CODE}}]",
            "reboot a",
            true,
        ),
        (
            "provisioner: shell",
            "{step: converge a, command: CODE}",
            false,
        ),
        (
            "platforms: [{name: windows}]",
            "{step: exec a, command: CODE}",
            false,
        ),
    ] {
        let mut sim = Simulation::default();
        sim.steps_with(more, &["create a", step])
            .edit("CODE", "'! a; b'");
        let plan = sim.kitchen("plan").out;
        assert_eq!(plan.contains("[ignored-negation]"), is_found, "{plan}");
    }
}

#[test]
fn ignored_failure_is_found_in_scripts_and_test_files() {
    let in_script = "the result of `! a` in bin/check.sh";
    let in_test = "`&&` of `[ a ] && [ b ]` in test/integration/a/bash/a_test.sh";
    for (more, step, message) in [
        ("", "{step: run, command: sh bin/check.sh}", Some(in_script)),
        (
            "",
            "{step: run, command: sh all.sh, cwd: bin}",
            Some(in_script),
        ),
        (
            "verifier: shell",
            "{step: verify a, command: sh bin/check.sh}",
            Some(in_script),
        ),
        ("", "{step: exec a, command: sh bin/check.sh}", None),
        ("", "{step: run, command: sh vendor/check.sh}", None),
        ("verifier: busser", "verify a", Some(in_test)),
    ] {
        let mut sim = Simulation::default();
        sim.steps_with(more, &["create a", step])
            .file("bin/all.sh", ". ./check.sh")
            .file("bin/check.sh", "set -e\n! a\nb")
            .file("vendor/check.sh", "set -e\n! a\nb")
            .file("test/integration/a/bash/a_test.sh", "[ a ] && [ b ]\nc");
        let plan = sim.kitchen("plan").out;
        let warning = plan
            .lines()
            .find(|line| line.contains("[ignored-negation]"));
        assert_eq!(warning.is_some(), message.is_some(), "{step}: {plan}");
        assert!(plan.contains(message.unwrap_or_default()), "{step}: {plan}");
    }
}

#[test]
fn only_a_url_that_is_asked_can_have_a_wrong_host() {
    let mut sim = Simulation::default();
    sim.steps(&["{step: exec a, command: 'test x = s3://backups/', expect_failure: true}"]);
    sim.kitchen("test --gate").succeeds();
    sim.edit("test x = s3", "curl http");
    sim.kitchen("test --gate")
        .exits(10)
        .prints("`backups` is not a member");
}

const WAIT: &str = "{step: wait a, command: curl b}";

#[test]
fn mutate_reports_only_the_check_behind_a_wait_that_cannot_fail() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "create a b",
        WAIT,
        "{step: exec a, command: curl b}",
        "{step: exec a, command: 'true'}",
    ]);
    let ran = sim.kitchen("test --mutate --quiet");
    ran.prints("[check-never-failed]: step 4")
        .prints_no("]: step 3");
    assert_snapshot!(sim);
}

#[test]
fn mutate_gives_each_sound_check_its_turn() {
    for step in [
        "steps: [CHECK, CHECK]",
        "{steps: [CHECK, CHECK], retries: 2}",
        "{steps: [CHECK, CHECK], until: failure, timeout: 1s}",
        "steps: [kill b, start b, CHECK]",
        "steps: [converge b, CHECK]",
        "rolling: {over: '*', steps: [CHECK], on_failure: back, back: [verify a]}",
        "{during: {heartbeat: {from: a, tcp: 'b:80', max_outage: 9s}}, steps: [reboot b, CHECK]}",
        "{during: {heartbeat: {from: a, tcp: 'b:80', max_outage: 9s}}, steps: [reboot b]}",
        "{step: exec a, command: curl b || sleep 100000}",
        "{step: exec a, command: 'false', expect_failure: true}",
        "{step: exec a, command: 'true', mutate: false}",
        "{step: exec a, command: 'true', accept_warnings: [check-never-failed]}",
    ] {
        let step = step.replace("CHECK", "{step: exec a, command: curl b}");
        let mut sim = Simulation::default();
        sim.steps(&["converge a b", WAIT, &step]);
        sim.kitchen("test --mutate")
            .succeeds()
            .prints_no("[check-never-failed]");
    }
}

#[test]
fn command_on_a_member_that_is_off_has_not_shown_that_it_can_fail() {
    for word in ["exec", "wait"] {
        let mut sim = Simulation::default();
        sim.steps(&[&format!("{{step: {word} a, command: 'true'}}")]);
        sim.kitchen("test --mutate")
            .prints("could not run with any change");
    }
}

#[test]
fn fault_that_misses_a_later_service_fails_the_run() {
    let mut sim = Simulation::default();
    sim.steps(&[
        "{step: exec a, command: echo 6 service fault web >> /clocks}",
        "{step: clock a, by: 1h}",
        "{step: exec a, command: echo 7 service go db >> /clocks}",
        "heal",
    ]);
    sim.kitchen("test")
        .exits(10)
        .prints("[fault-ineffective]: step 2");
    sim.edit("by: 1h", "by: 1h, accept_warnings: [fault-ineffective]");
    sim.kitchen("test --gate --quiet").succeeds();
    assert_snapshot!(sim);
}
