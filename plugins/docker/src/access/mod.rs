//! The transport: commands and files in a container.

pub(crate) mod connection;
pub(crate) mod exec;
pub(crate) mod files;
pub(crate) mod no_shell;
pub(crate) mod peer_files;
pub(crate) mod transport;
mod wrapper;
