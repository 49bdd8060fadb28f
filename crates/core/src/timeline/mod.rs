//! Observations for which the released `EventKind` has no variant. A run appends them to a file
//! beside its record, which docs/record.md describes. A new kind is a variant of [`Observed`].

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use banquet_sdk_tools::{Secrets, private};
use serde::Serialize;
use serde_json::json;

/// Not `.ndjson`, because scripts find the records of runs by that ending.
const FILE_NAME: &str = "timeline.jsonl";
/// New kinds and new fields do not change it.
const FORMAT: u32 = 1;

#[derive(Serialize)]
pub(crate) struct Entry<'a> {
    /// Microseconds since 1970, on the clock of the job.
    pub at: u64,
    pub subject: &'a str,
    pub step: &'a [usize],
    #[serde(flatten)]
    pub observed: Observed<'a>,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Observed<'a> {
    /// One attempt of a check has a result.
    Check {
        began: u64,
        /// An instance, or `None` for the workstation.
        observer: Option<&'a str>,
        /// The instance that was asked, if it is known.
        target: Option<&'a str>,
        passed: bool,
    },
}

/// The file of one run. It is created with its first entry.
pub(crate) struct Timeline {
    secrets: Secrets,
    state: Mutex<State>,
}

enum State {
    Unopened(PathBuf),
    Open(File),
    /// Writing has ended, with the error that nobody has taken yet.
    Closed(Option<io::Error>),
}

impl Timeline {
    /// Without the `directory` of a record, it stores nothing.
    pub fn new(directory: Option<PathBuf>, secrets: Secrets) -> Self {
        let state = Mutex::new(directory.map_or(State::Closed(None), State::Unopened));
        Self { secrets, state }
    }

    /// An error ends the file, but not the run.
    pub fn append(&self, entry: &Entry<'_>) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Err(error) = self.write(&mut state, entry) {
            *state = State::Closed(Some(error));
        }
    }

    fn write(&self, state: &mut State, entry: &Entry<'_>) -> io::Result<()> {
        if let State::Unopened(directory) = state {
            private::directory(directory)?;
            let mut file = private::create(&directory.join(FILE_NAME))?;
            writeln!(file, "{}", json!({"timeline": FORMAT}))?;
            *state = State::Open(file);
        }
        let State::Open(file) = state else {
            return Ok(());
        };
        let mut line = json!(entry);
        self.secrets.mask_value(&mut line);
        file.write_all(format!("{line}\n").as_bytes())
    }

    pub fn take_error(&self) -> Option<io::Error> {
        match &mut *self.state.lock().unwrap_or_else(PoisonError::into_inner) {
            State::Closed(error) => error.take(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk_tools::Gather;

    use super::*;

    const ENTRY: Entry<'_> = Entry {
        at: 2,
        subject: "shop",
        step: &[1],
        observed: Observed::Check {
            began: 1,
            observer: None,
            target: Some("correct-horse"),
            passed: true,
        },
    };

    #[test]
    fn secrets_are_masked() {
        let (directory, mut found) = (tempfile::tempdir().unwrap(), Gather::default());
        found.tree(&json!({"password": "correct-horse"}));
        Timeline::new(Some(directory.path().into()), Secrets::of(found)).append(&ENTRY);
        let text = std::fs::read_to_string(directory.path().join(FILE_NAME)).unwrap();
        assert!(text.contains("target") && !text.contains("horse"), "{text}");
    }

    #[test]
    fn write_error_is_reported_once() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let timeline = Timeline::new(Some(file.path().join("run")), Secrets::default());
        timeline.append(&ENTRY);
        assert!(timeline.take_error().is_some());
        timeline.append(&ENTRY);
        assert!(timeline.take_error().is_none());
    }
}
