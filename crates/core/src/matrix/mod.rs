//! Configuration to instances and clusters: who there is, under which names, with which settings.
//! Pure data; called by the plan and the command line, calls the configuration only.

mod acceptance;
mod action;
mod build;
mod by_suite;
mod cluster;
mod cluster_builder;
mod clusters;
mod copies;
#[cfg(test)]
mod copies_tests;
mod diagnose;
mod driver_settings;
pub mod duration;
mod extends;
mod extensions;
mod fault;
pub(crate) mod fields;
mod heartbeat;
mod instance;
mod keeping;
mod kind;
mod levels;
pub mod limits;
mod misread;
mod multisuite;
mod names;
mod notation;
mod omissions;
mod overrides;
pub mod pattern;
mod plugins;
mod salvage;
pub mod schema;
mod select;
mod settings;
mod single_step;
mod size;
mod step;
pub(crate) mod steps;
#[cfg(test)]
pub(crate) mod tests;
mod time_limit;
#[cfg(test)]
mod values_tests;
mod weak_pass;
mod window;
mod workload;

pub use action::ActionKind;
pub(crate) use action::Settings as ReinstallSettings;
pub use by_suite::BySuite;
pub use cluster::{Cluster, Matrix};
pub use fault::{Chaos, Choice, Fault, Inside, OwnFault, Packets, Share};
pub use heartbeat::{Heartbeat, Probe};
pub(crate) use instance::plugin_uses;
pub use instance::{Instance, PluginUse, Service};
pub use keeping::{Keeping, snapshot_name};
pub use kind::Kind;
pub use names::strangers;
pub(crate) use names::{Filter, joined as instance_name};
pub use omissions::Omission;
pub use plugins::{NoPlugins, Plugins};
pub(crate) use salvage::load_without_steps;
pub use select::{SelectError, Selection};
pub use settings::Settings;
pub(crate) use single_step::read_single_step;
pub use step::{
    Action, Block, Condition, Expect, FailureReason, Part, Repeat, Rollout, Shape, Step, StepGroup,
    StepNode, StepOptions, TimeLimit, each,
};

pub use steps::{OPTIONS, VERDICT_OPTIONS};
pub use weak_pass::{WarningCode, WeakPass};
pub use window::Window;
pub use workload::{Checker, Workload};

/// The declarations of the steps.
pub mod actions {
    pub use crate::compat::ACTIONS;
    pub use crate::matrix::ActionKind;
    pub use crate::matrix::steps::form::{Effect, Form};
}
