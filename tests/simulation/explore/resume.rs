//! An exploration that is interrupted, and `--resume`.

use std::time::Duration;

use banquet_core::run::Cause;
use banquet_test_kit::needs;

use super::{NO_RESTART, OLD_ADDRESS, SLOW_START, describe, names, project, project_with_backends};
use crate::harness::Simulation;

#[test]
fn allowed_delay_cannot_be_resumed_as_a_failure() {
    let mut sim = project("only: db, budget: 1m", &[SLOW_START]);
    assert_eq!(sim.explore(|_| {}).cause(), None);
    sim.edit("budget: 1m", "budget: 1s, fail_on: any");
    let refusal = sim.try_explore(|options| options.resume = true);
    assert!(refusal.unwrap_err().message.contains("--fail-on damage"));
}

#[needs("time")]
#[test]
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
fn interrupted_confirmation_is_kept_and_resumed() {
    let mut sim = project(
        "only: db, fail_fast: true, damage_after: 30s",
        &[OLD_ADDRESS],
    );
    let whole = sim.explore(|_| {});
    let first = sim.explore(|options| {
        let stop = options.stop.soon.clone();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_secs_f64(whole.seconds - 50.0)).await;
            stop.cancel();
        });
    });
    assert_eq!(
        (first.cause(), first.unconfirmed.len()),
        (Some(Cause::Interrupted), 1)
    );
    assert_eq!(sim.calls(&["create"]).len(), sim.calls(&["destroy"]).len());
    let second = sim.explore(|options| options.resume = true);
    assert_eq!(names(&second), names(&first));
    assert_eq!(second.findings.len(), 1);
    // The experiments that had passed did not run again.
    assert!(sim.calls(&["pause"]).is_empty() && names(&second).contains(&"pause db"));
}

#[test]
fn resumed_finding_fails_again_when_it_is_no_longer_accepted() {
    let plain = "budget: 12s";
    let accepting = "budget: 1s, accept: [{rule: recovers, member: db}]";
    let mut sim = project(plain, &[NO_RESTART]);
    assert_eq!(sim.explore(|_| {}).cause(), Some(Cause::Verify));
    assert_eq!(
        sim.edit(plain, accepting)
            .explore(|options| options.resume = true)
            .cause(),
        None
    );
    assert_eq!(
        sim.edit(accepting, "budget: 1s")
            .explore(|options| options.resume = true)
            .cause(),
        Some(Cause::Verify)
    );
}

#[test]
fn mistyped_experiment_keeps_the_last_results() {
    let mut sim = project("experiments: stop db", &[NO_RESTART]);
    assert_eq!(sim.explore(|_| {}).findings.len(), 1);
    let mistyped = sim.edit("stop db}", "stop dv}").explore(|_| {});
    assert_eq!(mistyped.cause(), Some(Cause::Config));
    sim.edit("stop dv}", "stop db}");
    assert_eq!(
        sim.explore(|options| options.resume = true).findings.len(),
        1
    );
    assert!(sim.calls(&["stop"]).is_empty());
}

#[test]
fn passes_count_only_for_the_same_code() {
    let changes: [fn(&mut Simulation); 3] = [
        |sim| _ = sim.file("app/server", "new"),
        |sim| _ = sim.file("app/migration", ""),
        |sim| _ = sim.edit("proxies 2 app1 app2", "proxies 2 app2 app1"),
    ];
    for change in changes {
        let mut sim = project("only: db, budget: 20s", &[]);
        let first = sim.file("app/server", "old").explore(|_| {});
        sim.edit("budget: 20s", "budget: 1s");
        let same = sim.explore(|options| options.resume = true);
        assert_eq!((same.cause(), names(&same)), (None, names(&first)));

        change(&mut sim);
        let other = sim.explore(|options| options.resume = true);
        assert_eq!(other.cause(), Some(Cause::Config));
        assert!(other.not_covered.not_run.contains(&"kill db".into()));
    }
}

#[test]
fn resumed_run_finds_a_bug_that_is_newer_than_the_passes() {
    let mut sim = project("only: db, budget: 30s, fail_fast: true", &[]);
    assert!(names(&sim.explore(|_| {})).contains(&"stop db"));
    sim.edit(NO_RESTART.0, NO_RESTART.1)
        .edit("budget: 30s", "budget: 10m");
    let results = sim.explore(|options| options.resume = true);
    assert_eq!(describe(&results.findings), ["recovers stop db"]);
}

#[test]
fn kept_finding_says_once_that_it_is_older_than_the_code() {
    let mut sim = project("experiments: stop db, damage_after: 30s", &[NO_RESTART]);
    sim.explore(|_| {});
    let count_caveats = |sim: &mut Simulation| {
        let results = sim.explore(|options| options.resume = true);
        results.findings[0].hint.matches("An earlier run").count()
    };
    assert_eq!(count_caveats(&mut sim), 0);
    assert_eq!(count_caveats(sim.edit(NO_RESTART.1, NO_RESTART.0)), 1);
    assert_eq!(count_caveats(sim.file("app/server", "new")), 1);
}
