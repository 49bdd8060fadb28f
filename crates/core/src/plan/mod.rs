//! What a command will do: pure data, made before anything runs, printed by `kitchen plan`, and
//! the only order of work that the run knows. Called by the command line; calls the matrix, and
//! asks the state how far everything is and the plugins what they can.

mod api;
mod checks;
mod command_text;
mod commands;
mod context;
mod facts;
pub(crate) mod fingerprint;
mod lookup;
mod obstacle;
pub(crate) mod outline;
mod planner;
mod ports;
pub(crate) mod render;
mod request;
mod task;
#[cfg(test)]
mod tests;
pub(crate) mod title;
pub(crate) mod url;

pub(crate) use api::abilities::Abilities;
pub(crate) use api::describe::{Describe, DescribeBlock, PlannedStep, Request, UserCommand};
pub(crate) use api::fault::{DescribeFault, Persistence};
pub(crate) use api::requirements::Requirements;
pub(crate) use checks::expressions::{find_misnamed, mentions_port};
pub(crate) use command_text::{host_words, posix_command, runs_one_of};
pub use commands::cluster::find_step_number;
pub use commands::mutation::Mutation;
pub use commands::shrink::fewest;
pub(crate) use commands::strays::Strays;
pub use commands::strays::{as_made, made_otherwise};
pub(crate) use context::context;
pub use context::context_of;
pub(crate) use context::{name_peers_file, plugin_context};
pub use facts::Facts;
pub(crate) use obstacle::Obstacle;
pub(crate) use obstacle::{module_without_machine, no_machine};
pub(crate) use ports::{
    MemberPort, NamedPorts, owners, port_variable, probed_suite, section_texts, suite_variable,
};
pub(crate) use task::Gap;
pub(crate) use task::Sought;
pub use task::{Item, Plan, Subject, Task};
pub(crate) use title::TitleUse;

pub use planner::Planner;
pub use render::render;
pub use request::{Command, DestroyPolicy, Error, Options};
pub use title::{and_more, title};
