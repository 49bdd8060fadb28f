//! One part of a combination of platforms.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The platform that one key of a multisuite's `platforms` has in a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlatformChoice {
    /// The suite, role or pattern (`server`).
    pub key: String,
    /// The platform of its members (`debian-12`).
    pub platform: String,
}
