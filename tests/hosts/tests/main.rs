//! Runs the command `kitchen` as on any workstation, without shell tools.
//!
//! It needs a built `kitchen` in the same target directory, or in `BANQUET_KITCHEN`. The tests of
//! `containers` also need a Docker engine with the test images at `BANQUET_HOSTS_DOCKER`.

mod commands;
mod containers;
mod processes;
mod support;
#[cfg(not(target_os = "linux"))]
mod without_linux;
