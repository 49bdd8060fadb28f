//! The data of a matrix: instances, clusters and steps, in their released types.

pub(super) mod action;
pub(super) mod by_suite;
pub(super) mod cluster;
pub(super) mod fault;
pub(super) mod heartbeat;
pub(super) mod instance;
pub(super) mod kind;
pub(super) mod omissions;
mod release;
pub(super) mod settings;
pub(super) mod step;
pub(super) mod time_limit;
pub(super) mod weak_pass;
pub(super) mod window;
pub(super) mod workload;
