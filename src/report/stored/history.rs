//! How each test and step has ended over several runs.

use std::collections::BTreeMap;

use banquet_core::verdict::{Case, Ended, Kind, OTHERS, Subject, Verdict};
use serde::Serialize;

/// The results of all tests, by class and name.
#[derive(Default)]
pub struct History(BTreeMap<(String, String), Results>);

#[derive(Default)]
struct Results {
    is_test: bool,
    seconds: Vec<f64>,
    failed: usize,
    retried: usize,
    last_failure: Option<String>,
}

/// In the order of the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Stability {
    /// It has both failed and passed.
    Flaky,
    Failing,
    Stable,
}

#[derive(Debug, Serialize)]
pub struct TestHistory {
    pub class: String,
    pub name: String,
    /// False for other steps, such as a converge or a fault.
    pub is_test: bool,
    pub stability: Stability,
    /// The runs in which it passed or failed.
    pub runs: usize,
    pub failed: usize,
    /// The runs in which it passed only after a retry.
    pub retried: usize,
    /// `failed` and `retried` as a fraction of `runs`.
    pub failure_rate: f64,
    pub median_seconds: f64,
    pub longest_seconds: f64,
    /// The newest run that counts in `failure_rate`.
    pub last_failure: Option<String>,
}

impl History {
    /// Adds a run. Add the newest first.
    pub fn add(&mut self, verdict: &Verdict) {
        for subject in &verdict.subjects {
            for case in subject.cases.iter().flat_map(|it| split_steps(subject, it)) {
                let has_failed = case.result == Ended::Failed;
                // A step that `--reuse` skipped has the result of an earlier run, and a reason.
                let mut parts = case.parts.iter().filter_map(|number| subject.part(*number));
                let has_passed =
                    case.result == Ended::Passed && parts.all(|it| it.reason.is_none());
                if !has_failed && !has_passed {
                    continue;
                }
                let results = self
                    .0
                    .entry((case.class.clone(), case.name.clone()))
                    .or_default();
                results.is_test |= case.kind == Kind::Test;
                results.seconds.push(case.seconds);
                results.failed += usize::from(has_failed);
                results.retried += usize::from(has_passed && case.flaky);
                if has_failed || case.flaky {
                    results
                        .last_failure
                        .get_or_insert_with(|| verdict.run.clone());
                }
            }
        }
    }

    /// The flaky tests first, then those that always fail; each group by its failure rate.
    pub fn into_tests(self) -> Vec<TestHistory> {
        let mut tests: Vec<TestHistory> = self.0.into_iter().map(summarize).collect();
        tests.sort_by(|a, b| {
            let by_rate = b.failure_rate.total_cmp(&a.failure_rate);
            a.stability
                .cmp(&b.stability)
                .then(by_rate)
                .then(b.is_test.cmp(&a.is_test))
        });
        tests
    }
}

/// Reports have one case for all faults and pauses. Here each of them has its own.
fn split_steps(subject: &Subject, case: &Case) -> Vec<Case> {
    if case.kind != Kind::Phase || case.name != OTHERS {
        return vec![case.clone()];
    }
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let parts = case.parts.iter().filter_map(|number| subject.part(*number));
    let steps = parts
        .filter(|it| !it.block || it.attempts > 1)
        .map(|part| Case {
            class: case.class.clone(),
            name: match counts
                .entry(&part.title)
                .and_modify(|it| *it += 1)
                .or_insert(1)
            {
                1 => part.title.clone(),
                count => format!("{} ({count})", part.title),
            },
            kind: Kind::Phase,
            result: part.result,
            seconds: part.seconds,
            flaky: part.flaky,
            parts: vec![part.number],
            test: None,
        });
    steps.collect()
}

fn summarize(((class, name), mut results): ((String, String), Results)) -> TestHistory {
    results.seconds.sort_by(f64::total_cmp);
    let (runs, failures) = (results.seconds.len(), results.failed + results.retried);
    TestHistory {
        class,
        name,
        is_test: results.is_test,
        stability: match failures {
            0 => Stability::Stable,
            _ if results.failed == runs => Stability::Failing,
            _ => Stability::Flaky,
        },
        runs,
        failed: results.failed,
        retried: results.retried,
        failure_rate: failures as f64 / runs as f64,
        median_seconds: results.seconds[(runs - 1) / 2].midpoint(results.seconds[runs / 2]),
        longest_seconds: results.seconds[runs - 1],
        last_failure: results.last_failure,
    }
}
