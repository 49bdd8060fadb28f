//! The planner of `kitchen explore`, on a sound cluster in which each test plants a bug.

use std::collections::BTreeSet;
use std::time::Duration;

use banquet_core::explore::{Exploration, Finding, Severity};
use banquet_core::run::Cause;
use insta::assert_snapshot;
use kitchen::report::Format;

use crate::harness::Simulation;

const SOUND: &str = "
driver: {name: power-simulation, measure: true}
suites:
- {name: client}
- {name: lb}
- {name: app1, ready: {port: 80}}
- {name: app2, ready: {port: 80}}
- {name: db, start: 'test -e /data/rows || service stop'}
multisuites:
- name: m
  steps:
  - {step: exec db, command: touch /data/rows}
  - {step: exec app1 app2, command: service proxies 1 db}
  - {step: exec lb, command: service proxies 2 app1 app2}
  - {step: exec client, command: 'true'}
  - kill db
explore: {check: sleep 0.4; curl lb, from: client, SETTINGS}
";

/// The sound text, and the one with the bug.
type Bug = (&'static str, &'static str);

const OLD_ADDRESS: Bug = ("proxies 1 db", "needs db");
const NO_VOLUME: Bug = ("/data/rows", "/var/rows");
const NO_RESTART: Bug = (
    "test -e /data/rows || service stop",
    "false || service stop",
);
const NO_FAILOVER: Bug = ("proxies 2 app", "proxies 1 app");
const IGNORES_TERM: Bug = (
    "touch /data/rows",
    "touch /data/ignores-term; touch /data/rows",
);

fn project(settings: &str, bugs: &[(&str, &str)]) -> Simulation {
    let mut sim = Simulation::default();
    sim.project(&SOUND.replace("SETTINGS", settings));
    for (sound, planted) in bugs {
        sim.edit(sound, planted);
    }
    sim
}

fn describe(findings: &[Finding]) -> Vec<String> {
    Vec::from_iter(
        findings
            .iter()
            .map(|it| format!("{} {} {}", it.rule, it.fault, it.members.join(" "))),
    )
}

fn names(results: &Exploration) -> Vec<&str> {
    results
        .experiments
        .iter()
        .map(|it| it.name.as_str())
        .collect()
}

/// Returns the reproducer, which must fail with the bug and pass without it.
#[track_caller]
fn assert_found(bug: Bug, only: &str, expected: &str) -> String {
    let mut sim = project(
        &format!("fail_fast: true, damage_after: 30s, only: {only}"),
        &[bug],
    );
    let results = sim.explore(|_| {});
    assert_eq!(
        describe(&results.findings),
        [expected],
        "{:?}",
        results.error
    );
    assert_eq!(results.cause(), Some(Cause::Verify));
    let path = &results.findings[0].reproducer;
    sim.kitchen(&format!("test --file {path}")).exits(10);
    sim.edit(bug.1, bug.0)
        .kitchen(&format!("test --gate --file {path}"))
        .succeeds();
    sim.files().read(path)
}

#[test]
fn sound_cluster_has_a_map_and_single_points_of_failure() {
    let mut sim = project("budget: 3m", &[]);
    let results = sim.explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
    assert_eq!(results.single_points_of_failure, ["db", "lb"]);
    assert_eq!(
        (sim.calls(&["create"]).len(), sim.calls(&["destroy"]).len()),
        (5, 5)
    );
    assert_snapshot!(sim.report(Format::Terminal));
}

#[test]
fn name_that_is_resolved_once_needs_a_new_address() {
    assert_snapshot!(assert_found(OLD_ADDRESS, "db", "recovers new-address db"));
}

#[test]
fn lost_data_needs_a_new_machine() {
    assert_found(NO_VOLUME, "db", "recovers recreate db");
}

