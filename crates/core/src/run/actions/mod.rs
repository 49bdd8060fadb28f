//! One file for each action on members, and the code that these share.

pub(crate) mod action;
mod approval;
pub(crate) mod baselines;
pub(crate) mod batch;
pub(crate) mod collect;
pub(crate) mod command;
pub(crate) mod converge;
pub(crate) mod create;
pub(crate) mod destroy;
pub(crate) mod files;
pub(crate) mod gossip;
pub(crate) mod hooks;
pub(super) mod install;
pub(crate) mod machines;
mod reinstall;
pub(crate) mod snapshot;
pub(crate) mod step_runner;
pub(crate) mod verify;
