//! An entry of `faults` at the top of the file.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A fault made of the user's commands, which may hold expressions.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct OwnFault {
    pub name: String,
    pub set: String,
    pub undo: String,
    /// Must succeed after `set`.
    pub check: Option<String>,
    /// Must succeed before `set`.
    pub needs: Option<String>,
    /// Whether the commands run on the workstation.
    pub local: bool,
    /// The limit of each command.
    pub timeout: Duration,
}
