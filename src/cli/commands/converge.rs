//! `kitchen converge`: configures the machines.

use banquet_core::plan::Command;

use crate::cli::{args::Act, error::CliError, exit::Exit, run};

pub fn converge(act: &Act) -> Result<Exit, CliError> {
    run::perform(Command::Converge, act)
}
