//! The kinds of plugins.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The four kinds of plugins.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum PluginKind {
    /// It creates and destroys machines.
    Driver,
    /// It runs commands on machines.
    Transport,
    /// It configures machines.
    Provisioner,
    /// It tests machines.
    Verifier,
}

impl PluginKind {
    /// In the order in which a test uses them.
    pub const ALL: [Self; 4] = [
        Self::Driver,
        Self::Transport,
        Self::Provisioner,
        Self::Verifier,
    ];

    /// The key of its section in the configuration. Names of executables and methods have it too.
    pub fn key(self) -> &'static str {
        match self {
            Self::Driver => "driver",
            Self::Transport => "transport",
            Self::Provisioner => "provisioner",
            Self::Verifier => "verifier",
        }
    }
}
