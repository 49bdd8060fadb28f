//! What a command will do: pure data, made before anything runs, printed by `kitchen plan`, and
//! the only order of work that the run knows. Called by the command line; calls the matrix, and
//! asks the state how far everything is and the plugins what they can.

mod approvals;
mod chaos;
mod check;
mod cluster;
mod context;
mod expressions;
mod facts;
mod fault;
mod gaps;
mod hosts;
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
mod screening;
mod shrink;
mod single_step;
mod snapshot;
mod strays;
mod task;
#[cfg(test)]
mod tests;
mod title;
mod verify;
mod workstation;

pub(crate) use chaos::strikes;
pub use chaos::{Strike, schedule};
pub use cluster::number;
pub use context::{context, context_of};
pub(crate) use context::{name_peers_file, plugin_context};
pub use expressions::{Misnamed, misnamed};
pub(crate) use expressions::{mentions_port, texts};
pub use facts::Facts;
pub use inputs::inputs;
pub use lookup::Sought;
pub use mutation::Mutation;
pub use obstacle::Obstacle;
pub(crate) use obstacle::no_machine;
pub(crate) use ports::{
    MemberPort, NamedPorts, owners, port_variable, probed_suite, section_texts, suite_variable,
};
pub use render::render;
pub use shrink::{Suspect, fewest};
pub use strays::{Strays, as_made, made_otherwise};
pub use task::FoundTests;
pub(crate) use task::Gap;

pub use planner::Planner;
pub use request::{Command, DestroyPolicy, Error, Options};
pub use task::{Item, Plan, Subject, Task};
pub use title::{and_more, case, title};
