//! A fault as the record of a cluster has it.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// It has all that `undo` needs, whatever the configuration says by then.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StoredFault {
    /// The name of its type, which is mostly the word of its step.
    pub(crate) kind: String,
    /// The value of that type.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub(crate) keys: Value,
    /// Marks its files and processes on the member.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) tag: String,
    pub impact: Impact,
}

impl StoredFault {
    /// For a machine that the kitchen itself switches off.
    pub(crate) fn off() -> Self {
        Self::new_untagged("stop", Value::Object(Default::default()), Impact::Off)
    }

    /// For a machine that the kitchen itself pauses.
    pub(crate) fn paused() -> Self {
        Self::new_untagged("pause", Value::Null, Impact::Paused)
    }

    pub(super) fn new_untagged(kind: &str, keys: Value, impact: Impact) -> Self {
        Self {
            kind: kind.into(),
            keys,
            tag: String::new(),
            impact,
        }
    }
}

/// The part of a cluster that a fault acts on. It decides when the fault ends, and in which order
/// faults are undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Impact {
    /// The machine is switched off.
    Off,
    /// The machine is frozen.
    Paused,
    /// The links between members.
    Links,
    /// A part of a machine that keeps running.
    At(Site),
}

impl Impact {
    /// Whether the member cannot answer.
    pub(crate) fn is_power(self) -> bool {
        matches!(self, Self::Off | Self::Paused)
    }

    pub(crate) fn is_links(self) -> bool {
        self == Self::Links
    }

    pub fn site(self) -> Option<Site> {
        match self {
            Self::At(site) => Some(site),
            _ => None,
        }
    }
}

/// Where a fault is that a command has set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Site {
    /// In processes of the member that got a signal.
    Processes,
    /// In its memory or its processors.
    Load,
    /// On its disk, or in its clock.
    System,
    /// Wherever the user's command on the member has put it.
    Member,
    /// Wherever the user's command on the workstation has put it.
    Workstation,
}
