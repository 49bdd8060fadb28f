//! The `kitchen` command from end to end, in temporary projects. One binary: linking many costs more
//! than running them.

mod commands;
mod compose;
mod configuration;
#[cfg(target_os = "linux")]
mod daily;
mod docker;
mod explore;
mod faults;
#[cfg(target_os = "linux")]
mod first_run;
mod machines;
#[cfg(target_os = "linux")]
mod metal;
mod plugins;
#[cfg(target_os = "linux")]
mod qemu;
mod recovery;
mod releases;
mod resilience;
mod security;
mod serve;
mod steps;
mod stored_data;
mod support;
#[cfg(target_os = "linux")]
mod terraform;
mod test_kitchen;
mod tooling;
mod verdicts;
mod windows;
