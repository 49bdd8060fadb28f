//! `kitchen heal`: undoes the faults of an interrupted run.

use banquet_core::plan::Command;

use crate::cli::{args::Act, error::CliError, exit::Exit, run};

pub fn heal(act: &Act) -> Result<Exit, CliError> {
    run::perform(Command::Heal, act)
}
