//! How one step, phase or test ended.

use std::time::Duration;

use crate::event::{Cause, Failure, Outcome};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::verdict::text::path;

/// How something ended.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Ended {
    /// It did what it should.
    Passed,
    /// A block of steps of which the command runs a part: what ran passed, the rest was left out.
    Partly,
    /// It failed, and was allowed to.
    Allowed,
    /// It was not done, for a reason.
    Skipped,
    /// It was not reached.
    #[default]
    NotRun,
    /// The record ends while it goes on.
    Unfinished,
    /// The run was asked to stop.
    Stopped,
    /// It did not do what it should.
    Failed,
}

/// A step, or an action outside of steps.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Part {
    /// Counts what the subject has begun, from 0; tests name it.
    pub number: usize,
    /// Path of the step: `[2, 1]` is the first in the block that is second. Empty for actions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step: Vec<usize>,
    /// Whether other steps are in it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub block: bool,
    /// Text or name of the step, or the action's word.
    pub title: String,
    /// The word of the step in the file. It differs from `action` only for a fault of the user, whose name it is.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub word: String,
    /// The kind of step or block, such as `verify`, `probe` or `during`. It is `fault` for a fault of the user.
    pub action: String,
    /// The member, where it is of one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// When it began; none where it was not reached.
    pub started: Option<Timestamp>,
    /// How long all attempts took.
    pub seconds: f64,
    /// How it ended.
    pub result: Ended,
    /// Number of attempts, the last one included.
    pub attempts: u32,
    /// Whether it passed only when it was tried again.
    pub flaky: bool,
    /// Why it failed, or was allowed to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// Why it was skipped; what was left out of it, where it was partly run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Why earlier attempts failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retried: Vec<Failure>,
    /// Whether it failed as `expect_failure` demands.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expected_failure: bool,
}

/// A test as the verifier's tool counts them. Of several attempts the last counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Test {
    /// The tool's name for it.
    pub name: String,
    /// Name of the member that was tested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// [`Part::number`] of what it belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<usize>,
    /// How it ended.
    pub result: Ended,
    /// How long it took, where the tool reports it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds: Option<f64>,
    /// What the tool said about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// Whether it failed in an earlier attempt.
    pub flaky: bool,
    /// What the tool said in earlier attempts, in which it failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retried: Vec<String>,
    /// Whether it failed as `expect_failure` demands.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expected_failure: bool,
}

impl Ended {
    /// The word for people.
    pub fn word(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Partly => "partly run",
            Self::Allowed => "allowed",
            Self::Skipped => "skipped",
            Self::NotRun => "not run",
            Self::Unfinished => "unfinished",
            Self::Stopped => "stopped",
            Self::Failed => "failed",
        }
    }

    pub(super) fn of(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Passed | Outcome::Reused(_) => Self::Passed,
            Outcome::Partly(_) => Self::Partly,
            Outcome::Allowed(_) => Self::Allowed,
            Outcome::Failed(failure) if failure.cause == Cause::Interrupted => Self::Stopped,
            Outcome::Failed(_) => Self::Failed,
            Outcome::Skipped(_) => Self::Skipped,
        }
    }
}

impl Part {
    /// `2.1 wait web`: number and title of a step, else the action's word.
    pub fn headline(&self) -> String {
        if self.step.is_empty() {
            self.title.clone()
        } else {
            format!("{} {}", path(&self.step), self.title)
        }
    }
}

/// To the millisecond: what is shorter says nothing about machines.
pub(super) fn seconds(duration: Duration) -> f64 {
    (duration.as_secs_f64() * 1000.0).round() / 1000.0
}

/// Seconds as a duration; none below zero.
pub fn duration(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}
