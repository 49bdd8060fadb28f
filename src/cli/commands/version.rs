//! `kitchen version`.

use std::io::Write;

use crate::TEST_KITCHEN;
use crate::cli::{error::CliError, exit::Exit, terminal::streams};

/// Prints the version, in Test Kitchen's form.
pub fn version() -> Result<Exit, CliError> {
    let own = concat!(env!("CARGO_PKG_VERSION"), "+", env!("BANQUET_BUILD"));
    writeln!(
        streams::stdout(),
        "Test Kitchen version {TEST_KITCHEN} (Banquet {own})"
    )?;
    Ok(Exit::Success)
}
