//! The plugins that the commands below `kitchen plugin` work with.

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;

/// The plugins of the project in the working directory.
pub(super) fn registry() -> Result<Registry, CliError> {
    let root = std::env::current_dir().map_err(|error| {
        let message = format!("find the working directory: {error}");
        CliError::new(Exit::Config, message, None::<String>)
    })?;
    Ok(crate::registry::of_project(&root))
}

pub(super) const KINDS: [Kind; 4] = [
    Kind::Driver,
    Kind::Transport,
    Kind::Provisioner,
    Kind::Verifier,
];
