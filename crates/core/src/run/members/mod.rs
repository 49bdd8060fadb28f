//! The machines of a job: their states, the connections to them, and how they find each other.

pub(crate) mod connect;
pub(crate) mod connection;
pub(crate) mod dialer;
pub(super) mod fault_keys;
pub(crate) mod gathering;
pub(crate) mod hypervisor;
pub(crate) mod logged;
pub(crate) mod member;
pub(crate) mod no_machine;
pub(crate) mod own;
pub(crate) mod peer_files;
pub(crate) mod ports;
pub(crate) mod rewriting;
pub(crate) mod roster;
pub(crate) mod runner;
pub(crate) mod service;
mod state_store;
pub(crate) mod workstation;
