//! Work that is seen lost fails the run, whatever becomes of its confirmation.

use std::time::Duration;

use banquet_core::run::Cause;
use kitchen::report::Format;

use super::{describe, project};
use crate::harness::Simulation;

const LOSES_ONCE: &str = "fail-in-project 1 || move /data/notes /data/aside";

/// `start` runs at each start of db.
fn project_with_work(settings: &str, start: &str) -> Simulation {
    let work = "write: add-on db, read: list-on db, only: db";
    let bug = ("test -e /data/rows || service stop", start);
    project(&format!("{work}, {settings}"), &[bug])
}

#[test]
fn loss_that_does_not_repeat_is_a_finding_until_it_is_accepted() {
    let mut sim = project_with_work("budget: 40s", LOSES_ONCE);
    let results = sim.explore(|_| {});
    assert_eq!(describe(&results.findings), ["keeps kill db"]);
    assert_eq!(results.cause(), Some(Cause::Verify));
    let finding = &results.findings[0];
    assert!(!finding.confirmed && results.unconfirmed.is_empty());
    assert!(sim.files().read(&finding.reproducer).contains("kill db"));
    for format in [Format::Terminal, Format::Html, Format::Junit] {
        sim.assert_reports(format, "It did not repeat on new machines");
    }
    sim.assert_reports(Format::Junit, "<failure");

    let settings = format!("budget: 40s, accept: [{}]", finding.accept);
    let results = project_with_work(&settings, LOSES_ONCE).explore(|_| {});
    assert_eq!((results.cause(), results.accepted.len()), (None, 1));
}

#[test]
fn work_that_returns_before_it_counts_as_damage_is_not_lost() {
    let start = format!("{LOSES_ONCE}; later 100 move /data/aside /data/notes");
    let results = project_with_work("budget: 40s", &start).explore(|_| {});
    assert!(results.experiments.len() > 3 && results.seconds > 100.0);
    assert!(
        results
            .experiments
            .iter()
            .all(|trial| trial.missing_writes == 0)
    );
    assert_eq!(results.cause(), None);
}

#[test]
fn loss_that_shows_after_its_experiment_has_a_reproducer_that_waits_for_it() {
    let start = "later 12 move /data/notes /data/aside";
    let mut sim = project_with_work("experiments: stop db, damage_after: 30s", start);
    let results = sim.explore(|_| {});
    assert_eq!(describe(&results.findings), ["keeps stop db"]);
    let finding = &results.findings[0];
    assert_eq!((finding.runs, finding.failed_runs), (3, 3));
    sim.assert_reports(Format::Terminal, "It has failed in 3 of 3 runs");
    let test = format!("test --file {}", finding.reproducer);
    sim.kitchen(&test).exits(10);
    sim.edit(start, "true").kitchen(&test).succeeds();
}

#[test]
fn loss_outlives_an_interrupted_confirmation() {
    let mut sim = project_with_work(
        "budget: 1m, rules: {keeps: 1s}, experiments: [kill db, stop db]",
        LOSES_ONCE,
    );
    let first = sim.explore(|options| {
        let stop = options.stop.soon.clone();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_secs(28)).await;
            stop.cancel();
        });
    });
    assert_eq!(first.cause(), Some(Cause::Interrupted));
    assert!(first.findings[0].hint.contains("reproducer is untested"));
    sim.edit(LOSES_ONCE, "true");
    let second = sim.explore(|options| options.resume = true);
    assert_eq!(describe(&second.findings), ["keeps kill db"]);
}

#[test]
fn accepted_loss_after_a_restart_does_not_hide_one_after_a_replacement() {
    let settings =
        "budget: 3m, rules: {keeps: 1s}, accept: [{rule: keeps, member: db, fault: stop}]";
    let mut sim = project_with_work(settings, "move /data/notes /data/aside");
    let results = sim
        .edit("budget: 3m", "budget: 10m, fail_fast: true")
        .explore(|_| {});
    assert_eq!(describe(&results.accepted), ["keeps stop db"]);
    assert_eq!(results.cause(), Some(Cause::Verify));
}
