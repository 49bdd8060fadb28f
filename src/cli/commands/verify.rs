//! `kitchen verify`: runs the tests.

use banquet_core::plan::{Command, Options};

use crate::cli::{args::Verify, error::CliError, exit::Exit, run};

pub fn verify(verify: &Verify) -> Result<Exit, CliError> {
    let options = Options::default();
    run::perform_with(Command::Verify, &verify.act, &options, verify.require_tests)
}
