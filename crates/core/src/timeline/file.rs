//! The file of the timeline, beside the record of a run. docs/reference/record.md describes it.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use banquet_system::{Secrets, private};
use serde::Serialize;
use serde_json::{Value, json};

use super::entry::{Entry, Observed};

/// Not `.ndjson`, because scripts find the records of runs by that ending.
pub const FILE_NAME: &str = "timeline.jsonl";
/// New kinds and new fields do not change it.
pub(super) const FORMAT: u32 = 1;
/// These hold names of members and fixed words. They tie the lines together, so they are not masked.
const NAME_KEYS: [&str; 25] = [
    "accepted",
    "class",
    "code",
    "ending",
    "event",
    "from",
    "gaps",
    "groups",
    "kind",
    "means",
    "member",
    "members",
    "named_suites",
    "observer",
    "owner",
    "peers",
    "ports",
    "protocol",
    "status",
    "subject",
    "target",
    "timing",
    "to",
    "traits",
    "word",
];

#[derive(Serialize)]
struct Line<'a> {
    at: u64,
    subject: &'a str,
    step: &'a [usize],
    #[serde(flatten)]
    observed: &'a Observed,
}

/// Gets each entry as it is made, with its secrets.
pub(crate) type Listener = Arc<dyn Fn(&Entry) + Send + Sync>;

/// The file of one run. It is created with its first entry.
pub(crate) struct Timeline {
    secrets: Secrets,
    state: Mutex<State>,
    listener: Option<Listener>,
}

enum State {
    Unopened(PathBuf),
    Open(BufWriter<File>),
    /// Writing has ended, with the error that nobody has taken yet.
    Closed(Option<io::Error>),
}

/// Masks the JSON of an entry.
pub(crate) fn mask_entry(value: &mut Value, secrets: &Secrets) {
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                if !NAME_KEYS.contains(&key.as_str()) {
                    mask_entry(field, secrets);
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| mask_entry(item, secrets)),
        Value::String(_) => secrets.mask_value(value),
        _ => {}
    }
}

impl Timeline {
    /// Without the `directory` of a record, it stores nothing.
    pub fn new(directory: Option<PathBuf>, secrets: Secrets) -> Self {
        let state = Mutex::new(directory.map_or(State::Closed(None), State::Unopened));
        Self {
            secrets,
            state,
            listener: None,
        }
    }

    pub fn with_listener(self, listener: Option<Listener>) -> Self {
        Self { listener, ..self }
    }

    /// An error ends the file, but not the run.
    pub fn append(&self, subject: &str, entry: &Entry) {
        if let Some(listener) = &self.listener {
            listener(entry);
        }
        let line = Line {
            at: entry.at,
            subject,
            step: &entry.step,
            observed: &entry.observed,
        };
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Err(error) = self.write(&mut state, &line) {
            *state = State::Closed(Some(error));
        }
    }

    fn write(&self, state: &mut State, line: &Line<'_>) -> io::Result<()> {
        if let State::Unopened(directory) = state {
            private::directory(directory)?;
            let mut file = private::create(&directory.join(FILE_NAME))?;
            writeln!(file, "{}", json!({"timeline": FORMAT}))?;
            *state = State::Open(BufWriter::new(file));
        }
        let State::Open(file) = state else {
            return Ok(());
        };
        let mut text = serde_json::to_string(line)?;
        // An escape can hide a secret from the search.
        if text.contains('\\') || self.secrets.mask(&text) != text {
            let mut value = text.parse()?;
            mask_entry(&mut value, &self.secrets);
            text = value.to_string();
        }
        writeln!(file, "{text}")?;
        match line.observed {
            // These are many, and no page shows them while the run goes on.
            Observed::Step(_) | Observed::ActionBegan { .. } | Observed::ActionEnded { .. } => {
                Ok(())
            }
            _ => file.flush(),
        }
    }

    pub fn take_error(&self) -> Option<io::Error> {
        match &mut *self.state.lock().unwrap_or_else(PoisonError::into_inner) {
            State::Closed(error) => error.take(),
            State::Open(file) => file.flush().err(),
            State::Unopened(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_system::Gather;

    use super::*;

    fn entry() -> Entry {
        Entry {
            at: 2,
            step: vec![1],
            observed: Observed::NotMeasured {
                member: "correct-horse-host".into(),
                reason: "no correct-horse".into(),
            },
        }
    }

    #[test]
    fn secrets_are_masked_but_names_stay() {
        let (directory, mut found) = (tempfile::tempdir().unwrap(), Gather::default());
        found.tree(&json!({"password": "correct-horse"}));
        Timeline::new(Some(directory.path().into()), Secrets::of(found)).append("shop", &entry());
        let text = std::fs::read_to_string(directory.path().join(FILE_NAME)).unwrap();
        assert!(
            text.contains("correct-horse-host") && !text.contains("no correct"),
            "{text}"
        );
    }

    #[test]
    fn write_error_is_reported_once() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let timeline = Timeline::new(Some(file.path().join("run")), Secrets::default());
        timeline.append("shop", &entry());
        assert!(timeline.take_error().is_some());
        timeline.append("shop", &entry());
        assert!(timeline.take_error().is_none());
    }
}
