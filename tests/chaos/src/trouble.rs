//! What can go wrong in a round.

use std::{fmt, io};

use crate::look::Found;

/// What was not as it must be.
#[derive(Debug)]
pub enum Trouble {
    /// Something of the project is still there.
    Leaked(Vec<Found>),
    /// Something that the kitchen did not make is gone.
    Lost(Vec<String>),
    /// A command did not end, or failed where it must not.
    Stuck(String),
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leaked(found) => {
                let lines: Vec<String> = found.iter().map(ToString::to_string).collect();
                write!(f, "leaked: {}", lines.join("\n    "))
            }
            Self::Lost(lost) => write!(f, "lost: {}", lost.join("\n    ")),
            Self::Stuck(why) => write!(f, "stuck: {why}"),
        }
    }
}

impl From<io::Error> for Trouble {
    fn from(error: io::Error) -> Self {
        Self::Stuck(format!("the harness itself: {error}"))
    }
}

impl From<String> for Trouble {
    fn from(why: String) -> Self {
        Self::Stuck(why)
    }
}
