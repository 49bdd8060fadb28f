//! The shared parts of plugins that run a tool. Such a plugin implements [`ToolProvisioner`] or
//! [`ToolVerifier`], and a macro implements the trait of the SDK from that.

mod provisioner;
pub mod snippets;
mod verifier;

pub use provisioner::{Steps, ToolProvisioner, install_tool, peer_facts, run_steps};
pub use verifier::{ToolVerifier, Verification, verifier_info};