#[test]
fn proxy_that_tries_one_replica_does_not_fail_over() {
    let reproducer = assert_found(NO_FAILOVER, "app", "fails-over stop app1");
    // On new machines, the other replica may have its role.
    assert!(reproducer.contains("- stop app2"), "{reproducer}");
}

#[test]
fn forced_stop_is_reduced_to_a_plain_one() {
    assert_found(IGNORES_TERM, "db", "stops stop db");
}

#[test]
#[ignore = "slow"]
fn hang_counts_only_behind_the_entrance() {
    let hang = ("curl lb,", "curl lb || sleep 99,");
    let results = project("fail_fast: true", &[hang]).explore(|_| {});
    assert_eq!(describe(&results.findings), ["answers stop db"]);
    let results = project("only: lb, budget: 3m", &[hang]).explore(|_| {});
    assert!(names(&results).contains(&"pause lb"));
    assert_eq!(describe(&results.findings), ["answers cut app1 app2 lb"]);
}

#[test]
fn replica_that_stays_down_is_found_although_the_check_passes() {
    assert_found(
        ("name: app1,", "name: app1, start: service stop,"),
        "app1",
        "returns stop app1",
    );
}

#[test]
#[ignore = "slow"]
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

const SLOW_START: Bug = (
    "test -e /data/rows || service stop",
    "service stop; later 40 service start",
);

#[test]
fn slow_recovery_is_a_delay_with_its_time() {
    let results = project("only: db, budget: 1m", &[SLOW_START]).explore(|_| {});
    assert_eq!(describe(&results.findings), ["recovers stop db"]);
    assert_eq!(results.findings[0].severity(), Severity::Delay);

    let mut sim = project("only: db, budget: 1m, fail_on: damage", &[SLOW_START]);
    let results = sim.explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
    assert!((39.0..42.0).contains(&results.delays[0].seconds));
    // No confirmation has needed new machines.
    assert_eq!(sim.calls(&["create"]).len(), 5);
    assert!(sim.report(Format::Terminal).contains("Delays"));
}

#[test]
fn allowed_delay_cannot_be_resumed_as_a_failure() {
    let mut sim = project("only: db, budget: 1m, fail_on: damage", &[SLOW_START]);
    assert_eq!(sim.explore(|_| {}).cause(), None);
    sim.edit("budget: 1m, fail_on: damage", "budget: 1s");
    let refusal = sim.try_explore(|options| options.resume = true);
    assert!(refusal.unwrap_err().message.contains("--fail-on damage"));
}

#[test]
fn failure_that_ends_during_its_confirmation_is_no_damage() {
    let slower = ("later 40", "later 10");
    // The search waits for 7 seconds, and the confirmation for 12.
    let settings = "only: db, budget: 10s, fail_on: damage, rules: {recovers: 3s}";
    let results = project(settings, &[SLOW_START, slower]).explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
    assert!(
        (9.0..12.0).contains(&results.delays[0].seconds),
        "{:?}",
        results.delays
    );

    let settings = format!("{settings}, damage_after: 8s");
    let results = project(&settings, &[SLOW_START, slower]).explore(|_| {});
    assert_eq!(results.findings[0].severity(), Severity::Damage);
}

#[test]
fn hang_is_measured_once_and_a_polling_check_does_not_hang() {
    let settings = "only: db, budget: 2m, fail_on: damage";
    let results = project(settings, &[("curl lb,", "curl lb || sleep 50,")]).explore(|_| {});
    let [delay] = &results.delays[..] else {
        panic!("{:?}", results.delays);
    };
    assert_eq!((&*delay.rule, delay.is_lower_bound), ("answers", false));
    assert!((50.0..53.0).contains(&delay.seconds));

    let results = project(settings, &[("curl lb,", "poll lb 12,")]).explore(|_| {});
    assert!(results.experiments[0].seconds > 20.0);
    assert!(results.delays.is_empty(), "{:?}", results.delays);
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
    let settings = "only: db, fail_fast: true, budget: 30s";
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
fn service_without_a_fault_is_a_weak_pass() {
    let results = project("budget: 12s", &[]).explore(|_| {});
    assert_eq!(names(&results), ["stop db"]);
    assert_eq!(
        results.warnings[0].message,
        "the budget ended before a fault of app, lb"
    );
    let chosen = project("budget: 12s, only: db", &[]).explore(|_| {});
    assert!(chosen.warnings.is_empty());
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
fn symptom_that_does_not_repeat_fails_nothing() {
    let results = project(
        "only: db, budget: 40s",
        &[("test -e /data/rows", "fail-once")],
    )
    .explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 1));
}

