//! The field `word` of steps in records and reports. Their `action` has only the released kinds, and the
//! released types cannot get a field, so it is added to their JSON.

use std::collections::HashMap;
use std::io::{self, Write};
use std::path::Path;

use serde::Deserialize;

use super::reader::for_each_line;
use crate::event::{Event, EventKind};

/// The word of each step, by its subject and then by its path.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct StepWords(pub(crate) HashMap<String, HashMap<Vec<usize>, String>>);

#[derive(Deserialize)]
struct SubjectLine {
    subject: String,
    steps: Vec<StepLine>,
}

#[derive(Deserialize)]
struct StepLine {
    step: Vec<usize>,
    word: String,
}

impl StepWords {
    /// Adds those of the record at `path`. Records of earlier releases have none.
    pub fn read(&mut self, path: &Path) -> io::Result<()> {
        for_each_line(path, |line| {
            if line.contains(r#""subject_started""#)
                && let Ok(SubjectLine { subject, steps }) = serde_json::from_str(line)
            {
                self.0.insert(
                    subject,
                    steps
                        .into_iter()
                        .map(|step| (step.step, step.word))
                        .collect(),
                );
            }
        })
    }

    /// Writes an event as a line of a record.
    pub fn write_line(&self, event: &Event, out: &mut impl Write) -> io::Result<()> {
        let EventKind::SubjectStarted { subject, steps, .. } = &event.kind else {
            return super::printed::line(event, out);
        };
        let words = steps
            .iter()
            .map(|step| self.find(subject, &step.step, step.action.word()));
        writeln!(
            out,
            "{}",
            insert_words(&serde_json::to_string(event)?, words)?
        )
    }

    /// `action` is exact for work outside of steps, and for a step that a test has requested.
    pub(crate) fn find<'a>(
        &'a self,
        subject: &str,
        path: &[usize],
        action: &'a str,
    ) -> Option<&'a str> {
        Some(
            self.0
                .get(subject)?
                .get(path)
                .map_or(action, String::as_str),
        )
    }
}

/// Puts one of `words` before each key `action`. No string can look like that key, because its quotes are
/// escaped. A tree of values would need many times the memory for a large verdict.
pub(crate) fn insert_words<'a>(
    json: &str,
    mut words: impl Iterator<Item = Option<&'a str>>,
) -> io::Result<String> {
    let mut result = String::with_capacity(json.len());
    let mut copied = 0;
    for (position, _) in json.match_indices(r#""action":"#) {
        let before = &json[copied..position];
        copied = position;
        result += before;
        if let Some(word) = words.next().flatten() {
            let indentation = &before[before.trim_end().len()..];
            let space = if indentation.is_empty() { "" } else { " " };
            result.extend([
                r#""word":"#,
                space,
                &serde_json::to_string(word)?,
                ",",
                indentation,
            ]);
        }
    }
    Ok(result + &json[copied..])
}
