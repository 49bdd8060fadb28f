//! `kitchen completions`: prints the script that makes a shell ask this program for completions.

use std::io::Write;

use clap::{Args, ValueEnum};
use clap_complete::env::{Bash, EnvCompleter, Fish, Powershell, Zsh};

use crate::cli::completion::VARIABLE;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::streams;

#[derive(Args, Clone, Debug)]
pub struct Completions {
    /// Shell that the completions are for
    #[arg(value_enum)]
    pub shell: Shell,
}

/// Shells that can ask.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "names of shells")]
pub enum Shell {
    Bash,
    Zsh,
    Fish,
    Powershell,
}

/// Prints what a shell must know in order to ask.
pub fn completions(completions: &Completions) -> Result<Exit, CliError> {
    let shell: &dyn EnvCompleter = match completions.shell {
        Shell::Bash => &Bash,
        Shell::Zsh => &Zsh,
        Shell::Fish => &Fish,
        Shell::Powershell => &Powershell,
    };
    let mut script = Vec::new();
    shell.write_registration(VARIABLE, "kitchen", "kitchen", "kitchen", &mut script)?;
    streams::stdout().write_all(&script)?;
    Ok(Exit::Success)
}
