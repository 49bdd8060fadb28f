//! A failure, and how errors of plugins, of the state and of names become one.

use banquet_sdk::{Context, Error, ErrorKind, Residue, wording};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::matrix::{Kind, Step};

/// Why something failed.
// `record::legacy` implements `Deserialize`, because earlier releases stored no `kind`.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
pub struct Failure {
    /// Which of the causes; decides the exit code.
    pub cause: Cause,
    /// Records of earlier releases lack it.
    #[serde(default)]
    pub kind: FailureKind,
    /// One sentence: what was being done, to whom, what the tool said.
    pub message: String,
    /// What to do next.
    #[serde(default)]
    pub hints: Vec<String>,
    /// It is the answer that the step asks for, and the answer is no: a test failed, a command ended
    /// otherwise than expected, a condition did not hold. Only this is what `expect_failure` expects.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verdict: bool,
    /// The exit code of the command that failed, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<i32>,
}

/// The causes of a failure. Each has its own exit code.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// A verifier said no, or an `exec`, `run` or `wait` step did not get what it asked for.
    Verify,
    /// A provisioner failed.
    Converge,
    /// A machine, an engine, a network failed.
    Infrastructure,
    /// A time limit passed.
    Timeout,
    /// The configuration is wrong.
    Config,
    /// The run was interrupted.
    Interrupted,
    /// A fault of the program itself.
    Internal,
}

impl Cause {
    /// The cause of a plugin's error, if the user's own code fails with the cause `action`.
    pub fn from_error(error: &Error, action: Self) -> Self {
        match error.kind {
            ErrorKind::Config | ErrorKind::Unsupported => Self::Config,
            ErrorKind::Machine => Self::Infrastructure,
            ErrorKind::Action => action,
            ErrorKind::Timeout => Self::Timeout,
            ErrorKind::Cancelled => Self::Interrupted,
            ErrorKind::Internal => Self::Internal,
        }
    }

    /// The word for it, as it is written in records.
    pub fn word(self) -> &'static str {
        match self {
            Self::Verify => "verify",
            Self::Converge => "converge",
            Self::Infrastructure => "infrastructure",
            Self::Timeout => "timeout",
            Self::Config => "config",
            Self::Interrupted => "interrupted",
            Self::Internal => "internal",
        }
    }
}

/// Marks the failures that the engine and the reports treat specially.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FailureKind {
    /// None of the others.
    #[default]
    Ordinary,
    /// All steps passed, but there is a warning that fails every run.
    Warning,
    /// All steps passed, but there is a warning that fails only a gate.
    Gate,
    /// A step failed, but not for the reason that its `expect_failure` states.
    OtherReason,
    /// The kitchen itself stood still, which can explain the failure.
    Stalled,
    /// A fault cannot be set on this member.
    Refusal,
    /// It only follows from the failure of another member, which has the details.
    Consequence,
}

impl Failure {
    /// A failure of the ordinary kind, without hints.
    pub fn new(cause: Cause, message: impl Into<String>) -> Self {
        Self {
            cause,
            message: wording::without_os_codes(&message.into()).into_owned(),
            hints: Vec::new(),
            verdict: false,
            kind: FailureKind::Ordinary,
            exit_code: None,
        }
    }

    /// A step's own answer, which is no.
    pub(crate) fn verdict(cause: Cause, message: impl Into<String>) -> Self {
        Self::new(cause, message).with_verdict(true)
    }

    /// The configuration or the image of a member does not allow a fault.
    pub(crate) fn refusal(message: impl Into<String>) -> Self {
        Self::new(Cause::Config, message).with_kind(FailureKind::Refusal)
    }

    pub(crate) fn with_verdict(self, verdict: bool) -> Self {
        Self { verdict, ..self }
    }

    pub(crate) fn with_kind(self, kind: FailureKind) -> Self {
        Self { kind, ..self }
    }

    pub(crate) fn with_exit_code(self, exit_code: Option<i32>) -> Self {
        Self { exit_code, ..self }
    }

    pub(crate) fn interrupted() -> Self {
        Self::new(Cause::Interrupted, "interrupted")
    }

    /// The failure that `error` is, where the user's own code has cause `action`.
    pub(crate) fn of(action: Cause, error: Error) -> Self {
        let cause = Cause::from_error(&error, action);
        let left = match error.residue {
            Residue::Nothing => None,
            Residue::Resources(resources) => Some(resources.join(", ")),
            Residue::Unknown => Some("whatever the plugin had begun".into()),
        };
        let left = left
            .filter(|_| cause != Cause::Interrupted)
            .map(|left| format!("Until the instance is destroyed, this may remain: {left}."));
        Self {
            cause,
            kind: if error.is_consequence {
                FailureKind::Consequence
            } else {
                FailureKind::Ordinary
            },
            exit_code: error.exit_code,
            message: error.message,
            hints: error.hints.into_iter().chain(left).collect(),
            verdict: false,
        }
    }

