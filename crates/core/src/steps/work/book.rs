//! Each piece of work of a step, and what the last reads have shown of it.

use tokio::time::Instant;

use super::contract::Rules;
use super::listing::{Ids, Listing};
use crate::timeline::work::{Piece, Point, Problem, ProblemKind, WorkReport};
use crate::verdict::text::count_of;

#[derive(Clone, Default)]
pub(crate) struct Entry {
    pub written_at: Option<Instant>,
    pub is_acknowledged: bool,
    /// Why `write` has failed, if it has ended.
    pub error: Option<String>,
    /// The faults that were in force at the end of its write.
    pub faults: Vec<String>,
    pub has_met_full_volume: bool,
    /// Set if a sweep has struck one of its messages.
    pub point: Option<Point>,
    /// The client and the server, if a sweep has struck its message at a certain replica.
    pub struck_between: Option<(String, String)>,
    /// How often each read shows it. Empty before the first read.
    pub counts: Vec<u32>,
    pub was_complete: bool,
    /// The first of the reads in a row that have not shown it exactly once.
    pub amiss_since: Option<Instant>,
    /// Whether the step has left its judgement to the search.
    pub is_deferred: bool,
}

impl Entry {
    pub fn is_complete(&self) -> bool {
        !self.counts.is_empty() && !self.counts.contains(&0)
    }

    pub(crate) fn is_done(&self) -> bool {
        self.is_acknowledged && self.is_complete()
    }

    pub(crate) fn is_doubled(&self) -> bool {
        self.counts.iter().any(|count| *count > 1)
    }

    /// Follows "acknowledged" or "failed" in a sentence.
    fn describe_faults(&self) -> String {
        match &self.struck_between {
            Some((client, server)) => format!(" with the fault between {client} and {server}"),
            None if self.faults.is_empty() => String::new(),
            None => format!(" under {}", self.faults.join(" and ")),
        }
    }

    pub(super) fn update(&mut self, counts: Vec<u32>) {
        self.was_complete |= self.is_complete() && !self.is_doubled();
        let was_doubled = self.is_doubled();
        self.counts = counts;
        if self.is_doubled() != was_doubled {
            self.amiss_since = None;
        }
        let is_amiss = !self.is_complete() || self.is_doubled();
        self.amiss_since = is_amiss.then(|| self.amiss_since.unwrap_or_else(Instant::now));
    }

    pub(super) fn describe(&self, id: String, sources: &[Source]) -> Piece {
        let circumstances = self.describe_faults();
        let mut parts = vec![match &self.error {
            _ if self.is_acknowledged => format!("acknowledged{circumstances}"),
            Some(error) => format!("failed{circumstances} ({error})"),
            None => "got no answer".into(),
        }];
        if self.was_complete && !self.is_complete() {
            parts.push("it was there earlier".into());
        }
        for (Source { name, .. }, count) in sources.iter().zip(&self.counts) {
            parts.push(match count {
                0 => format!("{name} lacks it"),
                1 => format!("{name} shows it"),
                _ => format!("{name} shows it {count} times"),
            });
        }
        Piece {
            id,
            is_acknowledged: self.is_acknowledged,
            was_complete: self.was_complete,
            counts: self.counts.clone(),
            story: parts.join("; "),
        }
    }

    pub(super) fn find_damage(&self, rules: &Rules) -> Option<ProblemKind> {
        let is_absent = self.counts.iter().all(|count| *count == 0);
        if self.is_doubled() && rules.once.is_some() {
            Some(ProblemKind::Doubled)
        } else if self.is_complete() {
            None
        } else if !is_absent && rules.agrees.is_some() {
            Some(ProblemKind::HalfDone)
        } else {
            (self.is_acknowledged && rules.keeps.is_some()).then_some(ProblemKind::Lost)
        }
    }
}

/// One `read` command.
#[derive(Clone, Default)]
pub(super) struct Source {
    /// Its name in a sentence.
    pub name: String,
    pub lines: usize,
    pub most_lines: usize,
    pub mixed_line: Option<String>,
    pub is_unreadable: bool,
}

pub(crate) struct Book {
    pub(super) ids: Ids,
    pub(super) sources: Vec<Source>,
    /// A piece is a position in this list.
    pub entries: Vec<Entry>,
    /// Earlier pieces were written while the cluster was still starting.
    pub first_judged: usize,
    /// Set if the last reads have failed. The counts are then older.
    pub read_error: Option<String>,
    read_count: usize,
}

impl Book {
    pub fn new(read_names: Vec<String>) -> Self {
        let sources = read_names.into_iter().map(|name| Source {
            name,
            ..Source::default()
        });
        Self {
            ids: Ids::random(),
            sources: sources.collect(),
            entries: Vec::new(),
            first_judged: 0,
            read_error: None,
            read_count: 0,
        }
    }

    pub fn id(&self, piece: usize) -> String {
        self.ids.name(piece)
    }

