//! What a command will do: pure data, made before anything runs, printed by `kitchen plan`, and
//! the only order of work that the run knows. Called by the command line; calls the matrix, and
//! asks the state how far everything is and the plugins what they can.

mod api;
mod checks;
mod command_text;
mod commands;
mod context;
mod facts;
mod inputs;
mod lookup;
mod obstacle;
mod planner;
mod ports;
mod render;
mod request;
mod task;
#[cfg(test)]
mod tests;
mod title;
pub(crate) mod url;

pub use crate::compat::{Strike, Suspect, schedule};
pub(crate) use api::abilities::Abilities;
pub(crate) use api::describe::{Describe, DescribeBlock, PlannedStep, Request, UserCommand};
pub(crate) use api::fault::{DescribeFault, Persistence};
pub(crate) use api::requirements::Requirements;
pub(crate) use checks::expressions::mentions_port;
pub use checks::expressions::{Misnamed, misnamed};
pub(crate) use command_text::{host_words, posix_command, runs_one_of};
pub use commands::cluster::number;
pub use commands::mutation::Mutation;
pub use commands::shrink::fewest;
pub use commands::strays::{Strays, as_made, made_otherwise};
pub use context::{context, context_of};
pub(crate) use context::{name_peers_file, plugin_context};
pub use facts::Facts;
pub use inputs::inputs;
pub use lookup::Sought;
pub use obstacle::Obstacle;
pub(crate) use obstacle::{module_without_machine, no_machine};
pub(crate) use ports::{
    MemberPort, NamedPorts, owners, port_variable, probed_suite, section_texts, suite_variable,
};
pub use render::render;
pub use task::FoundTests;
pub(crate) use task::{CommandFacts, Gap};
pub(crate) use title::TitleUse;

pub use planner::Planner;
pub use request::{Command, DestroyPolicy, Error, Options};
pub use task::{Item, Plan, Subject, Task};
pub use title::{and_more, case, title};
