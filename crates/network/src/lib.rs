//! The networks of members, for the kitchen and its drivers.
//!
//! - `links` sets network faults, and `monitor` counts traffic. Both talk to Linux through `netlink`.
//! - `addresses` and `sockets` read the kernel's tables.
//! - `internet` has the setting that says what a member may reach beyond its cluster.

#![warn(missing_docs)]

pub mod addresses;
pub mod internet;
pub mod links;
#[doc(hidden)]
pub mod monitor;
#[doc(hidden)]
pub mod netlink;
pub mod sockets;
