//! `kitchen test --gate`, warnings in reports, and `kitchen test --mutate`.

use serde_json::Value;

use crate::support::{Project, Ran, needs};
use crate::verdicts::verdict::{dummies, workstation};

/// Nothing is checked while the partition is in force.
const WEAK_STEPS: &str = "  - {step: partition a | b, for: 10ms}\n  - verify a\n";

#[test]
fn warning_is_in_every_report() {
    let project = dummies(WEAK_STEPS).env("GITHUB_ACTIONS", "true");
    let ran = project.kitchen("test --strict").succeeds();
    ran.prints("1 warning").prints("::warning");
    for format in ["junit", "json", "html", "tap"] {
        let ran = project.kitchen(&format!("report -f {format} -o report.out"));
        ran.succeeds();
        let report = project.read("report.out");
        assert!(report.contains("fault-not-observed"), "{format}: {report}");
    }
}

#[test]
fn gate_is_set_by_flag_or_file_and_no_gate_overrides_the_file() {
    let project = dummies(WEAK_STEPS);
    project.kitchen("test --gate").exits(10);
    let text = project.read("kitchen.yml") + "kitchen: {gate: true}\n";
    let project = project.file("kitchen.yml", &text);
    project.kitchen("test").exits(10);
    project.kitchen("test --no-gate").succeeds();
}

#[test]
fn gate_refuses_partial_runs() {
    let project = dummies("  - converge a\n  - verify a\n");
    for option in [
        "--reuse",
        "--resume",
        "--failed",
        "--no-recreate",
        "--from 2",
        "--until 1",
    ] {
        let ran = project.kitchen(&format!("test --gate {option}")).exits(2);
        ran.complains(option.split(' ').next().unwrap());
    }
}

#[test]
fn gate_requires_tests_and_refuses_unknown_keys_and_flaky_passes() {
    let ran = dummies("  - converge a\n").kitchen("test --gate").exits(10);
    ran.complains("no test was run");

    let project = dummies("  - verify a\n");
    let text = project
        .read("kitchen.yml")
        .replace("verifier: dummy", "verifier: {name: dummy, slep: 1}");
    let project = project.file("kitchen.yml", &text);
    project.kitchen("test").succeeds();
    project.kitchen("test --gate").exits(3);

    let project = dummies("  - {step: verify a, fail_times: 1, retries: 1}\n");
    project.kitchen("test").succeeds();
    let ran = project.kitchen("test --gate").exits(10);
    ran.prints("warning[flaky]");
}

/// No check looks at `db`.
const CARELESS: &str = "driver: sandbox
platforms: [{name: host}]
provisioner: {name: shell, command: touch /installed}
suites: [{name: web}, {name: db}]
multisuites:
- name: shop
  steps:
  - converge db
  - converge web
  - {step: exec web, command: test -e /installed}
";

#[needs("time", "sandbox")]
#[test]
fn mutate_reports_the_changes_that_no_check_notices() {
    let project = Project::new().file("kitchen.yml", CARELESS);
    let ran = project.kitchen("test --mutate").exits(10);
    ran.prints("noticed 2 of 4 changes")
        .prints("no check needs db")
        .complains("[4/4]");

    let output = project.command("test --mutate -c 2 --format json").output();
    let report: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    let mutations = report["mutations"].as_array().unwrap();
    assert_eq!(mutations.len(), 4);
    for mutation in mutations {
        let is_noticed = mutation["result"] == "noticed";
        assert_eq!(is_noticed, mutation["suite"] == "web", "{mutation}");
    }
    let left = std::fs::read_dir(project.path().join(".kitchen")).unwrap();
    let mut names = left.map(|entry| entry.unwrap().path());
    assert!(!names.any(|path| path.extension().is_some_and(|it| it == "yml")));
}

#[needs("sandbox")]
#[test]
fn mutate_skips_exempt_suites_and_needs_a_passing_test() {
    let exempt = CARELESS.replace("{name: db}", "{name: db, mutate: false}");
    let project = Project::new().file("kitchen.yml", &exempt);
    let ran = project.kitchen("test --mutate").succeeds();
    ran.prints("noticed 2 of 2 changes");

    project.write("kitchen.yml", &exempt.replace("test -e", "test ! -e"));
    let ran = project.kitchen("test --mutate").exits(10);
    ran.complains("must pass before it is mutated");
}

