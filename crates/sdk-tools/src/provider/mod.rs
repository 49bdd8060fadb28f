//! What drivers share that get their machines from a cloud or a pool of hosts: keys and labels in `cloud`,
//! the client in `http`, `lease` and `power_commands` for hosts, and `removal` for slow engines.

#[cfg(feature = "cloud")]
pub mod cloud;
#[cfg(feature = "http")]
pub mod http;
pub mod lease;
#[doc(hidden)]
pub mod power_commands;
pub mod removal;
