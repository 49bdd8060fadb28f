//! The workstation, for the kitchen and its plugins.
//!
//! - `os` has all that differs between Linux, macOS and Windows, and `procfs` reads Linux's `/proc`.
//! - `process` runs local programs, and `no_proxy` keeps members away from their proxy. What the tasks of
//!   a run share belongs to its [`Owner`], with `tasks`, `cleanup` and `trace`.
//! - `files`, `private`, `scratch` and `versioned` write files. `outside` reads those that are not trusted.
//! - `text`, `encoding`, `escapes` and `dotenv` read text, and [`Secrets`] masks it.

pub mod cleanup;
pub mod dotenv;
pub mod encoding;
pub mod escapes;
pub mod files;
pub mod no_proxy;
pub mod os;
pub mod outside;
mod owner;
pub mod private;
pub mod process;
pub mod procfs;
pub mod scratch;
mod secrets;
pub mod tasks;
pub mod text;
pub mod trace;
pub mod versioned;

pub use owner::Owner;
pub use secrets::{FileMasker, Gather, Seams, Secrets};