#[needs("time", "sandbox")]
#[test]
fn mutate_reports_a_check_that_never_failed_and_fails_only_a_gate() {
    let steps = "  - {step: exec web, command: cat /installed}
  - {step: verify web, verifier: shell, command: 'true'}
";
    let config = CARELESS.replace("  - converge db\n", "") + steps;
    let project = Project::new().file("kitchen.yml", &config);
    let ran = project.kitchen("test shop --mutate").succeeds();
    ran.prints("noticed 2 of 2 changes")
        .prints("1 check never failed");

    let output = project
        .command("test shop --mutate --gate --format json")
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(10));
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["warnings"][0]["code"], "check-never-failed");
    assert_eq!(report["warnings"][0]["step"][0], 4);
}

/// Tests `steps` on members that are the workstation.
fn test_step(step: &str) -> Ran {
    workstation("verifier: dummy", &format!("  - {step}\n")).kitchen("test")
}

#[needs("bash")]
#[test]
fn failure_on_the_left_of_a_pipe_is_noticed() {
    test_step("{step: run, command: 'false | cat'}")
        .exits(10)
        .complains("`pipefail`");
    let quoted = r#"{step: run, command: "echo 'a  $1\\tb' $# | cat"}"#;
    test_step(quoted).succeeds().prints("a  $1\tb 0");
}

#[test]
fn every_command_of_a_multisuite_stops_at_its_first_failure() {
    for (step, code) in [
        ("{step: run, command: CHECK}", 10),
        ("{step: exec a, command: CHECK}", 10),
        ("{step: wait a, command: CHECK, timeout: 1s}", 10),
        ("{step: verify a, verifier: shell, command: CHECK}", 10),
        ("{step: converge a, provisioner: shell, command: CHECK}", 11),
        ("probe: {command: CHECK, count: 1}", 10),
        ("heartbeat: {command: CHECK, count: 1}", 10),
    ] {
        test_step(&step.replace("CHECK", "'false; true'")).exits(code);
        test_step(&step.replace("CHECK", "'set +e; false; true'")).succeeds();
    }
}

#[test]
fn run_takes_the_expectations_of_exec() {
    for (expect, code) in [
        ("{exit_code: 2, contains: ok}", 0),
        ("{exit_code: 2, not_contains: ok}", 10),
        ("{contains: ok}", 10),
    ] {
        test_step(&format!(
            "{{step: run, command: 'echo ok; exit 2', expect: {expect}}}"
        ))
        .exits(code);
    }
}

#[test]
fn expected_failure_takes_a_bare_exit_code() {
    test_step("{step: run, command: exit 2, expect_failure: 2}").succeeds();
    test_step("{step: run, command: exit 1, expect_failure: 2}").exits(10);
}

#[test]
fn tests_count_as_run_if_any_multisuite_runs_them() {
    let config = "driver: exec\nprovisioner: dummy\nplatforms: [{name: host}]\nsuites: [{name: a}]
multisuites:\n- {name: first, steps: [STEP]}\n- {name: second, steps: [{step: exec a, command: ls}]}";
    for (step, code) in [
        ("verify a", 0),
        (
            "{step: run, command: sh test/integration/a/bash/a_test.sh}",
            0,
        ),
        ("converge a", 3),
    ] {
        Project::new()
            .file("kitchen.yml", &config.replace("STEP", step))
            .file("test/integration/a/bash/a_test.sh", "true")
            .kitchen("plan second --gate")
            .exits(code);
    }
}

#[test]
fn failure_is_printed_once_if_both_streams_go_to_one_place() {
    let project = dummies("  - {step: converge a, fail: true}\n");
    let log = std::fs::File::create(project.path().join("log")).unwrap();
    let mut command = project.command("test");
    command.stdout(log.try_clone().unwrap()).stderr(log);
    assert_eq!(command.status().unwrap().code(), Some(11));
    let log = project.read("log");
    assert_eq!(log.matches("set to fail").count(), 1, "{log}");
    let (login, again) = (log.find("kitchen login a-host"), log.find("Run again"));
    assert!(login.is_some() && login < again, "{log}");
}

#[test]
fn failed_gate_is_repeated_as_a_gate() {
    let config = "driver: dummy\nprovisioner: dummy\nverifier: {name: shell, command: 'false; true'}\nplatforms: [{name: host}]\nsuites: [{name: a}]\n";
    let project = Project::new().file("kitchen.yml", config);
    let again = "Run again: kitchen test a-host --gate";
    project.kitchen("test --gate").exits(10).prints(again);
    project.kitchen("report").prints(again);
}
