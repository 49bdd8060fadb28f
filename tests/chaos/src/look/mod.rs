//! What is still there of a project, found without the kitchen: every name that it gives has the
//! token of a worker in it.

mod docker;
mod files;
pub mod found;
mod processes;

pub use docker::{Docker, Noted};
pub use files::files;
pub use processes::processes;

pub use found::Found;
