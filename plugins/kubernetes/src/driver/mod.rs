//! The driver: creates, switches and deletes pods, with their claims and namespaces.

mod create;
mod doctor;
mod manifest;
mod member;
mod names;
mod namespace;
mod plugin;
mod power;
mod quantity;
mod remove;
mod settings;

pub use plugin::Kubernetes;
