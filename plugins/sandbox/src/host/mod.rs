//! The kitchen's side: `driver` and `transport` are the plugin, `client` starts helpers and talks
//! to them, `group` is what the members of a cluster share, `image` unpacks root directories,
//! `hosts` and `names` give instances the names of others, `restriction` explains what the kernel
//! forbids, `processes` ends, stops and finds processes. For an ordinary user, `subids` maps
//! subordinate ids, `owners` finds the files of other users, and `limits` explains failures.
//! `state` reads the keys of an instance's state, `monitor` measures an instance, and `links` sets
//! its network faults. `power` switches, moves and recreates it, `snapshots` saves and restores it,
//! `routes` leads local commands to it, and `volumes` checks the directories that it keeps.

mod client;
mod doctor;
mod driver;
mod group;
mod holders;
mod hosts;
mod image;
mod limits;
mod links;
mod monitor;
mod names;
mod owners;
mod power;
mod processes;
mod restriction;
mod routes;
mod snapshots;
mod state;
mod subids;
mod transport;
mod volumes;

pub use driver::SandboxDriver;
pub use transport::SandboxTransport;

/// Keys of the state.
mod keys {
    /// Random name, noted before anything is made.
    pub const ID: &str = "sandbox_id";
    /// The instance's init: process id, start time, whether it has users of its own.
    pub const INIT: &str = "sandbox_init";
    /// The group's keeper, as the init.
    pub const KEEPER: &str = "sandbox_keeper";
    /// The cluster that it was made in, if any.
    pub const CLUSTER: &str = "sandbox_cluster";
    /// Key of the state with the id of the keeper.
    pub const KEEPER_ID: &str = "sandbox_keeper_id";
    /// The instance's host name.
    pub const HOST_NAME: &str = "host_name";
    /// The limits of an ordinary user's instance.
    pub const LIMITS: &str = "sandbox_limits";
    /// Set from the start of a silent kill until the next boot. The instance counts as off.
    pub const UNPLUGGED: &str = "sandbox_unplugged";
    /// Set by the kitchen during a restore: the address in the snapshot.
    pub const SAVED_ADDRESS: &str = "saved_address";
}
