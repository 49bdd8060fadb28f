//! What a sandbox keeps from its processes, and what it gives to an ordinary user.
#![cfg(target_os = "linux")]

mod boot;
mod isolation;
mod ordinary_user;
mod private_files;
