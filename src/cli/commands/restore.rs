//! `kitchen restore`: brings a cluster or an instance back to a snapshot.

use banquet_core::plan::Command;

use crate::cli::snapshots::{Named, having};
use crate::cli::{args::Names, error::CliError, exit::Exit, loaded::Loaded};

pub fn restore(named: &Named) -> Result<Exit, CliError> {
    let (names, name) = named.split();
    let names = having(&Loaded::quietly(&named.common)?, &names, &name)?;
    named.run(Command::Restore, Names { names }, name)
}
