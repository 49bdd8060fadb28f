//! Driver and transport for Docker and Podman through their API, without their command line.
//!
//! [`Docker`] makes containers, [`DockerTransport`] reaches them. `endpoint` and `engine` find and
//! call the engine, `settings` reads the section, `container`, `image`, `build`, `built` and `network` hold what is
//! made, `reach`, `helper` and `namespace` lead into a container's network, `exec` and `files` are the transport; `errors` alone knows what engines answer.
//! `spec` turns a section of any `flavor` into settings, and `prepare` adds the user and sshd.

mod access;
mod compose;
mod config;
mod containers;
mod doctor;
mod driver;
mod engine;
mod helper;
mod images;
mod monitor;
mod networks;
mod power;

pub use access::transport::DockerTransport;
pub use compose::{Compose, ComposeProvisioner, wrapper_main};
pub use driver::Docker;
