//! What keeps a task from running.

use banquet_sdk::{Error, Origin};

use crate::matrix::{Kind, PluginUse};

/// Why a task cannot run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obstacle {
    /// What is wrong.
    pub message: String,
    /// What to do, each a sentence.
    pub hints: Vec<String>,
    /// Where it is written.
    pub at: Option<Origin>,
    /// Whether the project's files alone decide it, on whatever workstation they are.
    pub(crate) of_files: bool,
    /// A path of the workstation is missing. It stops nothing where something that runs before may
    /// make it, nor an instance of no cluster.
    pub missing: bool,
}

impl Obstacle {
    pub(crate) fn new(message: String, hints: Vec<String>) -> Self {
        Self {
            message,
            hints,
            ..Self::default()
        }
    }

    /// Sets `of_files`.
    pub(crate) fn in_files(self) -> Self {
        Self {
            of_files: true,
            ..self
        }
    }

    /// Sets `of_files` and `at`.
    pub(super) fn in_files_at(mut self, at: Option<Origin>) -> Self {
        self.at = at;
        self.in_files()
    }

    /// Adds it to `found`, unless that has it already.
    pub(crate) fn add_to(self, found: &mut Vec<Self>) {
        if !found.contains(&self) {
            found.push(self);
        }
    }

    /// What a plugin says of its settings `used`, by its key where it names one.
    pub(super) fn of(kind: Kind, used: &PluginUse, error: Error) -> Self {
        let key = error.key.as_deref().unwrap_or_default();
        let at = used.section.origin(key).cloned();
        let place = at.as_ref().map(|at| format!(" ({at})")).unwrap_or_default();
        let first = key.split('/').nth(1).unwrap_or_default();
        // A path that is missing says what it is by itself.
        let setting = if error.missing || error.message.contains(first) {
            String::new()
        } else {
            format!("`{}`: ", key.trim_start_matches('/').replace('/', "."))
        };
        let (kind, name) = (kind.key(), &used.name);
        Self {
            message: format!("{kind} {name}{place}: {setting}{}", error.message),
            hints: error.hints,
            at,
            of_files: true,
            missing: error.missing,
        }
    }
}

/// Why nothing can be tested on an instance that [has no machine](crate::matrix::Instance::has_no_machine).
pub(crate) fn no_machine() -> Error {
    Error::unsupported("no `driver` is set, so there is no machine to test").hint(
        "Add `driver: sandbox`, `driver: docker` or another one. `driver: dummy` only pretends.",
    )
}

pub(crate) fn module_without_machine() -> Error {
    Error::unsupported("the instance is a module, and has no machine to run this on").hint(
        "Use a step `run` or a local verifier. `kitchen help terraform` shows how a module names its machines.",
    )
}
