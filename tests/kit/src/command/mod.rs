//! A temporary project and the `kitchen` command in it:
//! `Project::new().file("kitchen.yml", …).kitchen("test web").succeeds().prints("…")`.
//! When a project is dropped, it destroys the machines that a failed test has left.
#![allow(clippy::wrong_self_convention, reason = "assertions are chained")]

mod cleanup;
mod project;
mod ran;
mod running;

pub use project::{Project, kitchen_path};
pub use ran::Ran;
pub use running::Running;
