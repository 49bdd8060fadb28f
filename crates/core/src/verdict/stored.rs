//! Judges a stored timeline again, for `kitchen report --judge`.

use std::collections::HashMap;
use std::io;
use std::path::Path;

use super::rules::decide;
use super::rules::evidence::Evidence;
use crate::event::Failure;
use crate::matrix::WeakPass;
use crate::timeline::{Observed, Reader};

/// Today's decision about a cluster or instance whose steps had all passed.
pub struct Rejudged {
    pub warnings: Vec<WeakPass>,
    pub notes: Vec<String>,
    pub failure: Option<Failure>,
    /// Whether the decision of the run itself was a failure.
    pub had_failed: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "its timeline.jsonl is missing, or is from an older version that did not store all observations"
    )]
    NotStored,
    #[error("its timeline.jsonl has lines that are damaged, missing or of an unknown kind")]
    Incomplete,
    #[error("its timeline.jsonl cannot be read: {0}")]
    Unreadable(#[from] io::Error),
}

/// Reads the timeline beside `record`. The result is by subject, and lacks those in which a step has failed.
pub fn judge_again(record: &Path, gate: bool) -> Result<HashMap<String, Rejudged>, Error> {
    let mut subjects: HashMap<String, Evidence> = HashMap::new();
    let mut results = HashMap::new();
    let mut has_plan = false;
    let mut is_complete = true;
    let mut reader = Reader::default();
    reader.advance(record, &mut |line, _| {
        let _subject = tracing::debug_span!("verdict", subject = line.subject).entered();
        let evidence = subjects.entry(line.subject.clone()).or_default();
        match line.entry.observed {
            Observed::Plan(_) => has_plan = true,
            Observed::Unknown => is_complete = false,
            Observed::Judged { lines, has_failed } => {
                is_complete &= lines == evidence.count;
                let decision = decide(evidence, gate);
                let result = Rejudged {
                    warnings: [evidence.plan.warnings.clone(), decision.warnings].concat(),
                    notes: decision.notes,
                    failure: decision.failure,
                    had_failed: has_failed,
                };
                results.insert(line.subject, result);
            }
            _ => {}
        }
        evidence.add(line.entry, |_| {});
    })?;
    if !is_complete || (has_plan && reader.has_damaged_line) {
        return Err(Error::Incomplete);
    }
    if !has_plan {
        return Err(Error::NotStored);
    }
    Ok(results)
}