    pub fn newest_id(&self) -> String {
        self.id(self.entries.len().saturating_sub(1))
    }

    pub fn add_piece(&mut self) -> usize {
        self.entries.push(Entry {
            written_at: Some(Instant::now()),
            ..Entry::default()
        });
        self.entries.len() - 1
    }

    /// Takes one listing for each source.
    pub(super) fn add_listings(&mut self, listings: Vec<Listing>) {
        self.read_error = None;
        self.read_count += 1;
        for (piece, entry) in self.entries.iter_mut().enumerate() {
            let count = |listing: &Listing| listing.counts.get(&piece).copied().unwrap_or(0);
            entry.update(listings.iter().map(count).collect());
        }
        for (source, listing) in self.sources.iter_mut().zip(listings) {
            source.lines = listing.lines;
            source.most_lines = source.most_lines.max(listing.lines);
            source.mixed_line = listing.mixed_line;
            source.is_unreadable = listing.is_unreadable;
        }
    }

    pub fn list_damaged(&self, kind: ProblemKind, rules: &Rules) -> Vec<usize> {
        let pieces = self.first_judged..self.entries.len();
        let is_damaged =
            |entry: &Entry| !entry.is_deferred && entry.find_damage(rules) == Some(kind);
        pieces
            .filter(|piece| is_damaged(&self.entries[*piece]))
            .collect()
    }

    pub fn describe_damage(&self, kind: ProblemKind, pieces: &[usize]) -> Problem {
        let describe =
            |piece: &usize| self.entries[*piece].describe(self.id(*piece), &self.sources);
        Problem::from_pieces(kind, pieces.iter().map(describe))
    }

    /// Leaves all pieces that are damaged now to the search.
    pub(super) fn defer_damage(&mut self, rules: &Rules) {
        for entry in &mut self.entries {
            entry.is_deferred |= entry.find_damage(rules).is_some();
        }
    }

    /// The damage of the deferred pieces that is not repaired yet.
    pub(super) fn list_deferred(&self, rules: &Rules) -> Vec<ProblemKind> {
        let deferred = self.entries.iter().filter(|entry| entry.is_deferred);
        deferred
            .filter_map(|entry| entry.find_damage(rules))
            .collect()
    }

    /// The point at which a sweep has struck the first of `pieces` that it has struck.
    pub fn find_point(&self, pieces: &[Piece]) -> Option<Point> {
        let mut own = pieces
            .iter()
            .filter_map(|piece| self.ids.find_piece(&piece.id));
        own.find_map(|piece| self.entries[piece].point)
    }

    /// The first point of a sweep whose piece is damaged now, with that damage.
    pub fn find_struck_damage(&self, rules: &Rules) -> Option<(Point, ProblemKind)> {
        let mut entries = self.entries.iter();
        entries.find_map(|entry| entry.point.zip(entry.find_damage(rules)))
    }

    /// The position of a source that lacks the newest piece, although that was acknowledged.
    pub(super) fn find_lagging(&self) -> Option<usize> {
        let newest = self.entries.last()?;
        if !newest.is_acknowledged || self.read_error.is_some() {
            return None;
        }
        newest.counts.iter().position(|count| *count == 0)
    }

    /// Describes a source that has printed ids, but in a form in which none counts.
    pub(super) fn explain_unreadable(&self) -> Option<String> {
        let source = self.sources.iter().find(|source| source.is_unreadable)?;
        let line = source.mixed_line.as_ref()?;
        self.read_error.is_none().then(|| {
            format!(
                "{} prints ids only among other text, or in several columns: {line}",
                source.name
            )
        })
    }

    /// Why the newest piece is not done.
    pub fn explain_newest(&self) -> String {
        if let Some(error) = self.entries.last().and_then(|entry| entry.error.as_ref()) {
            return format!("`write` fails: {error}");
        }
        let Some(source) = self.find_lagging().map(|index| &self.sources[index]) else {
            return self
                .read_error
                .clone()
                .unwrap_or("`write` has no result".into());
        };
        let name = &source.name;
        match &source.mixed_line {
            Some(line) => format!("{name} prints the id only among other text: {line}"),
            None => format!(
                "the id {} was acknowledged, and is not in the {} of {name}",
                self.newest_id(),
                count_of(source.lines, "line")
            ),
        }
    }

    pub fn summarize(&self) -> WorkReport {
        let is_at_most = |index: &usize| {
            let source = &self.sources[*index];
            source.lines > 0 && source.lines == source.most_lines
        };
        WorkReport {
            written: self.entries.len(),
            acknowledged: self
                .entries
                .iter()
                .filter(|entry| entry.is_acknowledged)
                .count(),
            reads: self.read_count,
            most_lines: self
                .sources
                .iter()
                .map(|source| source.most_lines)
                .collect(),
            stalled_read: self.find_lagging().filter(is_at_most),
            ..WorkReport::default()
        }
    }
}
