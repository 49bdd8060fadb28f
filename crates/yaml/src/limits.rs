//! Measures a document as it is once its aliases are replaced, without building it.

use std::collections::{HashMap, HashSet};
use std::fmt;

use crate::events::{Event, Events, Place, SyntaxError, refuse_tag_before_comma};

/// Most bytes in the keys and values of one file.
pub const BYTES_LIMIT: u64 = 16 << 20;

/// Most keys, values, lists and maps in one file.
const VALUES_LIMIT: usize = 1_000_000;

/// Deepest nesting of lists and maps.
const DEPTH_LIMIT: usize = 200;

/// The facts about a valid document that its reader needs in advance.
#[derive(Default)]
pub struct Outline {
    /// The anchors that an alias refers to.
    pub aliased: HashSet<usize>,
    /// Offset of the end of the document, if the text has one.
    pub end: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    Depth,
    Values,
    Bytes,
}

impl fmt::Display for Limit {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Depth => write!(formatter, "{DEPTH_LIMIT} levels of nesting"),
            Self::Values => write!(formatter, "{VALUES_LIMIT} values"),
            Self::Bytes => write!(formatter, "{} MiB of text", BYTES_LIMIT >> 20),
        }
    }
}

pub enum Failure {
    Syntax(SyntaxError),
    Limit {
        limit: Limit,
        place: Place,
        has_aliases: bool,
    },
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

/// Checks the syntax of the first document, and the limits before a tree takes memory. Returns the
/// events from the start of the text.
pub fn check(text: &str) -> Result<(Events<'_>, Outline), Failure> {
    refuse_tag_before_comma(text).map_err(Failure::Syntax)?;
    let outline = measure(Events::new(text))?;
    Ok((Events::new(text), outline))
}

/// Stops at the first error, or as soon as the document passes a limit.
fn measure(mut events: Events<'_>) -> Result<Outline, Failure> {
    let mut meter = Meter::default();
    while let Some((event, place)) = events.next_step().map_err(Failure::Syntax)? {
        let level = meter.add(&event);
        if let Some(limit) = meter.exceeded_limit(level) {
            let has_aliases = !meter.outline.aliased.is_empty();
            return Err(Failure::Limit {
                limit,
                place,
                has_aliases,
            });
        }
        if meter.open.is_empty() {
            meter.outline.end = Some(place.offset + place.len);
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
    fn add(&mut self, event: &Event) -> usize {
        let (size, anchor) = match event {
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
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

    fn exceeded_limit(&self, level: usize) -> Option<Limit> {
        if level > DEPTH_LIMIT {
            Some(Limit::Depth)
        } else if self.total.values > VALUES_LIMIT {
            Some(Limit::Values)
        } else {
            (self.total.bytes as u64 > BYTES_LIMIT).then_some(Limit::Bytes)
        }
    }
}
