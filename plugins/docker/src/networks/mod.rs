//! Networks of clusters, the addresses of containers, and faults of their links.

pub(crate) mod addresses;
pub(crate) mod attach;
pub(crate) mod attachment;
mod host_route;
pub(crate) mod links;
pub(crate) mod namespace;
pub(crate) mod network;
pub(crate) mod planned;
pub(crate) mod project_network;
pub(crate) mod proxy_bypass;
pub(crate) mod reach;
pub(crate) mod shared_network;
pub(crate) mod subnet;
