//! JUnit counts tests and failures as the terminal does.

use banquet_core::run::Outcome;
use banquet_sdk::{CaseStatus, TestCase};

use super::super::sample::{SampleRun, cluster, failure, place};
use super::super::*;
use super::again::again;

/// The attributes `tests`, `failures` and `errors` of the whole report.
fn junit_counts(replay: &Replay) -> [usize; 3] {
    let junit = replay.text(Format::Junit).unwrap();
    ["tests", "failures", "errors"].map(|name| {
        let (_, rest) = junit.split_once(&format!(" {name}=\"")).unwrap();
        rest.split_once('"').unwrap().0.parse().unwrap()
    })
}

/// After a converge, a verify runs `tests` and then fails with `cause`.
fn verify(tests: &[CaseStatus], cause: Cause) -> SampleRun {
    let at = |step| place("app", "web", &[step]);
    let failed = || Outcome::Failed(failure(cause, "exit code 1"));
    let mut sample = SampleRun::new(&["app"]);
    sample
        .subject(
            "app",
            "test",
            &["web"],
            &["converge web", "verify web", "exec web"],
        )
        .step(at(1), "converge web", 1)
        .stepped(at(1), "converge web", 1, Outcome::Passed)
        .step(at(2), "verify web", 1)
        .prints(at(2), "the tool's output");
    for (number, status) in tests.iter().enumerate() {
        let case = TestCase::new(format!("test {number}"), *status);
        sample.add(EventKind::TestFinished { place: at(2), case });
    }
    sample
        .stepped(at(2), "verify web", 1, failed())
        .finished("app", failed())
        .over();
    sample
}

#[test]
fn junit_has_the_tests_and_failures_of_the_terminal() {
    use CaseStatus::{Failed, Passed, Skipped};
    for sample in [
        cluster(),
        verify(&[Passed, Failed, Skipped, Failed], Cause::Verify),
        verify(&[], Cause::Timeout),
    ] {
        let (_directory, replay) = again(&sample);
        let tests = replay.verdict.tests;
        assert_eq!(junit_counts(&replay), [tests.ran(), tests.failed, 0]);
    }
}

#[test]
fn failed_test_has_the_hints_and_the_output_of_its_step() {
    let (_directory, replay) = again(&verify(&[CaseStatus::Failed], Cause::Verify));
    let junit = replay.text(Format::Junit).unwrap();
    let (case, rest) = junit.split_once("</testcase>").unwrap();
    assert!(
        case.contains("Look at the service") && case.contains("s output"),
        "{junit}"
    );
    assert!(
        rest.contains("converge web: passed") && rest.contains("exec web: not run"),
        "{junit}"
    );
}

#[test]
fn run_that_fails_without_a_failed_test_has_an_error() {
    let (_directory, replay) = again(&verify(&[CaseStatus::Passed], Cause::Verify));
    assert_eq!(junit_counts(&replay), [2, 0, 1]);
}
