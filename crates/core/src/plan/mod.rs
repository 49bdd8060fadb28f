//! What a command will do: pure data, made before anything runs, printed by `kitchen plan`, and
//! the only order of work that the run knows. Called by the command line; calls the matrix, and
//! asks the state how far everything is and the plugins what they can.

mod abilities;
mod approvals;
mod check;
mod cluster;
mod context;
mod describe;
mod expressions;
mod facts;
mod fault;
mod gaps;
mod hosts;
mod in_force;
mod inputs;
mod instance;
mod living;
mod lookup;
mod maker;
mod mutation;
mod networks;
mod obstacle;
mod planner;
mod ports;
mod render;
mod request;
mod requirements;
mod screening;
mod shrink;
mod single_step;
mod snapshot;
mod strays;
mod task;
#[cfg(test)]
mod tests;
mod title;
mod uncertain;
mod verify;
mod workstation;

pub use crate::compat::{Strike, Suspect, schedule};
pub(crate) use abilities::Abilities;
pub use cluster::number;
pub use context::{context, context_of};
pub(crate) use context::{name_peers_file, plugin_context};
pub(crate) use describe::{Describe, DescribeBlock, PlannedStep, Request, UserCommand};
pub(crate) use expressions::mentions_port;
pub use expressions::{Misnamed, misnamed};
pub use facts::Facts;
pub(crate) use fault::{DescribeFault, Persistence};
pub use inputs::inputs;
pub use lookup::Sought;
pub use mutation::Mutation;
pub use obstacle::Obstacle;
pub(crate) use obstacle::no_machine;
pub(crate) use ports::{
    MemberPort, NamedPorts, owners, port_variable, probed_suite, section_texts, suite_variable,
};
pub use render::render;
pub(crate) use requirements::Requirements;
pub use shrink::fewest;
pub use strays::{Strays, as_made, made_otherwise};
pub use task::FoundTests;
pub(crate) use task::Gap;
pub(crate) use title::TitleUse;

pub use planner::Planner;
pub use request::{Command, DestroyPolicy, Error, Options};
pub use task::{Item, Plan, Subject, Task};
pub use title::{and_more, case, title};
