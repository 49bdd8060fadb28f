//! The Docker plugin, with real engines.

pub(crate) mod buildkit;
pub(crate) mod built_images;
mod client_server;
pub(crate) mod engines;
pub(crate) mod options;
pub(crate) mod podman_images;
pub(crate) mod power;
pub(crate) mod prepare;
pub(crate) mod registries;
pub(crate) mod remote_engines;
