//! Compose projects. The configuration reads their services from here, and the driver `compose`
//! starts them. Compose itself parses the files.

mod cache;
mod changes;
mod copy;
mod discovery;
mod host_access;
mod inputs;
pub mod model;
mod outline;
mod ports;
mod printed;
mod program;
mod project;
mod release;
mod storage;

pub use cache::{hash_known_inputs, read_outline, unused_variables};
pub use changes::Changes;
pub use copy::CopyOptions;
pub use discovery::read_env_file;
pub use host_access::has_engine_socket;
pub use inputs::list_assignments;
pub use model::Model;
pub use outline::{Dependency, Lifetime, Outline, Service};
pub use ports::Port;
pub use program::Program;
pub use project::Project;
pub use release::ProjectRelease;
pub use storage::Storage;

/// The name of the key in `kitchen.yml`, of the driver and of the provisioner.
pub const NAME: &str = "compose";
