//! The networks of members, for the kitchen and its drivers.
//!
//! - `links` sets network faults, and `monitor` counts traffic. Both talk to Linux through `netlink`.
//! - `addresses` and `sockets` read the kernel's tables.
//! - `internet` has the setting that says what a member may reach beyond its cluster.

pub mod addresses;
pub mod internet;
pub mod links;
pub mod monitor;
pub mod netlink;
pub mod sockets;
