//! `kitchen plan`: what a command would do.

use std::io::Write;

use banquet_core::plan::{self, Command, render};
use clap::{Args, ValueEnum};

use super::args::{Common, Destroy, Names, Part};
use super::error::CliError;
use super::exit::Exit;
use super::loaded::Loaded;
use super::mask;

/// `plan`: takes what `test` takes, and the command to plan.
#[derive(Args, Clone, Debug)]
pub struct Plan {
    #[command(flatten)]
    pub names: Names,
    /// The command that would run
    #[arg(long = "for", value_name = "COMMAND", default_value = "test")]
    pub command: Planned,
    /// When `test` would destroy afterwards
    #[arg(short, long, value_name = "WHEN", default_value = "passing")]
    pub destroy: Destroy,
    #[command(flatten)]
    pub part: Part,
    #[command(flatten)]
    pub common: Common,
}

/// A command that can be planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "each is the command of its name")]
pub enum Planned {
    Create,
    Converge,
    Setup,
    Verify,
    Destroy,
    Test,
}

/// Prints the plan, which changes nothing; one that could not run is an error all the same.
pub fn plan(plan: &Plan) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&plan.common)?;
    let command = match plan.command {
        Planned::Create => Command::Create,
        Planned::Converge => Command::Converge,
        Planned::Setup => Command::Setup,
        Planned::Verify => Command::Verify,
        Planned::Destroy => Command::Destroy,
        Planned::Test => Command::Test,
    };
    let selection = loaded.choose_for(command, &plan.names)?;
    let options = plan.part.options(plan.destroy);
    let plan = loaded.session.plan(&selection, command, &options)?;
    mask::out().write_all(render(&plan).as_bytes())?;
    loaded.refuse(command, &selection)?;
    if plan.tasks.iter().all(|task| task.obstacles.is_empty()) {
        Ok(Exit::Success)
    } else {
        Ok(Exit::Config)
    }
}

impl From<plan::Error> for CliError {
    fn from(error: plan::Error) -> Self {
        Self::usage(error.to_string(), None::<String>)
    }
}
