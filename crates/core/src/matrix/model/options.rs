//! The keys that every step and block can have.

use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;

use super::choice::Choice;
use super::kind::Kind;
use super::time_limit::TimeLimit;
use super::weak_pass::WarningCode;

/// How often a step is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Repeat {
    /// At most so many rounds; none: without end.
    pub times: Option<u32>,
    /// Whether the first round that fails is the last one.
    pub until_failure: bool,
}

/// Its JSON is hashed for `--reuse`, without the fields that do not change what a step does.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StepOptions {
    /// A label; for `verify` also the name under which tests are looked up.
    pub name: Option<String>,
    /// Longest time of one attempt, as written.
    pub timeout: Option<Duration>,
    /// The limit of one attempt: `timeout`, else that of the action or of all steps.
    #[serde(skip)]
    pub limit: Option<TimeLimit>,
    /// Further attempts after a failed one.
    pub retries: u32,
    /// Pause between attempts.
    pub retry_wait: Duration,
    /// Done several times.
    pub repeat: Option<Repeat>,
    /// A failure is a warning.
    pub allow_failure: bool,
    /// The step must fail.
    pub expect_failure: bool,
    /// The converge must change nothing.
    pub idempotent: bool,
    /// Where the files of the machine show what the converge changed: the paths that may change.
    pub files_except: Option<Vec<String>>,
    /// The directory of the verify's tests, below `test_base_path`.
    pub tests_dir: Option<String>,
    /// A verify that ran no test is skipped, and has not failed.
    pub allow_empty: bool,
    /// With `--reuse`, a snapshot is kept after the step.
    #[serde(skip)]
    pub checkpoint: bool,
    /// `reuse: false`: the step and all after it always run.
    pub always: bool,
    /// More files and directories of the workstation on which the step depends.
    pub reads: Option<Vec<String>>,
    /// The map form of `expect_failure`.
    pub failure_reason: Option<FailureReason>,
    /// Weak passes in this step that are not reported.
    pub accepted_warnings: Vec<WarningCode>,
    /// Whether `--mutate` leaves the step alone, because it has `mutate: false`.
    pub is_exempt_from_mutation: bool,
    /// Settings that the step does not inherit, because it sets their alternative: the kind and the
    /// name of the plugin, and the key.
    #[serde(skip)]
    pub replaced_settings: Vec<(Kind, String, &'static str)>,
    /// Set on the block that a step with several members becomes, and on each step in that block.
    pub group: Option<Arc<StepGroup>>,
}

impl StepOptions {
    /// The `name` as the file has it. The steps of a group add their suite to it.
    pub(crate) fn written_name(&self) -> Option<&String> {
        match &self.group {
            Some(group) => group.name.as_ref(),
            None => self.name.as_ref(),
        }
    }
}

/// A step that names several members, such as `converge db1 db2` or `wait web*`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StepGroup {
    /// The step as written.
    pub text: String,
    pub name: Option<String>,
    /// If not empty, these choose the members when the step runs, and the others are skipped.
    pub choices: Vec<Choice>,
}

/// How a step must fail. Texts may hold expressions, and are searched in both output streams.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct FailureReason {
    pub exit_code: Option<i32>,
    pub contains: Option<String>,
    /// A regular expression.
    pub matches: Option<String>,
}
