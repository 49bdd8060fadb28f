//! The driver, transport, provisioner and verifier `terraform`, with the keys of kitchen-terraform.
//!
//! The `driver` turns each call into work on a `deployment`: one module with its own workspace and
//! data directory. A deployment runs the `tool`, and `members` copies its outputs into the states.

mod deployment;
mod driver;
mod local_commands;
mod members;
mod provisioner;
mod secrets;
mod settings;
mod sources;
mod tool;
mod transport;
mod variables;
mod verifier;

pub use driver::TerraformDriver;
pub use provisioner::TerraformProvisioner;
pub use transport::TerraformTransport;
pub use verifier::TerraformVerifier;

/// The name of all four plugins.
const NAME: &str = "terraform";
