//! The driver `openstack`: instances are servers of nova, with ports and addresses of neutron.
//!
//! The request that creates a resource also writes its owner into it (`mark`). So the driver finds
//! everything without the state (`resource`), and removes nothing else (`remove`).

mod api;
mod create;
mod credentials;
mod doctor;
mod driver;
mod lookup;
mod mark;
mod network;
mod refusal;
mod remove;
mod resource;
mod server;
mod settings;

pub use driver::OpenStack;
