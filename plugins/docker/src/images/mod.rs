//! Pulls, builds, prepares, saves and removes images.

pub(crate) mod build;
pub(crate) mod built;
pub(crate) mod image;
pub(crate) mod package;
pub(crate) mod platform;
pub(crate) mod prepare;
pub(crate) mod pull;
pub(crate) mod snapshot;
pub(crate) mod turn;
