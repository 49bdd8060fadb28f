//! The smallest plugins, and plugins in other processes.

pub(crate) mod examples;
pub(crate) mod processes;
pub(crate) mod requests;
pub(crate) mod small_plugins;