    /// Of a step that asks the driver for something. A refusal is the step's answer only where the
    /// step itself must fail: a block that must fail expects that of its checks.
    pub(crate) fn of_driver(self, step: &Step) -> Self {
        let verdict = matches!(self.cause, Cause::Infrastructure | Cause::Verify)
            && step.options.expect_failure;
        self.with_verdict(verdict)
    }

    /// Of two failures the first, unless `expect_failure` or `allow_failure` would hide the other
    /// behind it.
    pub(crate) fn or_worse(self, other: Self) -> Self {
        let weight = |it: &Self| {
            (
                matches!(it.cause, Cause::Config | Cause::Internal),
                !it.verdict && it.cause != Cause::Interrupted,
            )
        };
        if weight(&other) > weight(&self) {
            other
        } else {
            self
        }
    }

    pub(crate) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    pub(crate) fn with_hints(mut self, hints: impl IntoIterator<Item: Into<String>>) -> Self {
        self.hints.extend(hints.into_iter().map(Into::into));
        self
    }

    /// Whether all steps passed, and a warning failed the task.
    pub fn is_weak_pass(&self) -> bool {
        matches!(self.kind, FailureKind::Warning | FailureKind::Gate)
    }

    /// Whether the task would have passed without a gate.
    pub fn is_gate_refusal(&self) -> bool {
        self.kind == FailureKind::Gate
    }

    /// Whether the message already has the text of `line`, which has the form `member | text`.
    pub(crate) fn quotes(&self, line: &str) -> bool {
        let text = line.split_once(" | ").map_or(line, |(_, text)| text);
        self.message.lines().any(|own| own.trim() == text.trim())
    }

    /// Whether another attempt may do better, and `allow_failure` lets it pass.
    pub(crate) fn may_pass(&self) -> bool {
        self.kind == FailureKind::Refusal
            || !matches!(
                self.cause,
                Cause::Interrupted | Cause::Config | Cause::Internal
            )
    }

    /// An error of a call to a driver.
    pub(crate) fn driver(error: Error, cx: &Context) -> Self {
        Self::plugin(Cause::Infrastructure, error, cx, Kind::Driver)
    }

    /// Puts `PREFIX: ` before the message.
    pub(crate) fn prefixed(mut self, prefix: impl std::fmt::Display) -> Self {
        self.message = format!("{prefix}: {}", self.message);
        self
    }

    /// A plugin's error; one about a key says where the key is written.
    pub(crate) fn plugin(
        action: Cause,
        error: banquet_sdk::Error,
        cx: &Context,
        kind: Kind,
    ) -> Self {
        let key = error.key.clone();
        let mut failure = Self::of(action, error);
        if let Some(key) = key {
            let name = key.trim_start_matches('/').replace('/', ".");
            let place = cx
                .section
                .origin(&key)
                .map(|at| format!(" ({at})"))
                .unwrap_or_default();
            failure.message = format!("{} `{name}`{place}: {}", kind.key(), failure.message);
        }
        failure
    }
}

impl From<crate::state::Error> for Failure {
    fn from(error: crate::state::Error) -> Self {
        Self {
            message: error.to_string(),
            ..banquet_sdk::Error::from(error).into()
        }
    }
}

impl From<crate::registry::Unknown> for Failure {
    fn from(unknown: crate::registry::Unknown) -> Self {
        Self::new(Cause::Config, unknown.to_string()).hint(unknown.hint())
    }
}

impl From<banquet_sdk::Error> for Failure {
    fn from(error: banquet_sdk::Error) -> Self {
        Self::of(Cause::Infrastructure, error)
    }
}

impl From<tokio::task::JoinError> for Failure {
    fn from(error: tokio::task::JoinError) -> Self {
        Self::new(Cause::Internal, error.to_string())
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        banquet_sdk::Error::from(error).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_names_what_the_plugin_left_behind() {
        let hints =
            |residue| Failure::of(Cause::Verify, Error::machine("no").residue(residue)).hints;
        assert_eq!(hints(Residue::Nothing), [""; 0]);
        assert_eq!(
            hints(Residue::Resources(vec!["machine i-1".into()])),
            ["Until the instance is destroyed, this may remain: machine i-1."]
        );
    }

    #[test]
    fn consequence_of_another_members_error_has_its_kind() {
        let error = Error {
            is_consequence: true,
            ..Error::machine("the cluster did not start")
        };
        assert_eq!(Failure::from(error).kind, FailureKind::Consequence);
    }

    #[test]
    fn only_a_whole_line_of_the_message_counts_as_quoted() {
        let failure = Failure::new(Cause::Verify, "migrate has exited:\n  KeyError: 'price'");
        assert!(failure.quotes("migrate | KeyError: 'price'"));
        assert!(!failure.quotes("migrate | KeyError"));
    }
}