#[test]
#[ignore = "slow"]
fn bug_of_the_second_restart_is_confirmed_by_repeating_the_fault() {
    let bug = ("test -e /data/rows", "fail-on 2");
    let reproducer = assert_found(bug, "db", "recovers kill db");
    assert!(
        reproducer.contains("up to 4 times in a row"),
        "{reproducer}"
    );
    let results = project("only: db, budget: 4m, rules: {recovers: 2s}", &[bug]).explore(|_| {});
    assert_eq!(
        describe(&results.findings),
        ["recovers kill db", "recovers silent-kill db"]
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

#[test]
#[ignore = "slow"]
fn hidden_damage_is_confirmed_with_the_one_earlier_fault_that_did_it() {
    // Only `recreate` removes the file, and only the next start of app1 misses it.
    let bug = (
        "name: app1,",
        "name: app1, start: 'test-on db /var/rows || service stop',",
    );
    let mut sim = project(
        "fail_fast: true, rules: {recovers: 3s, returns: 3s}",
        &[
            ("touch /data/rows", "touch /data/rows; touch /var/rows"),
            bug,
        ],
    );
    let results = sim.explore(|_| {});
    assert_eq!(results.findings[0].members, ["app1", "app2", "db"]);
    let path = &results.findings[0].reproducer;
    assert!(path.ends_with("after-recreate-db.yml"), "{path}");
    sim.kitchen(&format!("test --file {path}")).exits(10);
}

/// `app` uses two more backends, and runs `command` in its setup.
fn project_with_backends(command: &str) -> Simulation {
    let settings = "fail_fast: true, only: [db, cache, queue], replicas: {app: [app1, app2]}";
    let mut sim = project(&format!("{settings}, damage_after: 30s, budget: 8m"), &[]);
    sim.edit(
        "- {name: lb}",
        "- {name: lb}\n- {name: cache}\n- {name: queue}",
    )
    .edit("exec client,", "exec client cache queue,")
    .edit(
        "command: service proxies 1 db}",
        &format!("command: 'service proxies 1 db; curl cache; curl queue; {command}'}}"),
    );
    sim
}

#[test]
#[ignore = "slow"]
fn long_outage_of_all_backends_is_reduced_to_the_guilty_one() {
    let mut sim = project_with_backends("service gives-up 50 queue");
    let results = sim
        .edit("budget:", "accept: [{rule: recovers, member: db}], budget:")
        .explore(|_| {});
    assert_eq!(describe(&results.findings), ["recovers kill queue"]);
    assert!(results.unconfirmed.is_empty());
    let shown_by = Vec::from_iter(results.findings[0].shown_by.keys());
    assert_eq!(
        shown_by,
        ["kill all backends, longer", "kill queue, longer"]
    );
}

#[test]
#[ignore = "slow"]
fn interrupted_search_keeps_its_simplest_reproducer() {
    let mut sim = project_with_backends("service gives-up 1 cache db");
    let whole = sim.explore(|_| {}).seconds;
    let results = sim.explore(|options| {
        let stop = options.stop.soon.clone();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_secs_f64(whole - 5.0)).await;
            stop.cancel();
        });
    });
    assert_eq!(results.cause(), Some(Cause::Interrupted));
    assert_eq!(
        describe(&results.findings),
        ["recovers kill cache db queue"]
    );
    let path = &results.findings[0].reproducer;
    sim.kitchen(&format!("test --file {path}")).exits(10);
}

