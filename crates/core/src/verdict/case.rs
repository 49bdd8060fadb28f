//! A case of a report, and how many ended in which way.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::part::Ended;

/// A case as build servers follow it from run to run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Case {
    /// Multisuite, platform and member: `web.centos-7.web1`; of no member `web.centos-7.cluster`;
    /// of an instance by itself its suite and its platform.
    pub class: String,
    /// The step as written or its name, behind it the tool's name of the test. Equal ones of a class
    /// are counted: `verify web1 (2)`.
    pub name: String,
    pub kind: Kind,
    /// How it ended.
    pub result: Ended,
    /// How long it took.
    pub seconds: f64,
    /// Whether it passed only when it was tried again.
    pub flaky: bool,
    /// `Part::number` of what it is of; several where one case stands for all members, none where
    /// it is of the subject as a whole.
    pub parts: Vec<usize>,
    /// Index in the subject's `tests`: of a test, or of what says that a verify found none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<usize>,
}

/// What a case is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Work that is no test: creation, converges, faults, destruction.
    Phase,
    /// A `verify` step whose tests are cases of their own, and are counted.
    Verify,
    /// A test of a verifier's tool, or a step that checks something.
    Test,
}

/// How tests ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Counts {
    /// Passed, also when they were tried again.
    pub passed: usize,
    /// Tests that failed, and may not.
    pub failed: usize,
    /// Skipped by the tool, or failed as they may.
    pub skipped: usize,
    /// Of those that passed: only when they were tried again.
    pub flaky: usize,
    /// Not reached, or ended with the run.
    pub not_run: usize,
}

impl Counts {
    /// Of the tests among these cases.
    pub fn of<'a>(cases: impl Iterator<Item = &'a Case>) -> Self {
        let mut counts = Self::default();
        for case in cases.filter(|case| case.kind == Kind::Test) {
            counts.flaky += usize::from(case.flaky && case.result == Ended::Passed);
            *match case.result {
                Ended::Passed => &mut counts.passed,
                Ended::Failed | Ended::Unfinished => &mut counts.failed,
                Ended::Partly | Ended::Allowed | Ended::Skipped => &mut counts.skipped,
                Ended::NotRun | Ended::Stopped => &mut counts.not_run,
            } += 1;
        }
        counts
    }

    /// Tests that ran.
    pub fn ran(&self) -> usize {
        self.passed + self.failed + self.skipped
    }
}
