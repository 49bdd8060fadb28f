//! Commands other than a plain run, and the terminal.

pub(crate) mod check;
pub(crate) mod compat;
#[cfg(target_os = "linux")]
mod cost;
pub(crate) mod debug;
mod explore_files;
pub(crate) mod handover;
pub(crate) mod hello;
pub(crate) mod messages;
pub(crate) mod reuse;
pub(crate) mod shells;
pub(crate) mod snapshots;
pub(crate) mod terminal;
pub(crate) mod watch;
