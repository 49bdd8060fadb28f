//! The driver `compose`. Compose creates the containers from an [isolated](isolation) copy of the
//! user's project. Commands, faults and removal then go through the engine, as for the driver `docker`.

mod build_context;
mod cleanup;
mod creation;
mod definition;
mod driver;
mod explain;
mod guard;
mod health;
mod hooks;
mod host_ports;
mod images;
mod isolation;
mod member;
mod monitor;
mod mounts;
mod names;
mod on_demand;
mod outlines;
mod output;
mod own_project;
mod power_control;
mod probe;
mod progress;
mod project_copy;
mod provisioner;
#[cfg(all(test, unix))]
mod release_tests;
mod releases;
mod replacement;
mod resolved;
mod restart_policy;
mod secrets;
mod services;
mod settings;
mod settling;
mod shared;
mod shared_originals;
mod stack;
mod startup;
mod stored_file;
mod switching;
mod ways_out;
mod wrapper;

pub use driver::Compose;
pub use provisioner::ComposeProvisioner;
pub use wrapper::wrapper_main;
