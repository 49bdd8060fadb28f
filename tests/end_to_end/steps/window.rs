//! `window` of `rolling`.

use banquet_test_kit::Project;
use banquet_test_kit::needs;
use jiff::{SignedDuration, Timestamp};

use crate::serve::shop;

/// A rollout whose window opens at `from`, for an hour.
fn opening(from: Timestamp, options: &str) -> Project {
    let [from, until] =
        [from, from + SignedDuration::from_hours(1)].map(|it| it.strftime("%H:%M:%S").to_string());
    shop(&format!(
        "{{rolling: {{step: 'converge *', window: '{from}-{until} UTC'}}, {options}}}"
    ))
}

#[needs("time")]
#[test]
fn a_turn_begins_only_when_the_window_is_open() {
    let from = Timestamp::from_second(Timestamp::now().as_second() + 5).unwrap();
    let ran = opening(from, "").kitchen("test --format json").succeeds();
    let converge = ran
        .out
        .lines()
        .find(|it| it.contains("action_started") && it.contains("converge"));
    let event: serde_json::Value = serde_json::from_str(converge.unwrap()).unwrap();
    assert!(event["at"].as_str().unwrap().parse::<Timestamp>().unwrap() >= from);
}

#[test]
fn a_window_that_is_no_range_of_times_reaches_the_plugin() {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: dummy\ntransport: dummy\nprovisioner: {name: own}\nplatforms: [{name: p}]\n\
         suites: [{name: a}]\nmultisuites: [{name: m, steps: [{rolling: {step: converge a, window: 5m}}]}]",
    );
    project.kitchen("plan").prints("window: \"5m\"");
}

#[test]
fn the_wait_is_announced_and_ends_with_the_timeout_or_a_signal() {
    let later = Timestamp::now() + SignedDuration::from_hours(3);
    let ran = opening(later, "timeout: 2s")
        .kitchen("test")
        .complains(" 2s (`timeout`");
    assert_ne!(ran.prints_no("Converging").code, Some(0));
    let project = opening(later, "");
    project
        .kitchen("plan")
        .succeeds()
        .prints("at once, within ");
    project
        .start("test")
        .until("db waits for the window")
        .signal("TERM")
        .wait()
        .exits(130);
}
