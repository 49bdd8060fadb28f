//! How far the network of a driver's machines reaches.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The network of a driver's machines. The kitchen refuses a cluster whose members cannot reach each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum NetworkScope {
    /// The user decides where it leads, or the driver cannot tell.
    #[default]
    Unknown,
    /// It leads only to machines of this driver.
    Closed,
    /// It exists only on the host of a container engine, which keeps it apart from its other networks.
    /// The text describes it, and is equal for machines on the same one: `the networks of Compose`.
    Engine(String),
    /// It is in a cloud or a cluster of Kubernetes, and has no route into the networks of an engine.
    Cloud,
}
