//! What a plugin says when it fails.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::wording;

/// Shorthand for the result of every call of a plugin.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The cause of an error. It decides the exit code of the kitchen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ErrorKind {
    /// A value in the configuration is wrong or missing.
    Config,
    /// A machine, an engine, a network or a tool of the infrastructure failed.
    Machine,
    /// The user's own code (a script, a test) ran and failed.
    Action,
    /// A deadline passed.
    Timeout,
    /// The run was cancelled.
    Cancelled,
    /// The plugin cannot do what was asked.
    Unsupported,
    /// A bug in the kitchen or the plugin.
    Internal,
}

/// What a failed call left behind, which the kitchen names to the user beside the error.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Residue {
    /// Nothing new exists.
    #[default]
    Nothing,
    /// These resources may exist; each is in the state or carries this project's labels.
    Resources(Vec<String>),
    /// The plugin does not know what remains.
    Unknown,
}

/// An error of a plugin: a lower-case fragment that fits behind "failed to …", with what to do next.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    /// The cause, which decides the exit code.
    pub kind: ErrorKind,
    /// What went wrong, lower case, no full stop, without the instance's name.
    pub message: String,
    /// What the user can do, each a sentence.
    pub hints: Vec<String>,
    /// The key of the plugin's section that is at fault, as a JSON pointer (`/image`).
    pub key: Option<String>,
    /// What is left behind.
    pub residue: Residue,
    /// Exit code of the user's command, where one ran and failed.
    pub exit_code: Option<i32>,
    /// Whether the connection broke during the call. The command may or may not have run.
    pub lost: bool,
    /// Whether a path of the workstation is missing, which an earlier step may still create.
    pub missing: bool,
    /// Whether a converge changed something before it failed. `idempotent` then fails without a retry.
    pub has_changes: bool,
    /// Whether it only follows from the error of another member, which has the details.
    pub is_consequence: bool,
}

impl Error {
    /// An error of the given kind.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: wording::without_os_codes(&message.into()).into_owned(),
            hints: Vec::new(),
            key: None,
            residue: Residue::Nothing,
            exit_code: None,
            lost: false,
            missing: false,
            has_changes: false,
            is_consequence: false,
        }
    }

    /// A wrong or missing value at `key` (JSON pointer into the plugin's section).
    pub fn config(key: impl Into<String>, message: impl Into<String>) -> Self {
        let mut error = Self::new(ErrorKind::Config, message);
        error.key = Some(key.into());
        error
    }

    /// A path of the workstation that the value at `key` names, or that is looked up, is missing.
    pub fn missing(key: impl Into<String>, message: impl Into<String>) -> Self {
        let mut error = Self::config(key, message);
        error.missing = true;
        error
    }

    /// A machine, an engine or a network failed.
    pub fn machine(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Machine, message)
    }

    /// The connection to a machine broke while something was done.
    pub fn lost(message: impl Into<String>) -> Self {
        let mut error = Self::machine(message);
        error.lost = true;
        error
    }

    /// The user's code failed.
    pub fn action(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Action, message)
    }

    /// `what` did not happen within `limit`.
    pub fn timeout(what: impl std::fmt::Display, limit: Duration) -> Self {
        Self::new(
            ErrorKind::Timeout,
            format!("{what} took longer than {}", wording::time(limit)),
        )
    }

    /// The run was cancelled.
    pub fn cancelled() -> Self {
        Self::new(ErrorKind::Cancelled, "cancelled")
    }

    /// The plugin cannot do `what`.
    pub fn unsupported(what: impl Into<String>) -> Self {
        Self::new(ErrorKind::Unsupported, what)
    }

    /// Adds a sentence that says what to do.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Adds several hints.
    #[must_use]
    pub fn with_hints(mut self, hints: Vec<String>) -> Self {
        self.hints.extend(hints);
        self
    }

    /// Sets [`Error::has_changes`], and lists the changes in a hint.
    #[must_use]
    pub fn with_changes(mut self, changes: &[String]) -> Self {
        self.has_changes = true;
        self.hint(format!(
            "Before it failed, it changed: {}",
            changes.join("; ")
        ))
    }

    /// Says what is left behind.
    #[must_use]
    pub fn residue(mut self, residue: Residue) -> Self {
        self.residue = residue;
        self
    }

    /// Puts what was being done before the message: "start the container: no such image".
    #[must_use]
    pub fn while_doing(mut self, what: impl std::fmt::Display) -> Self {
        let message = format!("{what}: {}", self.message);
        self.message = wording::without_os_codes(&message).into_owned();
        self
    }
}

impl From<Error> for Finding {
    fn from(error: Error) -> Self {
        Self {
            advice: error.hints.join(" "),
            message: error.message,
        }
    }
}

impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Self {
        Self::machine(error.to_string())
    }
}

/// A problem that `kitchen doctor` found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// What is wrong.
    pub message: String,
    /// What to do.
    #[serde(default)]
    pub advice: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_that_passed_is_reported_without_the_digits_that_nobody_reads() {
        for (millis, expected) in [
            (60_001, "1m"),
            (59_999, "1m"),
            (1_234, "1.23s"),
            (300_004, "5m"),
            (25, "25ms"),
        ] {
            let error = Error::timeout("wait web", Duration::from_millis(millis));
            assert_eq!(
                error.message,
                format!("wait web took longer than {expected}")
            );
        }
    }
}
