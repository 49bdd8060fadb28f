//! What the members have logged, by shape and in bounded memory. A flood of one shape displaces no other.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use banquet_system::escapes;

use super::line::shape;

/// The most bytes that a book keeps. Tests must be able to fill it quickly.
const CAPACITY: usize = if cfg!(test) { 1 << 18 } else { 16 << 20 };
/// Bytes that a line needs besides its text.
const OVERHEAD: usize = 64;
/// The most characters that are kept of a line.
const LINE_LENGTH: usize = 2000;

/// Its moments are microseconds since 1970, and it names members by their suites.
pub(crate) struct LogBook {
    pub(super) members: BTreeMap<String, HashMap<String, Pattern>>,
    /// The members of each fault, and the time in which it was being set.
    pub(super) strikes: Vec<(Vec<String>, Range<u64>)>,
    /// The most lines that are kept of one pattern.
    depth: usize,
    bytes: usize,
    count: u64,
}

/// The lines of one member that have the same shape.
pub(super) struct Pattern {
    pub first_at: Moment,
    pub count: u64,
    /// The last ones. It is never empty.
    pub lines: VecDeque<Line>,
}

pub(super) struct Line {
    pub at: Moment,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment {
    pub micros: u64,
    /// Orders the lines that were read at once.
    number: u64,
}

impl Default for LogBook {
    fn default() -> Self {
        Self {
            members: BTreeMap::new(),
            strikes: Vec::new(),
            depth: CAPACITY / OVERHEAD,
            bytes: 0,
            count: 0,
        }
    }
}

impl LogBook {
    /// The known secrets in `text` must be masked, because it may be shortened.
    pub fn add_line(&mut self, member: &str, micros: u64, text: &str) {
        let mut text = escapes::shown(text.trim_end());
        if text.trim().is_empty() {
            return;
        }
        text.truncate(text.floor_char_boundary(LINE_LENGTH));
        self.count += 1;
        let at = Moment {
            micros,
            number: self.count,
        };
        let patterns = self.members.entry(member.into()).or_default();
        let pattern = patterns.entry(shape(&text)).or_insert_with(|| Pattern {
            first_at: at,
            count: 0,
            lines: VecDeque::new(),
        });
        let line = Line { at, text };
        self.bytes += line.size();
        pattern.count += 1;
        pattern.lines.push_back(line);
        self.bytes -= pattern.keep_last(self.depth);
        if self.bytes > CAPACITY {
            self.make_room();
        }
    }

    /// Notes a fault on `members` that was in force at `micros`, and `took` so long to set.
    pub fn add_strike(&mut self, members: Vec<String>, micros: u64, took: Duration) {
        let took = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        self.strikes
            .push((members, micros.saturating_sub(took)..micros));
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub fn has_lines_of(&self, member: &str) -> bool {
        self.members.contains_key(member)
    }

    /// The shapes that were printed by `micros`.
    pub fn list_shapes_until(&self, micros: u64) -> impl Iterator<Item = &String> {
        let patterns = self.members.values().flatten();
        patterns
            .filter(move |(_, pattern)| pattern.first_at.micros <= micros)
            .map(|(shape, _)| shape)
    }

    /// Frees half of the book: first the repetitions, and then the patterns that have been silent longest.
    fn make_room(&mut self) {
        while self.bytes > CAPACITY / 2 && self.depth > 1 {
            self.depth /= 2;
            for pattern in self.members.values_mut().flat_map(HashMap::values_mut) {
                self.bytes -= pattern.keep_last(self.depth);
            }
        }
        let patterns = self.members.values().flat_map(HashMap::values);
        let mut oldest: Vec<&Line> = patterns.map(Pattern::last).collect();
        oldest.sort_unstable_by_key(|line| line.at);
        let mut last_dropped = None;
        for line in oldest {
            if self.bytes <= CAPACITY / 2 {
                break;
            }
            self.bytes -= line.size();
            last_dropped = Some(line.at);
        }
        for patterns in self.members.values_mut() {
            patterns.retain(|_, pattern| Some(pattern.last().at) > last_dropped);
        }
    }

    #[cfg(test)]
    pub(super) fn is_within_capacity(&self) -> bool {
        let patterns = self.members.values().flat_map(HashMap::values);
        let lines = patterns.flat_map(|pattern| &pattern.lines);
        lines.map(Line::size).sum::<usize>() == self.bytes && self.bytes <= CAPACITY
    }
}

impl Pattern {
    pub fn last(&self) -> &Line {
        &self.lines[self.lines.len() - 1]
    }

    /// Returns the bytes that it has freed.
    fn keep_last(&mut self, count: usize) -> usize {
        let surplus = self.lines.len().saturating_sub(count);
        self.lines.drain(..surplus).map(|line| line.size()).sum()
    }
}

impl Line {
    fn size(&self) -> usize {
        self.text.len() + OVERHEAD
    }
}
