//! How a symptom is confirmed, reduced and merged, and what its reproducer does.

use std::time::Duration;

use banquet_core::run::Cause;
use banquet_test_kit::needs;
use kitchen::report::Format;

use super::{
    NO_FAILOVER, NO_RESTART, NO_VOLUME, OLD_ADDRESS, assert_found, describe, names, project,
    project_with_backends,
};

#[needs("time")]
#[test]
fn symptoms_of_one_bug_are_merged_and_those_of_two_are_not() {
    let settings = "only: db, rules: {recovers: 2s}";
    let one = project(settings, &[NO_RESTART]).explore(|_| {});
    assert_eq!(
        describe(&one.findings),
        ["recovers stop db", "recovers silent-kill db"]
    );
    assert!(one.findings[0].shown_by.contains_key("recreate db"));
    let two = project(settings, &[OLD_ADDRESS, NO_VOLUME]).explore(|_| {});
    assert_eq!(
        describe(&two.findings),
        ["recovers recreate db", "recovers new-address db"]
    );
}

#[test]
fn plain_restart_is_the_finding_even_if_it_belongs_to_another_part() {
    let settings = "only: db, fail_fast: true, rules: {recovers: 2s}";
    for number in [1, 2] {
        let results =
            project(settings, &[NO_RESTART]).explore(|options| options.part = Some((number, 2)));
        assert_eq!(describe(&results.findings), ["recovers stop db"]);
    }
}

#[test]
fn reproducer_finds_the_replica_that_does_the_work() {
    let leader = ("proxies 2 app1 app2", "proxies 1 app2");
    let mut sim = project("only: app, fail_fast: true", &[leader]);
    let results = sim.explore(|_| {});
    assert_eq!(names(&results), ["stop busiest:app*"]);
    let test = format!("test --gate --file {}", results.findings[0].reproducer);
    sim.kitchen(&test).exits(10).prints("chosen: app2");
    sim.edit("proxies 1 app2", "proxies 1 app1");
    sim.kitchen(&test).exits(10).prints("chosen: app1");
}

#[test]
fn confirmation_that_cannot_run_is_repeated_and_never_a_pass() {
    let settings = "only: db, fail_fast: true, experiments: stop db";
    let breaks_setups = |numbers: &str| {
        let step = format!("command: fail-in-project {numbers}");
        project(settings, &[NO_RESTART, ("command: 'true'", &step)]).explore(|_| {})
    };
    assert_eq!(
        describe(&breaks_setups("2 3").findings),
        ["recovers stop db"]
    );
    let results = breaks_setups("2 3 4 5 6 7");
    assert_eq!(results.cause(), Some(Cause::Converge));
    assert!(results.error.unwrap().message.contains("could not run"));
}

#[test]
fn reproducer_follows_new_steps_and_refuses_missing_ones() {
    let mut sim = project("only: db, fail_fast: true", &[NO_RESTART]);
    let path = sim.explore(|_| {}).findings[0].reproducer.clone();
    let test = format!("test --file {path}");
    sim.edit("  - {step: exec db,", "  - sleep 1s\n  - {step: exec db,");
    sim.kitchen(&test).exits(10).prints("still fails");
    sim.edit("  - {step: exec lb,", "  - reboot db\n  - {step: exec lb,");
    sim.kitchen(&test)
        .exits(3)
        .prints("`exec lb` no longer runs");

    let newer = sim
        .files()
        .read(&path)
        .replace("reproducer_format: 1", "reproducer_format: 2");
    sim.file(&path, &newer);
    sim.kitchen(&test).exits(3).prints("has format 2");
}

#[test]
fn reproducer_may_leave_out_the_verify_steps_after_the_first_fault() {
    let mut sim = project("only: db, fail_fast: true", &[NO_RESTART]);
    sim.edit(
        "name: lb",
        "name: lb, verifier: {name: shell, command: 'true'}",
    )
    .edit("  - kill db", "  - kill db\n  - verify lb");
    let path = sim.explore(|_| {}).findings[0].reproducer.clone();
    sim.kitchen(&format!("test --file {path}")).exits(10);
}

#[test]
fn symptom_that_does_not_repeat_fails_nothing() {
    let results = project(
        "only: db, budget: 40s",
        &[("test -e /data/rows", "fail-once")],
    )
    .explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 1));
}

#[needs("time")]
#[test]
fn bug_of_the_second_restart_is_confirmed_by_repeating_the_fault() {
    let bug = ("test -e /data/rows", "fail-on 2");
    let reproducer = assert_found(bug, "db", "recovers stop db");
    assert!(
        reproducer.contains("up to 4 times in a row"),
        "{reproducer}"
    );
    let results = project("only: db, budget: 4m, rules: {recovers: 2s}", &[bug]).explore(|_| {});
    assert_eq!(
        describe(&results.findings),
        ["recovers stop db", "recovers silent-kill db"]
    );
}

