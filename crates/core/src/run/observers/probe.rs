//! The result of one probe that did not find what it asked for.

use banquet_sdk::ExitStatus;

use super::mistake::is_mistake;

/// What was there in place of what is asked for.
pub(crate) struct Seen {
    pub text: String,
    /// Whether it answers the question: a command that could not be started does not.
    pub answered: bool,
    /// Of a command that has ended.
    pub exit_code: Option<i32>,
    /// Both streams of that command.
    pub output: String,
}

impl Seen {
    pub fn no(text: impl Into<String>) -> Self {
        let text = text.into();
        Self {
            text,
            answered: true,
            exit_code: None,
            output: String::new(),
        }
    }

    /// A command that did not exit with 0.
    pub fn exit(status: ExitStatus, out: &str, err: &str) -> Self {
        Self {
            text: format!("exit code {}: {}", status.0, last_line(out, err)),
            answered: status.is_own_code() && !err.lines().any(is_mistake),
            exit_code: Some(status.0),
            output: format!("{out}{err}"),
        }
    }
}

pub(crate) fn last_line(out: &str, err: &str) -> String {
    let lines = err.lines().rev().chain(out.lines().rev());
    lines
        .map(str::trim)
        .find(|line| !line.is_empty())
        .unwrap_or("no output")
        .into()
}

/// A regular expression over a body, whose lines have beginnings and ends.
pub(crate) fn pattern(text: &str) -> Result<regex::Regex, regex::Error> {
    regex::RegexBuilder::new(text).multi_line(true).build()
}
