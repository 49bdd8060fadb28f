//! The answer to a step `approve`.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A person's answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Decision {
    /// False for a refusal.
    pub approved: bool,
    /// The name of a token, the user of the terminal, or `--approve`.
    pub by: String,
    /// The reason that the person gave.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comment: Option<String>,
}

impl fmt::Display for Decision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = if self.approved { "approved" } else { "refused" };
        write!(f, "{word} by {}", self.by)?;
        self.comment.iter().try_for_each(|it| write!(f, ": {it}"))
    }
}
