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
fn step_accepts_a_warning_by_its_code() {
    let with_code = |code| {
        dummies(&WEAK_STEPS.replace("10ms", &format!("10ms, accept_warnings: [{code}]")))
            .kitchen("test --gate")
    };
    let ran = with_code("fault-not-observed").succeeds();
    ran.prints_no("warning");
    with_code("stale-read").exits(10);
    let ran = with_code("fault-not-observd").exits(3);
    ran.complains("fault-not-observed");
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

#[test]
fn mutate_reports_the_changes_that_no_check_notices() {
    if !needs("sandbox") {
        return;
    }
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

#[test]
fn mutate_skips_exempt_suites_and_needs_a_passing_test() {
    if !needs("sandbox") {
        return;
    }
    let exempt = CARELESS.replace("{name: db}", "{name: db, mutate: false}");
    let project = Project::new().file("kitchen.yml", &exempt);
    let ran = project.kitchen("test --mutate").succeeds();
    ran.prints("noticed 2 of 2 changes");

    project.write("kitchen.yml", &exempt.replace("test -e", "test ! -e"));
    let ran = project.kitchen("test --mutate").exits(10);
    ran.complains("must pass before it is mutated");
}

/// Members that are the workstation, with `steps`, tested as a gate.
fn gate(steps: &str) -> Ran {
    workstation("verifier: dummy", steps).kitchen("test --gate")
}

#[test]
fn check_that_is_cut_off_is_weak_unless_it_is_a_background_job() {
    let beside = |check: &str, step: &str| {
        gate(&format!(
            "  - verify a\n  - {{during: {check}, steps: [{step}]}}\n"
        ))
    };
    let job = "{step: run, command: exec sleep 600}";
    beside(job, "verify a").succeeds();
    beside(job, "sleep 10ms").exits(10).prints("[cut-off]");
    let wait = "{step: wait a, command: 'false'}";
    beside(wait, "verify a").exits(10).prints("[cut-off]");
}

#[test]
fn allowed_failure_is_no_evidence() {
    let allowed = "  - {step: run, command: 'false', allow_failure: true}\n";
    gate(allowed).exits(10).prints("[allowed-failure]");
    gate(&format!("{allowed}  - verify a\n")).succeeds();
}

#[test]
fn soak_test_fails_if_its_last_round_hangs() {
    let soak = |command: &str| {
        gate(&format!(
            "  - {{step: run, command: '{command}', until: failure, timeout: 5s}}\n"
        ))
    };
    let ran = soak("mkdir ran || exec sleep 600").exits(10);
    ran.complains("time for the last round");
    soak("sleep 0.7").succeeds().prints_no("Failed");
}

#[test]
fn check_after_a_crash_must_look_at_the_crashed_member() {
    let after_crash = |check: &str| {
        dummies(&format!("  - {{step: kill a, for: 10ms}}\n  - {check}\n")).kitchen("test --gate")
    };
    after_crash("verify a").succeeds();
    after_crash("{step: exec b, command: curl a}").succeeds();
    let ran = after_crash("{step: exec b, command: curl b}").exits(10);
    ran.prints("[fault-not-observed]")
        .prints("Run again: kitchen test pair-host --gate");
}

#[test]
fn heartbeat_must_ask_during_a_converge_beside_it() {
    let upgrade = |every: &str| {
        gate(&format!(
            "  - during: {{heartbeat: {{exec: ': > asked', every: {every}, timeout: 1m}}}}\n    \
         steps: [{{step: run, command: 'until test -e asked; do sleep 0.1; done; sleep 2'}}, {{step: converge a, sleep: 1}}, sleep 100ms]\n"
        ))
    };
    upgrade("100ms").succeeds();
    let ran = upgrade("1h").exits(10);
    ran.prints("no request ran during `converge a`");
}

#[test]
fn log_line_from_before_an_upgrade_is_weak() {
    if !needs("sandbox") {
        return;
    }
    let wait = "  - {step: wait web, log: {file: /log, matches: ready}}\n";
    let steps = format!(
        "{CARELESS}  - {{step: exec web, command: echo ready > /log}}\n{wait}  - converge web\n{wait}"
    );
    let ran = Project::new().file("kitchen.yml", &steps).kitchen("test");
    ran.succeeds().prints("warning[stale-log-line]: step 7");
}

#[test]
fn gate_notices_a_failure_on_the_left_of_a_pipe() {
    if !needs("bash") {
        return;
    }
    gate("  - {step: run, command: 'false | cat'}\n").exits(10);
    let quoted = r#"  - {step: run, command: "echo 'a  $1\\tb' $# | cat"}"#;
    gate(quoted).succeeds().prints("a  $1\tb 0");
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
fn converge_that_must_fail_meets_the_fault() {
    let steps = "  - partition a | b\n  - {step: converge a, fail: true, expect_failure: true}\n  - heal\n  - verify a\n";
    dummies(steps).kitchen("test --gate").succeeds();
}
