//! The `kitchen` command from end to end, in temporary projects. One binary: linking many costs more
//! than running them.
//!
//! A module with the name of a file in `tests/suites` belongs to that suite, and the others to `core`.

mod commands;
mod compose;
mod configuration;
#[cfg(target_os = "linux")]
mod daily;
mod docker;
mod docker28;
mod explore;
mod faults;
#[cfg(target_os = "linux")]
mod first_run;
#[cfg(target_os = "linux")]
mod metal;
mod openstack;
mod pages;
mod plugins;
mod provisioners;
#[cfg(target_os = "linux")]
mod qemu;
mod recovery;
mod releases;
mod sandbox;
mod security;
mod serve;
mod ssh;
mod steps;
mod stored_data;
mod stores;
mod support;
#[cfg(target_os = "linux")]
mod terraform;
mod tooling;
mod vagrant;
mod verdicts;
mod windows;
