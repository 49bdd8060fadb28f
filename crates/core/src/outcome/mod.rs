//! How a piece of work has ended. The released `Outcome` and `Failure` of events are made from these.

mod failure;

pub(crate) use failure::{Failure, FailureKind};

use crate::event;

/// An [`event::Outcome`] with the engine's own failures.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Outcome {
    Passed,
    Partly(Vec<String>),
    Reused(jiff::Timestamp),
    Allowed(Failure),
    Failed(Failure),
    Skipped(String),
}

impl From<Outcome> for event::Outcome {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Passed => Self::Passed,
            Outcome::Partly(left_out) => Self::Partly(left_out),
            Outcome::Reused(since) => Self::Reused(since),
            Outcome::Allowed(failure) => Self::Allowed(failure.into()),
            Outcome::Failed(failure) => Self::Failed(failure.into()),
            Outcome::Skipped(reason) => Self::Skipped(reason),
        }
    }
}

/// Whether `message` already has the text of `line`, which has the form `member | text`.
pub(crate) fn is_quoted_in(message: &str, line: &str) -> bool {
    let text = line.split_once(" | ").map_or(line, |(_, text)| text);
    message.lines().any(|own| own.trim() == text.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_line_of_the_message_counts_as_quoted() {
        let message = "migrate has exited:\n  KeyError: 'price'";
        assert!(is_quoted_in(message, "migrate | KeyError: 'price'"));
        assert!(!is_quoted_in(message, "migrate | KeyError"));
    }
}
