//! The baseline, the map, and which experiments run.

use std::collections::BTreeSet;

use banquet_core::run::Cause;
use banquet_test_kit::needs;
use insta::assert_snapshot;
use kitchen::report::Format;

use super::{NO_VOLUME, OLD_ADDRESS, assert_found, names, project};

#[test]
fn sound_cluster_has_a_map_and_single_points_of_failure() {
    let mut sim = project("budget: 3m", &[]);
    let results = sim.explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
    assert_eq!(results.single_points_of_failure, ["db", "lb"]);
    // Only a replacement has needed new machines.
    let trials = results.experiments.iter();
    let starts = 1 + trials.filter(|trial| trial.fault == "recreate").count();
    assert_eq!(
        (sim.calls(&["create"]).len(), sim.calls(&["destroy"]).len()),
        (5 * starts, 5 * starts)
    );
    assert_snapshot!(sim.report(Format::Terminal));
}

#[test]
fn name_that_is_resolved_once_needs_a_new_address() {
    assert_snapshot!(assert_found(OLD_ADDRESS, "db", "recovers new-address db"));
}

#[test]
fn store_is_killed_before_an_orderly_stop_can_save_its_data() {
    let results = project("budget: 1m", &[]).explore(|_| {});
    assert_eq!(names(&results)[..3], ["kill db", "stop app", "recreate lb"]);
}

#[test]
fn leader_of_replicas_that_talk_to_each_other_is_tried_first() {
    let peers = (
        "  - {step: exec client,",
        "  - {step: exec app1, command: curl app2}\n  - {step: exec client,",
    );
    let leader = ("proxies 2 app1 app2", "proxies 1 app1");
    let settings = "only: app, budget: 2m, rules: {fails_over: false}";
    let results = project(settings, &[peers, leader]).explore(|_| {});
    let mut first = names(&results)[..3].to_vec();
    first.sort_unstable();
    let expected = [
        "partition busiest:app*",
        "pause busiest:app*, failover",
        "pause busiest:app*, failover, idle",
    ];
    assert_eq!(first, expected);
}

#[test]
fn replicas_without_a_known_leader_are_restarted_in_a_row() {
    let results = project("only: app, budget: 2m", &[]).explore(|_| {});
    assert!(
        names(&results)
            .windows(2)
            .any(|pair| pair == ["stop app1", "stop app2"])
    );
}

#[test]
fn only_the_named_experiments_run() {
    let results = project("experiments: ['pause db, idle', cut]", &[]).explore(|_| {});
    let names = names(&results);
    assert!(names.contains(&"pause db, idle") && names.contains(&"cut app > db"));
    assert!(
        names
            .iter()
            .all(|name| name.starts_with("cut ") || *name == "pause db, idle")
    );
    assert!(results.not_covered.not_run.is_empty());

    let mut sim = project("experiments: kil", &[]);
    let refusal = sim.try_explore(|_| {}).unwrap_err();
    assert_eq!(refusal.message, "there is no experiment `kil`");
    assert_eq!(refusal.hints[0], "Did you mean `kill`?");
    assert!(sim.calls(&["create"]).is_empty());
    let error = project("experiments: kill cache", &[])
        .explore(|_| {})
        .error;
    assert_eq!(
        error.unwrap().message,
        "this cluster has no experiment `kill cache`"
    );
    let results = project("experiments: pause bd", &[]).explore(|_| {});
    assert_eq!(results.error.unwrap().hints[0], "Did you mean `pause db`?");
}

#[test]
fn run_ends_close_to_its_budget() {
    let settings = "only: db, budget: 1m, damage_after: 40s, experiments: [recreate, new-address]";
    let results = project(settings, &[OLD_ADDRESS, NO_VOLUME]).explore(|_| {});
    assert!(results.seconds < 120.0, "{}", results.seconds);
    assert_eq!((results.findings.len(), results.unconfirmed.len()), (1, 0));
}

#[test]
fn lost_data_needs_a_new_machine() {
    assert_found(NO_VOLUME, "db", "recovers recreate db");
}

#[needs("time")]
#[test]
fn client_is_killed_while_it_waits_for_its_server() {
    let bug = (
        "name: app1,",
        "name: app1, start: 'test ! -e /interrupted || service stop',",
    );
    let reproducer = assert_found(bug, "[app, db], budget: 6m", "returns kill app1 app2 db");
    assert!(reproducer.contains("while it waits for db"), "{reproducer}");
}

