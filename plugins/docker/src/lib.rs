//! Driver and transport for Docker and Podman through their API, without their command line.
//!
//! [`Docker`] makes containers, [`DockerTransport`] reaches them. `endpoint` and `engine` find and
//! call the engine, `settings` reads the section, `container`, `image`, `build`, `built` and `network` hold what is
//! made, `reach`, `helper` and `namespace` lead into a container's network, `exec` and `files` are the transport; `errors` alone knows what engines answer.
//! `spec` turns a section of any `flavor` into settings, and `prepare` adds the user and sshd.

mod addresses;
mod attach;
mod attachment;
mod binds;
mod boot;
mod build;
mod built;
mod chef_container;
mod cli;
mod client_config;
mod connection;
mod container;
mod create;
mod credentials;
mod diff;
mod doctor;
mod dokken;
mod driver;
mod each_key;
mod endpoint;
mod engine;
mod errors;
mod exec;
mod expand;
mod files;
mod find;
mod flags;
mod flavor;
mod helper;
mod image;
mod inside;
mod labels;
mod links;
mod monitor;
mod namespace;
mod network;
mod options;
mod orphans;
mod peer_files;
mod platform;
mod power;
mod prepare;
mod project_network;
mod proxies;
mod proxy_bypass;
mod pull;
mod reach;
mod remove;
mod settings;
mod shared_network;
mod snapshot;
mod spec;
mod ssh;
mod start;
mod subnet;
mod systemd;
mod tls;
mod tls_client;
mod transport;
mod turn;
mod values;
mod warnings;
mod weaker;

pub use driver::Docker;
pub use settings::Settings;
pub use transport::{DockerTransport, TransportSettings};
