//! Members that are chosen when a step runs.

use serde::Serialize;

/// All names are suites.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Choice {
    /// Those of these that exist.
    Among(Vec<String>),
    /// Those that answer to the command of a role.
    Asked { role: String, command: String },
    /// The one of these that had the most traffic.
    Busiest(Vec<String>),
    /// A part of others, by the seed of the run.
    Share(Share, Box<Self>),
    /// All that the step does not choose otherwise.
    Rest,
}

/// The word before the colon in `any:web*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Share {
    Any,
    Minority,
    Half,
    Majority,
}

impl Share {
    /// How many that is of `all`.
    pub fn of(self, all: usize) -> usize {
        match self {
            Self::Any => 1,
            Self::Minority => all.saturating_sub(1) / 2,
            Self::Half => all / 2,
            Self::Majority => all / 2 + 1,
        }
    }
}
