//! The reports of `kitchen explore`. `table`, `delays`, `diagnosis` and `deployment` have the content that `text` and the HTML page share.

#[cfg(test)]
mod advice_tests;
pub(super) mod delays;
pub(super) mod deployment;
pub(super) mod diagnosis;
pub(super) mod junit;
pub(super) mod table;
#[cfg(test)]
mod tests;
pub mod text;

use std::io;

use banquet_core::explore::Exploration;
use banquet_core::run::{Cause, Failure};
use banquet_core::verdict::{Ended, Verdict};

use super::stored::replay::Replay;

/// None if the run is not an exploration.
pub(super) fn read(replay: &Replay) -> io::Result<Option<Exploration>> {
    let Some(record) = &replay.path else {
        return Ok(None);
    };
    let mut results = Exploration::read(&record.with_file_name(Exploration::FILE))?;
    if let Some(results) = results
        .as_mut()
        .filter(|_| replay.verdict.result == Ended::Unfinished)
    {
        let message = "the exploration is unfinished: it was killed, or it goes on";
        results.error = Some(Failure::new(Cause::Interrupted, message));
    }
    Ok(results)
}

/// The names of the subjects of any run. An exploration has one cluster, and its experiments follow that.
pub(crate) fn subject_names(verdict: &Verdict) -> impl Iterator<Item = String> {
    let subjects = verdict.subjects.iter().enumerate();
    subjects
        .filter(|(index, it)| *index == 0 || it.command != "explore")
        .map(|(_, it)| it.name.clone())
}
