//! The boot and the isolation of sandboxes, also for an ordinary user.
#![cfg(target_os = "linux")]

mod boot;
mod isolation;
mod ordinary_user;
mod private_files;
