//! The contract between the kitchen and its plugins.
//!
//! A plugin is one technology: a [`Driver`] makes machines, a [`Transport`] reaches them, a
//! [`Provisioner`] converges them, a [`Verifier`] tests them. They keep nothing between calls: what
//! must be remembered goes into the instance's [`State`], which the kitchen puts on disk at every
//! [`State::checkpoint`].

#![warn(missing_docs)]

mod batch;
mod coercion;
mod context;
mod driver;
mod environment;
mod error;
mod hypervisor;
mod installer;
pub mod lenient;
pub mod link_control;
pub mod links;
mod local_path;
pub mod main_process;
mod modules;
pub mod monitor;
pub mod names;
mod network;
mod network_scope;
mod output;
mod peers;
mod placement;
mod plugin_kind;
pub mod power_control;
pub mod project_copy;
mod provisioner;
mod relay;
pub mod releases;
mod retry;
mod section;
mod services;
mod snapshot;
mod state;
mod status;
mod target;
mod transport;
pub mod values;
mod verifier;
pub mod wording;

pub use async_trait::async_trait;
pub use batch::{Batch, Machines};
pub use context::{Context, Mask, Platform, Plugins, Shell};
pub use driver::{Capabilities, Driver, Feature, InsideFault, Orphan};
pub use environment::{Environment, Variables};
pub use error::Finding;
pub use error::{Error, ErrorKind, Residue, Result};
pub use hypervisor::{CONSOLE_PREFIX, DiskErrors, DiskFault, Hypervisor};
pub use installer::{Expand, Installer};
pub use links::{Delay, Filter, LinkFault, Links};
pub use local_path::{LocalPath, PathKind};
pub use modules::Modules;
pub use names::Identity;
pub use network::{Network, Routes};
pub use network_scope::NetworkScope;
pub use output::{Discard, Line, Output, Stream};
pub use peers::{Peer, Peers};
pub use placement::Placement;
pub use plugin_kind::PluginKind;
pub use power_control::Power;
pub use provisioner::{BatchProvisioner, Changes, Converged, Provisioner};
pub use relay::{Exchange, ExchangeFailure, Relay, RelayPlace};
pub use retry::Retry;
pub use section::{Alternative, Origin, PluginInfo, Section, WeakSetting};
pub use services::{
    Health, NETWORK_OWNER, OutputPosition, SERVICE_ADDRESSES, SERVICE_OUTPUT_NOTE, Services,
    UNPUBLISHED_PORTS,
};
pub use snapshot::{Disk, DiskAction, Reads, SnapshotControl, Snapshots};
pub use state::{MemoryStore, State, StateStore};
pub use status::Status;
pub use target::{ContainerTarget, SshTarget, Target, WinrmTarget};
pub use transport::{Connection, Exec, ExitStatus, LoginCommand, PortStream, Stdin, Transport};
pub use verifier::{
    BatchVerifier, CaseStatus, SkipReason, TestCase, Tests, Verifier, VerifierKeys,
};
