//! Decides what has passed. The `rules` judge the plan and the observations of a run, and their
//! results become events. [`progress`] folds all events, and a [`Verdict`] is the result as plain data:
//! it is stored beside the record, and the exit code and all reports are made from it.

mod approval;
mod blocks;
mod case;
mod cases;
mod faults;
mod lasting;
mod of;
mod part;
pub mod progress;
pub(crate) mod rules;
pub mod stored;
pub mod text;

use std::collections::HashSet;

use crate::event::{Cause, Failure};
use crate::matrix::{PlatformChoice, WeakPass};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use approval::Approval;
pub use case::{Case, Counts, Kind};
pub use cases::{OTHERS, UNTESTED};
pub use faults::{Fault, Heartbeat, Outage, moment};

pub use part::{Ended, Part, Test, duration};

/// What came of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Verdict {
    /// Version of the record's form.
    pub record: u32,
    /// Id of the run.
    pub run: String,
    /// Version of the program that ran.
    pub version: String,
    /// When the run began.
    pub started: Option<Timestamp>,
    /// How long it took, up to the last event if it has no end.
    pub seconds: f64,
    /// How it ended.
    pub result: Ended,
    /// The most important cause of what failed; decides the exit code.
    pub cause: Option<Cause>,
    /// Names of the platforms of its subjects.
    pub platforms: Vec<String>,
    /// How the tests of all subjects ended.
    pub tests: Counts,
    /// Clusters, and instances by themselves, in the order in which they began.
    pub subjects: Vec<Subject>,
}

/// A cluster, or an instance by itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Subject {
    /// Name of the cluster or instance.
    pub name: String,
    pub cluster: bool,
    /// Name of its multisuite; of an instance by itself that of its suite.
    pub suite: String,
    pub platform: String,
    /// The platform of each key, if its multisuite has `platforms`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub combination: Vec<PlatformChoice>,
    /// The command's word (`test`).
    pub command: String,
    /// What the plan had, in order: actions of all members by their word, steps by their number.
    pub items: Vec<String>,
    /// Names of its members.
    pub members: Vec<String>,
    /// The suite of each member, in the same order.
    pub suites: Vec<String>,
    /// When work on it began.
    pub started: Timestamp,
    /// How long that took.
    pub seconds: f64,
    /// How it ended.
    pub result: Ended,
    /// Why it failed, where no part of it says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// Why it was skipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether a part of it passed only when it was tried again.
    pub flaky: bool,
    /// Steps, and actions outside of steps, in the order in which they began.
    pub parts: Vec<Part>,
    /// What verifiers counted.
    pub tests: Vec<Test>,
    /// Parts and tests as build servers follow them from run to run.
    pub cases: Vec<Case>,
    /// What it was put through, in the order in which it was set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
    /// What was asked of it meanwhile, in the order in which that began.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub heartbeats: Vec<Heartbeat>,
    /// Absolute paths of the histories of workloads, and of the files from `collect` and `fetch`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Checks that passed without showing what they claim.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<WeakPass>,
    /// The questions of its steps `approve`, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<Approval>,
}

impl Verdict {
    /// The steps and actions that failed, without the blocks that failed by them.
    pub fn failed(&self) -> Vec<(&Subject, &Part)> {
        let mut failed = Vec::new();
        for subject in &self.subjects {
            let parts = subject.parts.iter();
            let bad: Vec<&Part> = parts.filter(|it| it.result == Ended::Failed).collect();
            let mut reported: HashSet<&[usize]> = HashSet::new();
            for part in bad.iter().copied() {
                reported.extend((0..part.step.len()).map(|depth| &part.step[..depth]));
            }
            let innermost = bad
                .into_iter()
                .filter(|it| !(it.block && reported.contains(&it.step[..])));
            failed.extend(innermost.map(|part| (subject, part)));
        }
        failed
    }

    pub fn warning_count(&self) -> usize {
        self.subjects
            .iter()
            .map(|subject| subject.warnings.len())
            .sum()
    }

    /// Whether anything passed only when it was tried again.
    pub fn flaky(&self) -> bool {
        self.subjects.iter().any(|subject| subject.flaky)
    }
}

impl Subject {
    /// The part of this number: they are in the order of their numbers.
    pub fn part(&self, number: usize) -> Option<&Part> {
        let index = self.parts.binary_search_by_key(&number, |part| part.number);
        index.ok().map(|index| &self.parts[index])
    }
}
