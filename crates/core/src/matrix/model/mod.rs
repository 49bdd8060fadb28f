//! The data of a matrix: instances, clusters and steps.

pub(super) mod by_suite;
pub(super) mod choice;
pub(super) mod cluster;
pub(super) mod instance;
pub(super) mod kind;
pub(super) mod omissions;
pub(super) mod options;
pub(super) mod own_fault;
pub(super) mod platform_choice;
mod release;
pub(super) mod replicas;
pub(super) mod settings;
pub(super) mod step;
pub(super) mod time_limit;
pub(super) mod weak_pass;
pub(super) mod window;
