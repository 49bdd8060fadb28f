//! Which steps count as tests, and how the reports name them.

use insta::assert_snapshot;
use kitchen::report::Format;

use crate::harness::Simulation;

#[test]
fn run_without_a_test_says_why_in_every_report() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a", "sleep 1s"]);
    sim.kitchen("test").succeeds().prints_no("Slowest: no test");
    for format in [Format::Junit, Format::Tap] {
        sim.assert_reports(format, "nothing that was run verifies");
    }
    assert_snapshot!(sim);
}

#[test]
fn verify_without_a_verify_step_tests_nothing() {
    let mut sim = Simulation::default();
    sim.steps(&["converge a"])
        .kitchen("create --quiet")
        .succeeds();
    sim.kitchen("verify")
        .succeeds()
        .prints("nothing is tested")
        .prints("1 test: 0 passed, 0 failed, 1 skipped");
    assert_snapshot!(sim);
}

#[test]
fn shell_verifier_without_a_command_tests_nothing() {
    let mut sim = Simulation::default();
    let message = "no test was run";
    for verifier in [
        "verifier: shell",
        "verifier: {name: shell, comand: 'false'}",
        "verifier: {name: shell, command: '# later'}",
    ] {
        sim.steps_with(verifier, &["verify a"]);
        sim.kitchen("test --quiet").exits(10).complains(message);
    }
    sim.project("verifier: shell\nsuites: [{name: a}]");
    sim.kitchen("test").succeeds().prints(message);
    sim.kitchen("test --require-tests").exits(10);
    assert_snapshot!(sim);
}

#[test]
fn failure_that_a_block_tolerates_fails_no_report() {
    let mut sim = Simulation::default();
    for option in ["allow_failure: true", "expect_failure: true", "retries: 1"] {
        let block = format!("{{name: b, {option}, steps: [{{step: exec a, command: fail-on 1}}]}}");
        sim.steps(&[&block])
            .kitchen("test")
            .succeeds()
            .prints(", 0 failed,");
        sim.assert_reports(Format::Junit, "failures=\"0\"");
        let tap = sim.report(Format::Tap);
        let mut failed = tap.lines().filter(|line| line.starts_with("not ok"));
        assert!(failed.all(|line| line.contains("# TODO")), "{tap}");
    }
    assert_snapshot!(sim);
}

#[test]
fn rounds_are_one_row_and_one_case() {
    let mut sim = Simulation::default();
    for block in [
        "{steps: [verify a, verify b], repeat: 2}",
        "{steps: [verify a, verify b], until: failure, timeout: 2500ms}",
        "{steps: [{step: verify a, repeat: 2}, {step: verify b, until: failure, timeout: 1500ms}]}",
    ] {
        let ran = sim.steps(&[block]).kitchen("test").succeeds();
        let (_, summary) = ran.out.split_once("Summary").unwrap();
        assert_eq!(summary.matches("1.1 verify a").count(), 1, "{summary}");
        ran.prints("2 tests: 2 passed, 0 failed, 0 skipped");
        let junit = sim.report(Format::Junit);
        assert_eq!(junit.matches("verify a: dummy").count(), 1, "{junit}");
    }
    assert_snapshot!(sim);
}

#[test]
fn case_keeps_its_name_if_a_step_is_inserted_or_retried() {
    let mut sim = Simulation::default();
    let mut list_cases = |steps: &[&str]| {
        let verifier = "verifier: {name: shell, remote_exec: true, command: 'true'}";
        sim.steps_with(verifier, steps).kitchen("test --quiet");
        let junit = sim.report(Format::Junit);
        let cases = junit.split("<testcase name=\"").skip(1);
        Vec::from_iter(cases.map(|it| it.split_once('"').unwrap().0.to_owned()))
    };
    let steps = [
        "{step: exec b, command: echo inserted}",
        "{step: exec a, command: 'true'}",
        "{step: verify a, name: it answers}",
        "{step: wait b, command: 'true'}",
    ];
    let (before, after) = (list_cases(&steps[1..]), list_cases(&steps));
    for name in ["exec a true", "it answers: true", "wait b true"] {
        assert!(before.contains(&name.into()), "{name}: {before:?}");
    }
    assert!(before.iter().all(|it| after.contains(it)), "{after:?}");
    let mut retried = list_cases(&[
        "{name: b, retries: 2, steps: [{step: exec a, command: 'false'}]}",
        "verify a",
    ]);
    retried.retain(|it| it.starts_with("exec"));
    assert_eq!(retried, ["exec a false"]);
    assert_snapshot!(sim);
}
