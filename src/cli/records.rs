//! Reads the records of earlier runs. No configuration is needed for that.

use banquet_core::record::{Entry, Runs};

use super::error::CliError;
use super::loaded::working_directory;
use crate::report::Replay;

pub fn open() -> Result<Runs, CliError> {
    Ok(Runs::new(&working_directory()?.join(".kitchen")))
}

/// The error is a message that names the file.
pub fn replay(entry: &Entry) -> Result<Replay, String> {
    entry.check_format().map_err(|error| error.to_string())?;
    let events = entry.events();
    Replay::read(&events).map_err(|error| format!("read {}: {error}", events.display()))
}
