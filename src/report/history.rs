//! How each test has ended over several runs.

use std::collections::BTreeMap;

use banquet_core::verdict::{Ended, Kind, Verdict};
use serde::Serialize;

/// The results of all tests, by class and name.
#[derive(Default)]
pub struct History(BTreeMap<(String, String), Results>);

#[derive(Default)]
struct Results {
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
            for case in subject.cases.iter().filter(|it| it.kind == Kind::Test) {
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
            a.stability.cmp(&b.stability).then(by_rate)
        });
        tests
    }
}

fn summarize(((class, name), mut results): ((String, String), Results)) -> TestHistory {
    results.seconds.sort_by(f64::total_cmp);
    let (runs, failures) = (results.seconds.len(), results.failed + results.retried);
    TestHistory {
        class,
        name,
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
