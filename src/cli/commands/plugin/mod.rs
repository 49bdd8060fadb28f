//! `kitchen plugin`: the plugins that there are, whether one does what it must, and new ones.

mod check;
mod list;
mod new;

use clap::{Args, Subcommand};

use crate::cli::error::CliError;
use crate::cli::exit::Exit;

#[derive(Args, Clone, Debug)]
pub struct Plugin {
    /// What to do.
    #[command(subcommand)]
    pub what: What,
}

// What is done about plugins.
#[derive(Clone, Debug, Subcommand)]
pub enum What {
    /// List all plugins: built in, beside the project, and on the PATH
    List(list::List),
    /// Run the conformance suite against a plugin, in a temporary directory
    Check(check::Check),
    /// Write a small plugin that works, into kitchen-plugins/ beside the configuration
    New(new::New),
}

pub fn plugin(plugin: &Plugin) -> Result<Exit, CliError> {
    match &plugin.what {
        What::List(list) => list::list(list),
        What::Check(check) => check::check(check),
        What::New(new) => new::new(new),
    }
}
