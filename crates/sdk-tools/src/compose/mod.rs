//! Compose projects. The configuration reads their services from here, and the driver `compose`
//! starts them. Compose itself parses the files.

mod cache;
mod outline;
mod program;
mod project;

pub use cache::{read_outline, unused_variables};
pub use outline::{Lifetime, Outline, Service};
pub use program::Program;
pub use project::Project;

/// The name of the key in `kitchen.yml`, of the driver and of the provisioner.
pub const NAME: &str = "compose";