#[test]
#[ignore = "slow"]
fn bug_that_needs_two_outages_gets_a_brief_reproducer_with_both() {
    let mut sim = project_with_backends("service gives-up 1 cache db");
    let results = sim.explore(|_| {});
    assert_eq!(describe(&results.findings), ["recovers kill cache db"]);
    let path = &results.findings[0].reproducer;
    let test = sim.kitchen(&format!("test --file {path}")).exits(10);
    assert!(test.took < Duration::from_secs(60), "{:?}", test.took);
}

#[test]
#[ignore = "slow"]
fn client_is_killed_while_it_waits_for_its_server() {
    let bug = (
        "name: app1,",
        "name: app1, start: 'test ! -e /interrupted || service stop',",
    );
    let reproducer = assert_found(bug, "[app, db], budget: 6m", "returns kill app1 app2 db");
    assert!(reproducer.contains("while it waits for db"), "{reproducer}");
}

#[test]
#[ignore = "slow"]
fn early_start_lasts_until_a_slow_client_has_started() {
    let outage = |start: &str| {
        let suite = format!("name: lb, start: 'service stop; later {start} service start'");
        let results =
            project("only: [lb, app], budget: 4m", &[("name: lb", &suite)]).explore(|_| {});
        let mut trials = results.experiments.into_iter();
        trials
            .rfind(|it| it.name == "early-start lb > app")
            .unwrap()
            .outage
            .unwrap()
    };
    assert!(outage("0.1") < 7.0 && outage("20") > 25.0);
}

#[test]
fn check_that_rarely_fails_by_itself_causes_no_finding() {
    let flaky = ("service proxies 2", "lose-every 50; service proxies 2");
    let results = project("only: app1, budget: 3m", &[flaky]).explore(|_| {});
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
fn rules_can_be_switched_off() {
    let results = project(
        "budget: 1m, rules: {stops: false, fails_over: false}",
        &[IGNORES_TERM, NO_FAILOVER],
    )
    .explore(|_| {});
    assert!(names(&results).contains(&"stop db") && names(&results).contains(&"stop app1"));
    assert_eq!(results.cause(), None);
}

#[test]
fn bad_check_stops_before_any_fault() {
    for (check, message) in [
        ("exit 1", "always fails"),
        ("fail-on 6 14", "is flaky"),
        ("sleep 999", "hangs"),
        ("smoke", "could not run"),
    ] {
        let mut sim = project("seed: 1", &[("curl lb", check)]);
        let error = sim.explore(|_| {}).error.unwrap();
        assert!(
            error.cause == Cause::Config && error.message.contains(message),
            "{error:?}"
        );
        assert_eq!(
            (sim.calls(&["kill"]).len(), sim.calls(&["destroy"]).len()),
            (0, 5)
        );
    }
}

#[test]
fn check_that_never_fails_is_a_weak_pass() {
    let mut sim = project("only: db, budget: 20s", &[("curl lb", "curl lb || true")]);
    let results = sim.explore(|_| {});
    assert_eq!(
        (results.cause(), &*results.warnings[0].code),
        (None, "check-never-failed")
    );
    assert_eq!(results.not_covered.unnoticed, ["db"]);
    assert_eq!(
        sim.explore(|it| it.gate = true).cause(),
        Some(Cause::Verify)
    );
}

#[test]
fn faults_that_the_driver_lacks_are_listed() {
    let results = project(
        "only: db, budget: 40s",
        &[("power-simulation", "simulation")],
    )
    .explore(|_| {});
    assert!(results.not_covered.unsupported.contains_key("recreate db"));
    assert!(names(&results).contains(&"stop db"));
}

#[test]
fn interrupted_confirmation_is_kept_and_resumed() {
    let mut sim = project(
        "only: db, fail_fast: true, damage_after: 30s",
        &[OLD_ADDRESS],
    );
    let whole = sim.explore(|_| {});
    let first = sim.explore(|options| {
        let stop = options.stop.soon.clone();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_secs_f64(whole.seconds - 10.0)).await;
            stop.cancel();
        });
    });
    assert_eq!(
        (first.cause(), first.unconfirmed.len()),
        (Some(Cause::Interrupted), 1)
    );
    assert_eq!(sim.calls(&["create"]).len(), sim.calls(&["destroy"]).len());
    let second = sim.explore(|it| it.resume = true);
    assert_eq!(names(&second), names(&first));
    assert_eq!(second.findings.len(), 1);
    // The experiments that had passed did not run again.
    assert!(sim.calls(&["pause"]).is_empty() && names(&second).contains(&"pause db"));
}

