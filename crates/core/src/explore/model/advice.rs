//! The advice in the results of an upgrade, and the facts about the project from which it is written.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Advice {
    /// One line, such as "Deploy in turn. You can go back."
    pub summary: String,
    /// `None` means "do not deploy".
    pub way: Option<Way>,
    /// Lines for a shell in the directory of the project. Empty if the kitchen knows no command.
    pub commands: Vec<String>,
    /// The same for the way back, if that is safe.
    pub commands_back: Vec<String>,
    /// Sentences on what the commands leave to the user.
    pub notes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Way {
    AllAtOnce,
    InTurn,
    OwnCommand,
}

/// The facts that the commands need. They are stored, because a report can be made without the project.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tooling {
    pub own_command: Option<String>,
    /// False if the releases differ only in variables.
    pub has_old_files: bool,
    /// The suites of the jobs that change.
    pub jobs: BTreeSet<String>,
    pub new: ComposeCall,
    pub old: ComposeCall,
}

/// The Compose project of one release. It is empty for other drivers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ComposeCall {
    /// `docker compose` with its variables and options, for a shell.
    pub program: String,
    pub may_build: bool,
    /// The service of each suite.
    pub services: BTreeMap<String, String>,
}
