//! The keys of `compose` that say how a cluster is kept apart from the user's own project.

use serde::{Deserialize, Serialize};

/// The keys `mounts`, `shared` and `ports` for one platform.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CopyOptions {
    /// Whether writable storage is copied. `mounts: shared` switches that off.
    pub has_private_mounts: bool,
    /// The paths, volumes and networks that stay shared.
    pub shared: Vec<String>,
    /// The paths and volumes whose copies start empty.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub empty: Vec<String>,
    /// Whether host ports lead to the cluster. `ports: none` switches that off.
    pub publishes_ports: bool,
    /// Whether restart policies stay on. `restart: until-healthy` switches that off.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keeps_restart_policies: bool,
    /// Whether a wait runs the health check itself, as `health: direct` asks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub checks_health_directly: bool,
    /// Whether the project's own volumes are small and in memory, as `volumes: memory` asks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_memory_volumes: bool,
}
