//! `kitchen test`: destroys, creates, runs all steps, and destroys again.

mod mutate;
mod shrink;

use super::init::init_where_missing;
use crate::cli::{args::Test, error::CliError, exit::Exit, run};

pub fn test(test: &Test) -> Result<Exit, CliError> {
    if test.auto_init {
        init_where_missing()?;
    }
    if test.shrink {
        return shrink::shrink(test);
    }
    if test.mutate {
        return mutate::mutate(test);
    }
    let (loaded, run) = run::prepare_test(test)?;
    Ok(run.execute(&loaded.session)?.0)
}
