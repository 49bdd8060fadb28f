//! Measures a document as it is once its aliases are replaced, without building it.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use granit_parser::Event;

use super::events::{Events, SyntaxError};
use crate::config::files::BYTES_LIMIT;
use crate::config::problem::Problem;
use crate::config::source::{Source, Span};

/// Most keys, values, lists and maps in one file.
const VALUES_LIMIT: usize = 1_000_000;

/// Deepest nesting of lists and maps.
const DEPTH_LIMIT: usize = 200;

/// The facts about a valid document that its reader needs in advance.
#[derive(Default)]
pub(super) struct Outline {
    /// The anchors that an alias refers to.
    pub aliased: HashSet<usize>,
    /// Offset of the end of the document, if the text has one.
    pub end: Option<usize>,
}

pub(super) enum Failure {
    Syntax(SyntaxError),
    Limit(Problem),
}

#[derive(Clone, Copy, Default)]
struct Size {
    values: usize,
    /// Length of all keys and values.
    bytes: usize,
    /// Levels of nesting below the value.
    depth: usize,
}

/// A list or map whose end has not been read.
struct Open {
    anchor: usize,
    total_before: Size,
    depth: usize,
}

/// Reads the first document, and stops at the first error or as soon as it passes a limit.
pub(super) fn check(source: &Arc<Source>, mut events: Events<'_>) -> Result<Outline, Failure> {
    let mut meter = Meter::default();
    while let Some((event, span)) = events.next_step().map_err(Failure::Syntax)? {
        let level = meter.add(&event);
        if let Some(problem) = meter.exceeded_limit(source, span, level) {
            return Err(Failure::Limit(problem));
        }
        if meter.open.is_empty() {
            meter.outline.end = Some(span.start as usize + span.len as usize);
            break;
        }
    }
    Ok(meter.outline)
}

#[derive(Default)]
struct Meter {
    total: Size,
    open: Vec<Open>,
    anchors: HashMap<usize, Size>,
    outline: Outline,
}

impl Meter {
    /// Counts an event, and returns the deepest level that it reaches.
    fn add(&mut self, event: &Event<'_>) -> usize {
        let (size, anchor) = match event {
            Event::SequenceStart(_, anchor, _) | Event::MappingStart(_, anchor, _) => {
                self.open.push(Open {
                    anchor: *anchor,
                    total_before: self.total,
                    depth: 0,
                });
                self.total.values += 1;
                return self.open.len() - 1;
            }
            Event::Scalar(text, _, anchor, _) => {
                let size = Size {
                    values: 1,
                    bytes: text.len(),
                    depth: 0,
                };
                (self.count(size), *anchor)
            }
            Event::Alias(anchor) => {
                self.outline.aliased.insert(*anchor);
                let size = self.anchors.get(anchor).copied().unwrap_or_default();
                (self.count(size), 0)
            }
            _ => {
                let Some(closed) = self.open.pop() else {
                    return 0;
                };
                let size = Size {
                    values: self.total.values - closed.total_before.values,
                    bytes: self.total.bytes - closed.total_before.bytes,
                    depth: closed.depth,
                };
                (size, closed.anchor)
            }
        };
        if anchor != 0 {
            self.anchors.insert(anchor, size);
        }
        if let Some(parent) = self.open.last_mut() {
            parent.depth = parent.depth.max(size.depth + 1);
        }
        self.open.len() + size.depth
    }

    fn count(&mut self, size: Size) -> Size {
        self.total.values += size.values;
        self.total.bytes += size.bytes;
        size
    }

    fn exceeded_limit(&self, source: &Arc<Source>, span: Span, level: usize) -> Option<Problem> {
        let limit = if level > DEPTH_LIMIT {
            let problem = Problem::error(format!("more than {DEPTH_LIMIT} levels of nesting"));
            return Some(problem.in_source(source.clone(), span, "too deep"));
        } else if self.total.values > VALUES_LIMIT {
            format!("{VALUES_LIMIT} values")
        } else if self.total.bytes as u64 > BYTES_LIMIT {
            format!("{} MiB of text", BYTES_LIMIT >> 20)
        } else {
            return None;
        };
        let problem = if self.outline.aliased.is_empty() {
            Problem::error(format!("{} has more than {limit}", source.shown))
                .help("Put large data into a file of its own.")
        } else {
            Problem::error(format!("aliases make this file grow to more than {limit}"))
                .help("Use fewer aliases, or let them stand for smaller values.")
        };
        Some(problem.in_source(source.clone(), span, "the limit is passed here"))
    }
}
