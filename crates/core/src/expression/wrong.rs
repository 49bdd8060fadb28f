//! Why a text with expressions cannot be used.

use crate::config::nearest;

/// Why a text with expressions cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{expression}`: {reason}")]
pub struct Wrong {
    /// The expression, from its braces to its braces.
    pub(crate) expression: String,
    /// What is wrong with it, as a clause.
    pub reason: String,
    /// What to do, as sentences.
    pub help: String,
    /// Whether it may be right elsewhere: it asks for a cluster where there is none.
    pub outside: bool,
}

/// How others' braces that begin as ours do are written.
pub(super) const ESCAPE: &str =
    "If another tool is meant to read it, write `\\{{` in place of `{{`.";

impl Wrong {
    pub(super) fn new(
        expression: &str,
        reason: impl Into<String>,
        help: impl Into<String>,
    ) -> Self {
        Self {
            expression: shortened(expression),
            reason: reason.into(),
            help: help.into(),
            outside: false,
        }
    }

    /// An error whose expression [`Wrong::in_expression`] adds later.
    pub(super) fn unplaced(reason: impl Into<String>, help: impl Into<String>) -> Self {
        Self::new("", reason, help)
    }

    pub(super) fn in_expression(mut self, expression: &str) -> Self {
        self.expression = shortened(expression);
        self
    }

    /// An unplaced error for the word `wrong`, which is not one of the `known` ones.
    pub(super) fn among<'a>(
        reason: String,
        wrong: &str,
        what: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let near = nearest(wrong, known.iter().copied());
        let near = near.map(|near| format!("Did you mean `{near}`? "));
        let all = if known.is_empty() {
            format!("There are no {what}.")
        } else {
            format!("The {what} are {}.", known.join(", "))
        };
        Self::unplaced(reason, near.unwrap_or_default() + &all)
    }
}

/// The beginning of an expression that is too long for a message.
fn shortened(expression: &str) -> String {
    const LONGEST: usize = 80;
    let line = expression.lines().next().unwrap_or_default();
    match line.char_indices().nth(LONGEST) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None if line.len() < expression.len() => format!("{line}…"),
        None => line.to_owned(),
    }
}
