//! The live view at moments of synthetic runs.

use jiff::Timestamp;

use super::super::sample::{SampleRun, cluster, faults, instance};
use super::super::stored::expected;
use super::super::terminal::view::view;
use super::super::*;
use super::recorded;

#[test]
fn the_view_says_what_runs_and_fits() {
    let mut progress = Progress::default();
    let events = cluster().events;
    events[..events.len() - 5]
        .iter()
        .for_each(|event| progress.event(event));
    let now = Timestamp::from_second(1_700_000_100).expect("a time");
    let none = expected::Expected::default();
    insta::assert_snapshot!(view(&progress, None, &none, now, 80, 24));
    let narrow = view(&progress, None, &none, now, 20, 4);
    assert_eq!(narrow.lines().count(), 2, "{narrow}");
    assert!(
        narrow.lines().all(|line| line.chars().count() < 20),
        "{narrow}"
    );
}

/// What is expected after one run of [`instance`].
fn of_a_run() -> expected::Expected {
    let (_dir, runs) = recorded(&instance());
    expected::Expected::read(&runs)
}

#[test]
fn the_view_says_how_long_it_took_the_last_time_that_it_passed() {
    let expected = of_a_run();
    let mut progress = Progress::default();
    instance().events[..3]
        .iter()
        .for_each(|event| progress.event(event));
    let now = Timestamp::from_second(1_700_000_010).expect("a time");
    let seen = view(&progress, None, &expected, now, 80, 24);
    assert!(seen.ends_with("9s of about 1m05s"), "{seen}");
}

#[test]
fn what_is_expected_comes_from_runs_with_the_same_plan() {
    let expected = of_a_run();
    let now = Timestamp::from_second(1_700_000_010).expect("a time");
    let seen = |change: fn(&mut String, &mut Vec<String>)| {
        let mut progress = Progress::default();
        for event in &mut instance().events[..3] {
            if let EventKind::SubjectStarted { command, items, .. } = &mut event.kind {
                change(command, items);
            }
            progress.event(event);
        }
        view(&progress, None, &expected, now, 80, 24)
    };
    assert!(seen(|_, _| ()).contains("of about"));
    let partial = seen(|_, items| items.push("4".into()));
    assert!(!partial.contains("of about"), "{partial}");
    let other = seen(|command, _| *command = "converge".into());
    assert!(!other.contains("of about"), "{other}");
}

#[test]
fn a_member_that_is_killed_is_not_shown_as_verified() {
    let mut progress = Progress::default();
    let now = Timestamp::from_second(1_700_000_010).expect("a time");
    let none = expected::Expected::default();
    let mut sample = faults();
    let verified = sample::place("app", "web1", &[]);
    let mut before = SampleRun::new(&[]);
    before.does(verified, "verify");
    let at = 2;
    sample.events.splice(at..at, before.events.split_off(1));
    let mut seen = Vec::new();
    for event in &sample.events {
        progress.event(event);
        seen.push(view(&progress, None, &none, now, 80, 24));
    }
    let states: Vec<&str> = seen
        .iter()
        .filter_map(|seen| seen.lines().last()?.strip_prefix("  web1  "))
        .collect();
    let of = |state: &str| states.iter().position(|it| *it == state);
    assert!(of("verified") < of("killed"), "{states:?}");
    assert!(
        of("killed").is_some() && states.last() == Some(&"verified"),
        "{states:?}"
    );
}

#[test]
fn the_view_shows_faults_in_force_and_heartbeats() {
    let mut progress = Progress::default();
    let now = Timestamp::from_second(1_700_000_010).expect("a time");
    let none = expected::Expected::default();
    let mut seen = Vec::new();
    for event in &faults().events {
        progress.event(event);
        seen.push(view(&progress, None, &none, now, 80, 24));
    }
    insta::assert_snapshot!(seen[5]);
    let [healed, ended] = [&seen[6], &seen[7]];
    assert!(
        !healed.contains("in force") && healed.contains("60 sent"),
        "{healed}"
    );
    assert!(!ended.contains("60 sent"), "{ended}");
}

#[test]
fn on_a_narrow_terminal_names_are_cut_and_figures_stay() {
    let mut progress = Progress::default();
    let now = Timestamp::from_second(1_700_000_100).expect("a time");
    faults().events[..6]
        .iter()
        .for_each(|event| progress.event(event));
    let none = expected::Expected::default();
    insta::assert_snapshot!(view(&progress, None, &none, now, 40, 24));
}
