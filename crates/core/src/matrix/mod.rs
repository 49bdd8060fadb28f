//! Configuration to instances and clusters: who there is, under which names, with which settings.
//! Pure data; called by the plan and the command line, calls the configuration and the parsers of steps.

mod build;
mod filter;
mod keeping;
pub(crate) mod limits;
mod model;
mod multisuites;
mod names;
pub mod pattern;
pub(crate) mod phases;
mod placement;
mod plugins;
mod salvage;
pub mod schema;
mod sections;
mod select;
mod single_step;
mod size;
pub(crate) mod steps;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod values;

pub(crate) use filter::{Filter, find_overruled_exclusion, strangers};
pub(crate) use keeping::Keeping;
pub(crate) use keeping::Limits;
pub use keeping::snapshot_name;
pub(crate) use model::choice::Choice;
pub use model::cluster::{Cluster, Matrix};
pub use model::instance::Instance;
pub(crate) use model::instance::plugin_uses;
pub(crate) use model::instance::{Collected, PluginUse};
pub use model::kind::Kind;
pub(crate) use model::omissions::Omission;
pub(crate) use model::options::{FailureReason, Repeat, StepGroup, StepOptions};
pub(crate) use model::own_fault::OwnFault;
pub use model::platform_choice::PlatformChoice;
pub(crate) use model::replicas::{Replicas, stem};
pub use model::settings::Settings;
pub(crate) use model::step::{Action, Block, StepNode, each};
pub use model::step::{Part, Step};
pub(crate) use model::time_limit::TimeLimit;
pub use model::weak_pass::{WarningCode, WeakPass};
pub(crate) use model::window::Window;
pub(crate) use multisuites::based_on::list_setup;
pub(crate) use names::joined as instance_name;
pub use plugins::{NoPlugins, Plugins};
pub(crate) use salvage::load_without_steps;
pub use select::{SelectError, Selection};
pub(crate) use single_step::read_single_step;
pub use steps::form::{Effect, Form};