#[test]
fn resumed_finding_fails_again_when_it_is_no_longer_accepted() {
    let (plain, accepting) = (
        "budget: 12s",
        "budget: 1s, accept: [{rule: recovers, member: db}]",
    );
    let mut sim = project(plain, &[NO_RESTART]);
    assert_eq!(sim.explore(|_| {}).cause(), Some(Cause::Verify));
    assert_eq!(
        sim.edit(plain, accepting)
            .explore(|it| it.resume = true)
            .cause(),
        None
    );
    assert_eq!(
        sim.edit(accepting, "budget: 1s")
            .explore(|it| it.resume = true)
            .cause(),
        Some(Cause::Verify)
    );
}

#[test]
fn each_experiment_is_in_exactly_one_part_whatever_the_seed() {
    let list = |seed: u32, part| {
        project(&format!("budget: 1s, seed: {seed}"), &[])
            .explore(|it| it.part = part)
            .not_covered
            .not_run
    };
    let (all, parts) = (
        list(1, None),
        [list(1, Some((1, 2))), list(2, Some((2, 2)))],
    );
    assert!(parts.iter().all(|it| it.len() > all.len() / 3));
    assert_eq!(parts.concat().len(), all.len());
    assert_eq!(
        BTreeSet::from_iter(parts.concat()),
        BTreeSet::from_iter(all.clone())
    );
    assert_ne!(list(2, None), all);
}

#[test]
fn mistakes_in_the_keys_are_shown() {
    let mut sim = project(
        "budgte: 1m, rules: {recovers: soon}, accept: [{rule: crashes, member: db}, db]",
        &[],
    );
    sim.kitchen("validate")
        .exits(3)
        .prints("budget")
        .prints("soon")
        .prints("fails-over");
    for (keys, message) in [
        ("file: gone.yml", "does not exist"),
        ("file: other.yml", "has `based_on` too"),
        ("file: kitchen.yml, after: 6", "is number 5"),
    ] {
        sim.file(
            "other.yml",
            &format!("based_on: {{{keys}, multisuite: m, platform: host, steps: [wait app1]}}"),
        );
        sim.kitchen("test --file other.yml")
            .exits(3)
            .prints(message);
    }
}

#[test]
fn slow_failure_does_not_extend_the_time_of_a_probe() {
    // The fourth run begins after 27 seconds, and would fail after 36.
    for (repaired_after, exit_code) in [(29, 0), (34, 10)] {
        let mut sim = Simulation::default();
        sim.project(&format!(
            "
suites: [{{name: db}}]
multisuites:
- name: m
  steps:
  - {{step: exec db, command: 'true'}}
  - concurrent:
    - {{step: exec db, command: sleep {repaired_after}; touch /ok}}
    - probe:
        command: touch /passes; test -e /ok || rm /passes; test -e /passes || sleep 9; test -e /passes
        from: db
        within: 30s
        allow_hangs: true
"
        ));
        sim.kitchen("test").exits(exit_code);
    }
}
