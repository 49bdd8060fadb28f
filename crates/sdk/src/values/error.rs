//! The error of all parsers of values.

use std::fmt;

/// A text that is not a value of the expected kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseError {
    text: String,
    expected: &'static str,
    reason: Reason,
}

/// Why a text was refused, as a clause; `None` if it does not resemble the expected value at all.
pub(super) type Reason = Option<String>;

impl ParseError {
    pub(super) fn new(text: &str, expected: &'static str, reason: Reason) -> Self {
        Self {
            text: text.to_owned(),
            expected,
            reason,
        }
    }

    /// The kind of value, with examples: "a port from 0 to 65535".
    pub fn expected(&self) -> &'static str {
        self.expected
    }

    /// The specific mistake, as a clause; `None` if the text does not resemble such a value at all.
    pub fn reason(&self) -> Option<&str> {
        self.reason.as_deref()
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` is not {}", self.text, self.expected)?;
        self.reason().map_or(Ok(()), |it| write!(f, ": {it}"))
    }
}

impl std::error::Error for ParseError {}
