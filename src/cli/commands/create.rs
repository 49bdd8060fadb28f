//! `kitchen create`: creates the machines.

use banquet_core::plan::Command;

use crate::cli::{args::Act, error::CliError, exit::Exit, run};

pub fn create(act: &Act) -> Result<Exit, CliError> {
    run::perform(Command::Create, act)
}
