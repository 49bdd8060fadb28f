//! Settings that name something of the workstation. A plugin says once which of its settings do so
//! ([`PluginInfo::paths`](crate::PluginInfo::paths)); the kitchen looks before a machine is made.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a setting names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PathKind {
    /// The path must lead to a file.
    File,
    /// The path must lead to a directory.
    Directory,
    /// A file or a directory.
    Any,
    /// A command line of the workstation: where its first word is a path of the project, that file.
    Command,
}

/// A setting whose value names something of the workstation. Paths count from the directory of the
/// configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LocalPath {
    /// JSON pointer of the setting; `*` stands for each item of a list, each value of a map,
    /// or a value that is neither, `#` for each key of a map.
    pub at: Cow<'static, str>,
    /// What it names.
    pub is: PathKind,
    /// Pointer of the setting that names the directory from which the path counts.
    #[serde(default)]
    pub within: Option<Cow<'static, str>>,
    /// The path is only checked if this condition holds; none: always.
    #[serde(default)]
    pub when: Option<PathCondition>,
}

/// The condition that another setting is true, or that it is false.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PathCondition {
    /// Pointer of the other setting.
    pub at: Cow<'static, str>,
    /// Value that the other setting must have.
    pub is: bool,
    /// The default of the other setting.
    pub default: bool,
}

impl LocalPath {
    /// The setting at `at` names a file.
    pub fn file(at: &'static str) -> Self {
        Self::new(at, PathKind::File)
    }

    /// The setting at `at` names a directory.
    pub fn directory(at: &'static str) -> Self {
        Self::new(at, PathKind::Directory)
    }

    /// The setting at `at` names a file or a directory.
    pub fn any(at: &'static str) -> Self {
        Self::new(at, PathKind::Any)
    }

    /// The setting at `at` is a command line of the workstation.
    pub fn command(at: &'static str) -> Self {
        Self::new(at, PathKind::Command)
    }

    fn new(at: &'static str, is: PathKind) -> Self {
        Self {
            at: Cow::Borrowed(at),
            is,
            within: None,
            when: None,
        }
    }

    /// Makes the path relative to the directory that the setting at `within` names.
    #[must_use]
    pub fn within(self, within: &'static str) -> Self {
        let within = Some(Cow::Borrowed(within));
        Self { within, ..self }
    }

    /// Checks the path only if the setting at `at` has the value `is`. That setting defaults to
    /// `default`.
    #[must_use]
    pub fn when(self, at: &'static str, is: bool, default: bool) -> Self {
        let at = Cow::Borrowed(at);
        let when = Some(PathCondition { at, is, default });
        Self { when, ..self }
    }
}