#[needs("time")]
#[test]
fn member_is_killed_again_while_it_starts() {
    let bug = (
        "test -e /data/rows || service stop",
        "test ! -e /data/lock || service stop; touch /data/lock; later 1 rm /data/lock",
    );
    let reproducer = assert_found(bug, "db", "recovers kill db");
    assert!(reproducer.contains("during its start"), "{reproducer}");
}

#[needs("time")]
#[test]
fn all_chosen_services_are_killed_at_once() {
    let results = project("only: [db, lb], budget: 5m", &[]).explore(|_| {});
    let mut trials = results.experiments.iter();
    let trial = trials.find(|trial| trial.variation == "all").unwrap();
    assert_eq!(trial.name, "kill all services");
    assert_eq!(trial.services, ["db", "lb"]);
    assert_eq!((trial.survived, &trial.broken[..]), (Some(false), &[][..]));
}

#[needs("time")]
#[test]
fn early_start_lasts_until_a_slow_client_has_started() {
    let outage = |start: &str| {
        let suite = format!("name: lb, start: 'service stop; later {start} service start'");
        let results =
            project("only: [lb, app], budget: 4m", &[("name: lb", &suite)]).explore(|_| {});
        let mut trials = results.experiments.into_iter();
        trials
            .rfind(|trial| trial.name == "early-start lb > app")
            .unwrap()
            .outage
            .unwrap()
    };
    assert!(outage("0.1") < 7.0 && outage("20") > 25.0);
}

#[test]
fn service_without_a_fault_is_a_weak_pass() {
    let results = project("budget: 12s", &[]).explore(|_| {});
    assert_eq!(names(&results), ["kill db"]);
    assert_eq!(
        results.warnings[0].message,
        "the budget ended before a fault of app, lb"
    );
    let chosen = project("budget: 12s, only: db", &[]).explore(|_| {});
    assert!(chosen.warnings.is_empty());
}

#[test]
fn run_without_any_result_is_no_pass() {
    for (settings, reason) in [
        ("budget: 1s", "the budget ended before the first one"),
        ("only: client", "there is none to run"),
    ] {
        let mut sim = project(settings, &[]);
        let error = sim.explore(|_| {}).error.unwrap();
        assert_eq!(error.cause, Cause::Config);
        assert_eq!(
            error.message,
            format!("no experiment has a result: {reason}")
        );
        sim.assert_reports(Format::Junit, reason);
    }
}

#[test]
fn experiment_after_a_replacement_has_the_whole_setup() {
    // The check does not miss this file, but the next start of app1 would.
    let changes = [
        ("touch /data/rows", "touch /data/rows; touch /var/rows"),
        (
            "name: app1,",
            "name: app1, start: 'test-on db /var/rows || service stop',",
        ),
    ];
    let results = project("only: [db, app1], budget: 4m", &changes).explore(|_| {});
    let mut later = names(&results)
        .into_iter()
        .skip_while(|name| *name != "recreate db");
    assert!(later.any(|name| name.starts_with("kill app1")));
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
}

#[test]
fn copy_whose_removal_fails_gets_a_second_attempt() {
    let stubborn = ("measure: true", "measure: true, stubborn: true");
    let mut sim = project("budget: 20s, only: db", &[stubborn]);
    let results = sim.explore(|_| {});
    assert_eq!(results.cause(), None, "{:?}", results.error);
    assert_eq!(sim.calls(&["refuse"]).len(), 5);
    assert_eq!(sim.calls(&["destroy"]).len(), 5);
}

#[test]
fn bad_check_stops_before_any_fault() {
    for (check, message) in [
        ("exit 1", "always fails"),
        ("fail-on 6 14", "is flaky"),
        ("sleep 999", "hangs"),
        ("smoke", "could not run"),
        ("false; curl lb", "always fails"),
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
fn check_with_an_assertion_that_the_shell_ignores_is_refused() {
    let mut sim = project("seed: 1", &[("curl lb", "! false; curl lb")]);
    let error = sim.explore(|_| {}).error.unwrap();
    assert_eq!(error.cause, Cause::Config);
    assert!(error.message.contains("ignores the result"), "{error:?}");
    assert!(sim.calls(&["create"]).is_empty());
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
        sim.explore(|options| options.gate = true).cause(),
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
fn each_experiment_is_in_exactly_one_part_whatever_the_seed() {
    let list = |seed: u32, part| {
        project(&format!("budget: 1s, seed: {seed}"), &[])
            .explore(|options| options.part = part)
            .not_covered
            .not_run
    };
    let all = list(1, None);
    let parts = [list(1, Some((1, 2))), list(2, Some((2, 2)))];
    assert!(parts.iter().all(|part| part.len() > all.len() / 3));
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
