//! Collects what the checks do in the changed tests of `--mutate`. `engine/mutated` writes here.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use super::mutex::locked;
use crate::event::Failure;
use crate::matrix::{TimeLimit, WeakPass};
use crate::plan::{Mutation, Task};
use crate::verdict::rules::mutation::{
    CheckResult, CheckResults, checks_that_never_failed, list_checks,
};

/// The results of the checks of one task, over all its mutations. Clones share them.
#[derive(Clone, Debug)]
pub struct CheckCoverage {
    results: Arc<Mutex<CheckResults>>,
    /// For steps without a limit, which could wait forever for what the change has removed.
    pub(super) step_limit: TimeLimit,
}

impl CheckCoverage {
    /// `duration` is that of the unchanged test.
    pub fn new(task: &Task, duration: Duration) -> Self {
        Self {
            results: Arc::new(Mutex::new(list_checks(task))),
            step_limit: TimeLimit::new(
                Duration::from_secs(60) + duration * 5,
                "the limit of `--mutate`",
            ),
        }
    }

    /// The value of [`Control::mutated_run`](super::Control::mutated_run) for one run with `mutation`.
    pub fn begin_run(&self, mutation: &Mutation) -> MutatedRun {
        MutatedRun {
            coverage: self.clone(),
            mutation: mutation.clone(),
            first_failure: Arc::default(),
        }
    }

    /// A warning for each check of `task` that has failed in none of the runs.
    pub fn warnings(&self, task: &Task) -> Vec<WeakPass> {
        checks_that_never_failed(task, &locked(&self.results))
    }

    pub(super) fn record(&self, path: &[usize], result: CheckResult) {
        if let Some(known) = locked(&self.results).get_mut(path) {
            *known = result.max(*known);
        }
    }

    /// Whether the check at `path` has yet to fail.
    pub(super) fn is_open(&self, path: &[usize]) -> bool {
        locked(&self.results)
            .get(path)
            .is_some_and(|it| *it != CheckResult::Failed)
    }

    /// Whether a check in or after the numbered step `first` has yet to fail.
    pub(super) fn has_open_check_from(&self, first: usize) -> bool {
        locked(&self.results)
            .range(vec![first]..)
            .any(|(_, it)| *it != CheckResult::Failed)
    }
}

/// A run that goes on after a failure while later checks have yet to fail.
#[derive(Clone, Debug)]
pub struct MutatedRun {
    pub(super) coverage: CheckCoverage,
    pub(super) mutation: Mutation,
    pub(super) first_failure: Arc<OnceLock<Failure>>,
}

impl MutatedRun {
    /// The failure of a check or converge that would have ended an ordinary run.
    pub fn first_failure(&self) -> Option<&Failure> {
        self.first_failure.get()
    }
}
