//! Which rule a symptom breaks, and whether it is damage or a delay.

use banquet_core::explore::Severity;
use banquet_test_kit::needs;
use kitchen::report::Format;

use super::{IGNORES_TERM, NO_FAILOVER, SLOW_START, assert_found, describe, names, project};
use crate::harness::Simulation;

#[test]
fn proxy_that_tries_one_replica_does_not_fail_over() {
    let reproducer = assert_found(NO_FAILOVER, "app", "fails-over stop app1");
    // On new machines, the other replica may have its role.
    assert!(reproducer.contains("- stop app2"), "{reproducer}");
}

#[test]
fn forced_stop_is_reduced_to_a_plain_one() {
    assert_found(IGNORES_TERM, "db, fail_on: any", "stops stop db");
}

#[needs("time")]
#[test]
fn hang_counts_only_behind_the_entrance() {
    let hang = ("curl lb,", "curl lb || sleep 99,");
    let results = project("fail_fast: true, fail_on: any", &[hang]).explore(|_| {});
    assert_eq!(describe(&results.findings), ["answers stop app1 app2"]);
    let results = project("only: lb, budget: 3m, fail_on: any", &[hang]).explore(|_| {});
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
fn service_without_ready_that_dies_is_found_although_the_check_passes() {
    let mut sim = project("only: db, fail_fast: true, budget: 2m", &[]);
    sim.edit("- {name: lb}", "- {name: lb}\n- {name: mailer}").edit(
        "  - kill db",
        "  - {step: exec mailer, command: service gives-up 1 db}\n  - {step: wait mailer, port: 80}\n  - kill db",
    );
    let results = sim.explore(|_| {});
    let finding = &results.findings[0];
    assert_eq!(finding.rule, "returns");
    assert!(finding.message.contains("mailer stops listening on 80"));
    let test = format!("test --file {}", finding.reproducer);
    sim.kitchen(&test).exits(10).prints("member-down");
    sim.edit("service gives-up 1 db", "service start");
    sim.kitchen(&test).succeeds();
}

#[test]
fn slow_recovery_is_a_delay_with_its_time() {
    let mut sim = project("only: db, budget: 1m", &[SLOW_START]);
    let results = sim.explore(|_| {});
    assert_eq!((results.cause(), results.unconfirmed.len()), (None, 0));
    assert!((39.0..42.0).contains(&results.delays[0].seconds));
    // No confirmation has needed new machines.
    assert_eq!(sim.calls(&["create"]).len(), 5);
    assert!(sim.report(Format::Terminal).contains("Delays"));
}

#[test]
fn suspicion_is_shown_at_once_and_withdrawn_with_a_reason() {
    for (start, reason) in [
        ("later 20", "It has ended by itself."),
        ("later 40", "It is only a delay"),
    ] {
        let mut sim = project("experiments: stop db", &[SLOW_START, ("later 40", start)]);
        assert_eq!(sim.explore(|_| {}).cause(), None);
        let (_, later) = sim.progress.split_once("Suspicion (recovers)").unwrap();
        let note = format!("No longer suspected: stop db. {reason}");
        assert!(later.contains(&note), "{later}");
    }
}

#[test]
fn delay_fails_only_on_request_or_beyond_a_limit_of_the_user() {
    for (settings, fails) in [
        ("fail_on: any", true),
        ("rules: {recovers: 30s}", true),
        ("rules: {recovers: 30s}, fail_on: damage", false),
        ("rules: {answers: 5s}", false),
    ] {
        let mut sim = project(
            &format!("only: db, experiments: stop db, {settings}"),
            &[SLOW_START],
        );
        let results = sim.explore(|options| options.gate = true);
        assert!(!results.delays.is_empty(), "{settings}");
        assert_eq!(results.cause().is_some(), fails, "{settings}");
        if fails {
            assert_eq!(describe(&results.findings), ["recovers stop db"]);
            assert_eq!(results.findings[0].severity(), Severity::Delay);
        }
    }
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
fn rules_can_be_switched_off() {
    let results = project(
        "experiments: stop, budget: 1m, fail_on: any, rules: {stops: false, fails_over: false}",
        &[IGNORES_TERM, NO_FAILOVER],
    )
    .explore(|_| {});
    assert!(names(&results).contains(&"stop db") && names(&results).contains(&"stop app1"));
    assert_eq!(results.cause(), None);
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
