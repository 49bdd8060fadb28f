//! `kitchen plugin`: the plugins that there are, whether one does what it must, and new ones.

mod check;
mod list;
mod new;

use clap::Subcommand;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;

// What is done about plugins.
#[derive(Clone, Debug, Subcommand)]
pub enum Plugin {
    /// List all plugins: built in, beside the project, and on the PATH
    List(list::List),
    /// Run the conformance suite against a plugin, in a temporary directory
    Check(check::Check),
    /// Write a small plugin that works, into kitchen-plugins/ beside the configuration
    New(new::New),
}

pub fn plugin(plugin: &Plugin) -> Result<Exit, CliError> {
    match plugin {
        Plugin::List(list) => list::list(list),
        Plugin::Check(check) => check::check(check),
        Plugin::New(new) => new::new(new),
    }
}
