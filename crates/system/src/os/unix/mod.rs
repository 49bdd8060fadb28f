//! Linux and macOS.

pub mod files;
mod guard;
pub mod identity;
#[cfg(target_os = "linux")]
pub mod namespace;
pub mod open_files;
pub mod process;
mod process_table;
mod pty;
#[cfg(target_os = "linux")]
pub mod redirect;
pub mod socket;
pub mod terminal;