#[test]
fn symptom_after_a_slow_check_gets_no_harsher_faults() {
    let changes = [
        ("test -e /data/rows", "fail-on 2"),
        ("command: 'true'", "command: later 9 touch /slow"),
        ("sleep 0.4;", "sleep 0.4; test ! -e /slow || sleep 2.5;"),
    ];
    let results = project("only: db, budget: 1m, damage_after: 30s", &changes).explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 1));
}

#[needs("time")]
#[test]
fn hidden_damage_is_confirmed_with_the_one_earlier_fault_that_did_it() {
    // Each start of db removes the file, and only the next start of app1 misses it.
    let bug = (
        "name: app1,",
        "name: app1, start: 'test-on db /var/rows || service stop',",
    );
    let mut sim = project(
        "fail_fast: true, rules: {recovers: 3s, returns: 3s}",
        &[
            ("touch /data/rows", "touch /data/rows; touch /var/rows"),
            ("test -e /data/rows || service stop", "rm /var/rows || true"),
            bug,
        ],
    );
    let results = sim.explore(|_| {});
    assert_eq!(results.findings[0].members, ["app1", "app2", "db"]);
    let path = &results.findings[0].reproducer;
    assert!(
        path.ends_with("-db.yml") && path.contains("-after-"),
        "{path}"
    );
    sim.kitchen(&format!("test --file {path}")).exits(10);
}

#[needs("time")]
#[test]
fn long_outage_of_all_backends_is_reduced_to_the_guilty_one() {
    let mut sim = project_with_backends("service gives-up 50 queue");
    let results = sim
        .edit("budget: 8m", "accept: [{rule: recovers, member: db}]")
        .explore(|_| {});
    assert_eq!(describe(&results.findings), ["recovers kill queue"]);
    assert!(results.unconfirmed.is_empty());
    let shown_by: Vec<_> = results.findings[0].shown_by.keys().collect();
    assert_eq!(
        shown_by,
        ["kill all backends, longer", "kill queue, longer"]
    );
}

#[needs("time")]
#[test]
fn bug_that_needs_two_outages_gets_a_brief_reproducer_with_both() {
    let mut sim = project_with_backends("service gives-up 1 cache db");
    let results = sim.explore(|_| {});
    assert_eq!(describe(&results.findings), ["recovers kill cache db"]);
    let path = &results.findings[0].reproducer;
    let test = sim.kitchen(&format!("test --file {path}")).exits(10);
    assert!(test.took < Duration::from_secs(60), "{:?}", test.took);
}

#[test]
fn check_that_rarely_fails_by_itself_causes_no_finding() {
    let flaky = ("service proxies 2", "lose-every 50; service proxies 2");
    let results = project("only: app1, budget: 8m, fail_on: any", &[flaky]).explore(|_| {});
    assert!(results.findings.is_empty() && !results.unconfirmed.is_empty());
}

#[test]
fn accepted_finding_does_not_hide_another() {
    let settings = "only: db, budget: 2m, rules: {recovers: 2s}, accept: [{rule: recovers, member: db, fault: new-address}]";
    let known = project(settings, &[OLD_ADDRESS]).explore(|_| {});
    assert_eq!((known.cause(), known.accepted.len()), (None, 1));
    let new = project(settings, &[OLD_ADDRESS, NO_VOLUME]).explore(|_| {});
    assert_eq!(describe(&new.findings), ["recovers recreate db"]);
}

#[test]
fn damage_after_recreate_names_the_exec_that_was_not_repeated() {
    let settings = "only: db, fail_fast: true, rules: {recovers: 2s}";
    let mut sim = project(settings, &[NO_VOLUME]);
    assert_eq!(
        describe(&sim.explore(|_| {}).findings),
        ["recovers recreate db"]
    );
    sim.assert_reports(
        Format::Terminal,
        "`recreate` repeats converges, but not `exec db`.",
    );

    let results = project(settings, &[NO_RESTART]).explore(|_| {});
    assert!(!results.findings[0].hint.contains("exec"));
}

#[test]
fn missing_failover_mentions_shards_only_if_the_replicas_were_inferred() {
    for (replicas, is_inferred) in [("", true), ("replicas: {app: [app1, app2]}", false)] {
        let settings = format!("only: app, fail_fast: true, damage_after: 30s, {replicas}");
        let mut sim = project(&settings, &[NO_FAILOVER]);
        assert_eq!(
            describe(&sim.explore(|_| {}).findings),
            ["fails-over stop app1"]
        );
        let report = sim.report(Format::Terminal);
        let caveat = "inferred that app1, app2 are replicas. If they are shards";
        assert_eq!(report.contains(caveat), is_inferred, "{report}");
    }
}
