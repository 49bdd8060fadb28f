//! The status of a machine.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whether a machine exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// The machine does not exist.
    Absent,
    /// The machine is on and not paused.
    Running,
    /// The machine exists, and is off.
    Stopped,
    /// The machine exists, and is paused.
    Paused,
}
