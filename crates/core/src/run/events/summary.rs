//! How a run, its subjects and their steps ended.

use std::path::PathBuf;
use std::time::Duration;

use crate::event::{Outcome, RunVerdict};
use banquet_sdk::names::RunId;

/// How a run ended.
#[derive(Clone, Debug)]
pub struct Summary {
    pub run: RunId,
    /// Every subject, in the order of the plan.
    pub subjects: Vec<SubjectSummary>,
    /// How long it took.
    pub duration: Duration,
}

/// How the work on a subject ended.
#[derive(Clone, Debug)]
pub struct SubjectSummary {
    pub name: String,
    /// Whether it passed, and if not, why.
    pub outcome: Outcome,
    /// The time of the clock from its start to its end.
    pub duration: Duration,
    /// Its numbered steps that ended, in order.
    pub steps: Vec<StepSummary>,
    /// The log files of its members.
    pub logs: Vec<PathBuf>,
}

/// How a step ended.
#[derive(Clone, Debug)]
pub struct StepSummary {
    /// Counts from 1.
    pub number: usize,
    /// Its text or name.
    pub title: String,
    /// Whether it passed, and if not, why.
    pub outcome: Outcome,
    /// How long it took.
    pub duration: Duration,
}

impl RunVerdict {
    /// Of subjects that have all ended.
    pub(crate) fn of(subjects: &[SubjectSummary]) -> Self {
        let mut verdict = Self {
            passed: true,
            ..Self::default()
        };
        for subject in subjects {
            match &subject.outcome {
                Outcome::Failed(failure) => {
                    verdict.passed = false;
                    verdict.cause = verdict.cause.max(Some(failure.cause));
                    verdict.failed.push(subject.name.clone());
                }
                Outcome::Skipped(_) => verdict.skipped.push(subject.name.clone()),
                _ => {}
            }
        }
        verdict
    }
}
