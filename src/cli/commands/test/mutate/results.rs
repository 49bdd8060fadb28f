//! The result of each change, as the JSON output has it.

use banquet_core::matrix::WeakPass;
use banquet_core::plan::Mutation;
use banquet_core::run::Cause;
use banquet_core::verdict::text::path;
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Finding {
    /// The test failed, as it should.
    Noticed,
    /// The test passed.
    Unnoticed,
    /// The infrastructure failed, or the run was interrupted.
    Undecided,
    /// The driver cannot make this change.
    Skipped,
}

#[derive(Debug, Serialize)]
pub(super) struct Report {
    pub subject: String,
    #[serde(flatten)]
    pub mutation: Mutation,
    pub result: Finding,
    pub message: String,
    #[serde(skip)]
    pub cause: Option<Cause>,
}

/// A check that no change made fail.
#[derive(Debug, Serialize)]
pub(super) struct Warning {
    pub subject: String,
    #[serde(flatten)]
    pub weak_pass: WeakPass,
}

pub(super) fn describe_change(mutation: &Mutation) -> String {
    match mutation {
        Mutation::SkipConverge { step, .. } if step.is_empty() => "without its converge".into(),
        Mutation::SkipConverge { suite, step } => {
            format!("without step {} (converge {suite})", path(step))
        }
        Mutation::SwitchOff { suite, before_step } => {
            format!("with {suite} off before step {before_step}")
        }
    }
}
