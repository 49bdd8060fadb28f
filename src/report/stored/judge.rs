//! Writes a copy of a record with today's verdict in it, from which the usual reports are made.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use banquet_core::event::{Event, EventKind, Outcome};
use banquet_core::record;
use banquet_core::timeline;
use banquet_core::verdict::stored::Rejudged;

pub(crate) fn write_judged(
    record: &Path,
    results: &HashMap<String, Rejudged>,
    copy: &Path,
) -> io::Result<()> {
    std::fs::copy(
        record.with_file_name(timeline::FILE_NAME),
        copy.with_file_name(timeline::FILE_NAME),
    )?;
    let mut file = BufWriter::new(File::create(copy)?);
    let mut editor = Editor {
        results,
        failed: Vec::new(),
        cleanups: HashMap::new(),
    };
    let mut written = Ok(());
    record::read(record, |Event { at, kind }| {
        for kind in editor.edit(kind) {
            if written.is_ok() {
                written = record::line(&Event { at, kind }, &mut file);
            }
        }
    })?;
    written.and_then(|()| file.flush())
}

struct Editor<'a> {
    results: &'a HashMap<String, Rejudged>,
    /// The subjects that fail now.
    failed: Vec<String>,
    /// The failed actions outside of steps. After a verdict, that can only be the cleanup.
    cleanups: HashMap<String, Outcome>,
}

impl Editor<'_> {
    /// Returns the events that take the place of `kind`.
    fn edit(&mut self, mut kind: EventKind) -> Vec<EventKind> {
        let mut events = Vec::new();
        match &mut kind {
            EventKind::PassedWeakly { subject, .. } if self.results.contains_key(subject) => {
                return events;
            }
            EventKind::ActionFinished {
                place,
                outcome: outcome @ Outcome::Failed(_),
                ..
            } if place.step.is_empty() => {
                self.cleanups.insert(place.subject.clone(), outcome.clone());
            }
            EventKind::SubjectFinished {
                subject, outcome, ..
            } => {
                if let Some(result) = self.results.get(subject) {
                    events.extend(
                        result
                            .warnings
                            .iter()
                            .map(|warning| EventKind::PassedWeakly {
                                subject: subject.clone(),
                                warning: warning.clone(),
                            }),
                    );
                    replace_outcome(outcome, result, self.cleanups.remove(subject));
                }
                if matches!(outcome, Outcome::Failed(_)) {
                    self.failed.push(subject.clone());
                }
            }
            EventKind::RunFinished { verdict, .. } => {
                verdict.passed = self.failed.is_empty();
                verdict.failed = std::mem::take(&mut self.failed);
            }
            _ => {}
        }
        events.push(kind);
        events
    }
}

fn replace_outcome(outcome: &mut Outcome, result: &Rejudged, cleanup: Option<Outcome>) {
    match (&result.failure, &*outcome) {
        // The stored one also has the logs that explain it.
        (Some(failure), Outcome::Failed(stored)) if stored.message == failure.message => {}
        (Some(failure), _) => *outcome = Outcome::Failed(failure.clone()),
        (None, _) if result.had_failed => *outcome = cleanup.unwrap_or(Outcome::Passed),
        (None, _) => {}
    }
}
