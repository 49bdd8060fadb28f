//! `kitchen completions`: prints the script that makes a shell ask this program for completions.

use std::io::Write;

use clap::Args;
use clap_complete::env::Shells;

use crate::cli::completion::VARIABLE;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::streams;

#[derive(Args, Clone, Debug)]
pub struct Completions {
    /// Shell that the completions are for
    #[arg(value_parser = ["bash", "zsh", "fish", "powershell"])]
    pub shell: String,
}

/// Prints what a shell must know in order to ask.
pub fn completions(completions: &Completions) -> Result<Exit, CliError> {
    let shells = Shells::builtins();
    let shell = shells
        .completer(&completions.shell)
        .expect("all accepted shells are built in");
    let mut script = Vec::new();
    shell.write_registration(VARIABLE, "kitchen", "kitchen", "kitchen", &mut script)?;
    streams::stdout().write_all(&script)?;
    Ok(Exit::Success)
}
