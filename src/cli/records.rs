//! Reads the records of earlier runs. No configuration is needed for that.

use banquet_core::record::{Entry, Runs};
use banquet_core::verdict::Verdict;

use super::error::CliError;
use super::loaded::working_directory;
use crate::report::Replay;

pub fn open() -> Result<Runs, CliError> {
    Ok(Runs::new(&working_directory()?.join(".kitchen")))
}

/// The stored verdict, or that of the record. The error is as for [`replay`].
pub fn verdict(entry: &Entry) -> Result<Verdict, String> {
    entry
        .verdict()
        .map_or_else(|| replay(entry).map(|it| it.verdict), Ok)
}

/// The error is a message that names the file.
pub fn replay(entry: &Entry) -> Result<Replay, String> {
    entry.check_format().map_err(|error| error.to_string())?;
    let events = entry.events();
    Replay::read(&events).map_err(|error| format!("read {}: {error}", events.display()))
}
