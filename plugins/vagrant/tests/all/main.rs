//! The plugin through its public interface. One binary, as in every crate of this workspace.

mod addresses;
mod conformance;
mod kitchen_vagrant;
mod stand_in;
mod support;
mod vagrantfiles;
