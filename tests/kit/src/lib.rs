//! Fixtures for the tests and benchmarks of the workspace. Use it only as a dev-dependency.
//!
//! - [`Project`] runs the `kitchen` command in a temporary [`Directory`].
//! - [`Fixture`], [`Machine`] and [`Container`] call a plugin directly.
//! - [`serve`] starts `kitchen serve`, and sends it requests.
//! - [`needs`] names the requirements of a test.
//! - [`stand_ins`] has servers and data that replace real ones.
//! - [`network_faults`] tests the effects of a back end of network faults.
//! - [`stock_kernel`] runs tests on Debian's kernel.
//! - [`monitoring`] tests the monitor of a driver.
//! - [`opentofu`] keeps that tool away from registries.
//! - [`releases`] has the files that releases stored.
//! - [`measure`] and [`memory`] measure time and memory.

// A crate of macros cannot export functions.
#[path = "../../macros/src/basics.rs"]
mod basics;
pub mod chromium;
mod command;
mod directory;
mod environment;
pub mod measure;
pub mod memory;
pub mod monitoring;
pub mod network_faults;
pub mod opentofu;
mod plugin;
mod process;
pub mod releases;
mod requirements;
pub mod serve;
pub mod stand_ins;
pub mod stock_kernel;

pub use banquet_test_macros::needs;
pub use command::{Project, Ran, Running, kitchen_path};
pub use directory::{Directory, repository};
pub use environment::isolate;
pub use plugin::{Container, Fixture, Lines, Machine, answer, identity, merged, run};
pub use process::{ask_docker, check_command, find_processes, send_signal};
pub use requirements::{
    check_images, compose_command, corpus, has_containerd_store, is_available, require, small_guest,
};
