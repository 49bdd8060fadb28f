//! Faults inside of machines, and workloads.
#![cfg(target_os = "linux")]

mod inside;
mod own;
mod packets;
mod proof;
pub(crate) mod trio;
pub(crate) mod workloads;
