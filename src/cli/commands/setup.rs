//! `kitchen setup`: prepares the machines for their tests.

use banquet_core::plan::Command;

use crate::cli::{args::Act, error::CliError, exit::Exit, run};

pub fn setup(act: &Act) -> Result<Exit, CliError> {
    run::perform(Command::Setup, act)
}
