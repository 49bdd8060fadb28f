//! `kitchen plugin`: the plugins that there are, whether one does what it must, and new ones.

mod check;
mod known;
mod list;
mod new;

use clap::{Args, Subcommand};

use super::error::CliError;
use super::exit::Exit;

#[derive(Args, Clone, Debug)]
pub struct Plugin {
    /// What to do.
    #[command(subcommand)]
    pub what: What,
}

/// What is done about plugins.
#[derive(Clone, Debug, Subcommand)]
pub enum What {
    /// All plugins: built in, beside the project, and on the PATH
    List(list::List),
    /// Whether a plugin does what it must: the conformance suite, in a temporary directory
    Check(check::Check),
    /// A working skeleton, in kitchen-plugins/ beside the configuration
    New(new::New),
}

pub fn plugin(plugin: &Plugin) -> Result<Exit, CliError> {
    match &plugin.what {
        What::List(list) => list::list(list),
        What::Check(check) => check::check(check),
        What::New(new) => new::new(new),
    }
}
