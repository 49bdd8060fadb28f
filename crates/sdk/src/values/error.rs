//! The error of all parsers of values.

/// A text that is not a value of the expected kind.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not {expected}{}", self.reason().map(|it| format!(": {it}")).unwrap_or_default())]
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
