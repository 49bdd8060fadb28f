//! Clusters, their steps and blocks, and hooks.

pub(crate) mod approve;
pub(crate) mod blocks;
pub(crate) mod cluster;
pub(crate) mod extends;
pub(crate) mod hold;
pub(crate) mod hooks;
pub(crate) mod idempotent;
pub(crate) mod no_proxy;
pub(crate) mod ports;
pub(crate) mod reboot;
pub(crate) mod rfc;
pub(crate) mod several_members;
pub(crate) mod upgrade;
pub(crate) mod window;
