//! Ranks the patterns of a book, and quotes the best ones in order of time.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

use super::book::{LogBook, Moment, Pattern};
use super::line::{Severity, Topic, classify, rate, reports_problem};
use crate::record::mask_apparent_secrets;
use crate::timeline::traffic::FaultClass;
use crate::verdict::rules::evidence::FaultSpan;
use crate::verdict::text::count_of;

const QUOTED_LINES: usize = 12;
const ID_LINES: usize = 6;
/// So many last lines of a member tell of the state in which it stays.
const LAST_LINES: usize = 4;
/// A list of lines has at most so many, and so many of one shape.
const LISTED_LINES: usize = 300;
const REPETITIONS: usize = 10;
/// The most characters that are shown of a line.
const WIDTH: usize = 400;
/// Clients complain for at most so many microseconds after an outage has ended.
const AFTERMATH: u64 = 5_000_000;

pub(crate) type Shapes = HashSet<String>;

/// Its moments are microseconds since 1970.
#[derive(Clone, Default)]
pub(crate) struct Circumstances {
    /// A shape that was printed by then is old.
    pub well_until: u64,
    /// Whether the cluster is known to have worked then. Otherwise an old problem can be the cause.
    pub has_worked: bool,
    /// Lines before it belong to an earlier round, and are left out unless they have an id.
    pub round_began: u64,
    /// The time of the step that has failed.
    pub step: Range<u64>,
    /// See [`list_outages`].
    pub outages: Vec<Range<u64>>,
    /// Those of the damaged work.
    pub ids: Vec<String>,
    /// The text of the kitchen's own checks.
    pub checks: String,
}

/// The times of the faults that have been undone.
pub(crate) fn list_outages(spans: &[FaultSpan]) -> Vec<Range<u64>> {
    let faults = spans
        .iter()
        .filter(|span| span.class != FaultClass::Converge);
    faults
        .filter_map(|span| Some(span.from..span.until?))
        .collect()
}

/// A book, compared with the time in which all was well.
pub(crate) struct News<'a> {
    circumstances: Circumstances,
    /// By their last lines, the latest first.
    entries: Vec<Entry<'a>>,
}

struct Entry<'a> {
    member: &'a str,
    shape: &'a String,
    pattern: &'a Pattern,
    topic: Topic,
    is_new: bool,
    /// Whether it was printed in the last round.
    is_current: bool,
    /// Whether a planned outage explains all of its lines.
    is_noise: bool,
}

#[derive(Clone, Copy)]
struct Quote<'a> {
    at: Moment,
    member: &'a str,
    shape: &'a str,
    text: &'a str,
    count: u64,
}

impl<'a> News<'a> {
    /// `usual` has the shapes that other runs have printed while all was well.
    pub fn new(book: &'a LogBook, circumstances: Circumstances, usual: &Shapes) -> Self {
        let old: HashSet<&String> = book.list_shapes_until(circumstances.well_until).collect();
        let disturbed = merge_disturbed_times(book, &circumstances);
        let mut entries = Vec::new();
        for (member, patterns) in &book.members {
            let strikes: Vec<Range<u64>> = book
                .strikes
                .iter()
                .filter(|(members, _)| members.contains(member))
                .map(|(_, time)| time.clone())
                .collect();
            let strikes = merge_times(strikes);
            for (shape, pattern) in patterns {
                entries.push(Entry {
                    member,
                    shape,
                    pattern,
                    topic: classify(&pattern.last().text, &circumstances.checks),
                    is_new: !old.contains(shape) && !usual.contains(shape),
                    is_current: pattern.last().at.micros >= circumstances.round_began,
                    // A single line can be the one with which a client gives up.
                    is_noise: lies_within(pattern, &strikes)
                        || (pattern.count > 1 && lies_within(pattern, &disturbed)),
                });
            }
        }
        entries.sort_by_key(|entry| Reverse(entry.pattern.last().at));
        Self {
            circumstances,
            entries,
        }
    }

    /// The shapes of the last new lines of each member.
    pub fn last_shapes(&self) -> BTreeSet<&'a String> {
        self.list_last_new().map(|entry| entry.shape).collect()
    }

    /// The members whose last new lines report a problem.
    pub fn list_troubled(&self) -> Vec<String> {
        let troubled: BTreeSet<&str> = self
            .list_last_new()
            .filter(|entry| reports_problem(&entry.pattern.last().text))
            .map(|entry| entry.member)
            .collect();
        troubled.into_iter().map(String::from).collect()
    }

    /// Whether `member` still reports a new problem in the second half of the step that has failed.
    pub fn keeps_complaining(&self, member: &str) -> bool {
        let step = &self.circumstances.step;
        self.entries.iter().any(|entry| {
            let last = entry.pattern.last();
            entry.member == member
                && entry.is_new
                && last.at.micros > step.start.midpoint(step.end)
                && reports_problem(&last.text)
        })
    }

    /// The last new lines of `member`, in their order. They can have secrets that the run does not know.
    pub fn list_new_lines(&self, member: &str) -> Vec<&'a str> {
        let entries = self.entries.iter();
        let new =
            entries.filter(|entry| entry.member == member && entry.is_new && entry.is_current);
        let mut lines: Vec<_> = new
            .flat_map(|entry| entry.pattern.lines.iter().rev().take(REPETITIONS))
            .collect();
        lines.sort_by_key(|line| line.at);
        let first = lines.len().saturating_sub(LISTED_LINES);
        lines[first..].iter().map(|line| &*line.text).collect()
    }

    fn list_last_new(&self) -> impl Iterator<Item = &Entry<'a>> {
        let members = self.group(&[], |entry| entry.is_new).into_iter();
        members.flat_map(|entries| entries.into_iter().take(LAST_LINES))
    }

    /// Lines of the form `member | text`. The members in `first` are preferred if there are too many.
    pub fn quote_for_finding(&self, first: &[String]) -> Vec<String> {
        self.quote(first, &[])
    }

    /// Also gives the last lines of those `suspects` about which there is no news.
    pub fn quote(&self, first: &[String], suspects: &[String]) -> Vec<String> {
        let Circumstances {
            has_worked,
            ref step,
            ref outages,
            ..
        } = self.circumstances;
        let mut quotes = self.quote_ids();
        let has_ids = !quotes.is_empty();
        let add_problems = |quotes: &mut Vec<Quote<'a>>, is_wanted: &dyn Fn(&Entry<'a>) -> bool| {
            let members = self.group(first, |entry| {
                entry.topic == Topic::Problem && is_wanted(entry)
            });
            let shapes: HashSet<&String> =
                members.iter().flatten().map(|entry| entry.shape).collect();
            add_in_turns(quotes, members.into_iter().map(rank_problems).collect());
            let is_quoted = |shape: &&String| quotes.iter().any(|quote| quote.shape == *shape);
            shapes.into_iter().filter(|shape| !is_quoted(shape)).count()
        };
        let goes_on = |entry: &Entry<'a>| entry.pattern.last().at.micros >= step.start;
        let left_out = add_problems(&mut quotes, &|entry| {
            // Many programs warn of something whenever they start.
            let is_past = has_ids || rate(&entry.pattern.last().text) == Severity::Warning;
            !entry.is_noise && (entry.is_new || (!has_worked && (goes_on(entry) || !is_past)))
        });
        let has_met_outage = outages.is_empty() || outages.iter().any(|time| time.end > step.start);
        if quotes.is_empty() && has_met_outage {
            add_problems(&mut quotes, &|entry| entry.is_new);
        }
        let is_involved = |member: &str| {
            first.iter().any(|name| name == member)
                || quotes.iter().any(|quote| quote.member == member)
        };
        let events = self.group(first, |entry| {
            // Without a healthy time to compare with, the lines about sound work look new too.
            let is_routine = !has_worked
                && if has_ids {
                    entry.pattern.count > 1
                } else {
                    !quotes.is_empty() && !is_involved(entry.member)
                };
            entry.topic == Topic::Event && entry.is_new && !entry.is_noise && !is_routine
        });
        let room = if quotes.is_empty() {
            QUOTED_LINES
        } else {
            quotes.len() + LAST_LINES
        };
        add_in_turns(&mut quotes, take_each(events, LAST_LINES));
        quotes.truncate(room);
        if quotes.is_empty() {
            add_problems(&mut quotes, &|entry| entry.is_new);
        }
        if quotes.is_empty() {
            add_problems(&mut quotes, &|entry| !has_worked || goes_on(entry));
        }
        let requests = self.group(first, |entry| {
            entry.topic == Topic::FailedRequest && entry.is_new && !entry.is_noise
        });
        add_in_turns(&mut quotes, take_each(requests, 1));
        let ends = self.group(first, |entry| {
            let is_quoted = quotes.iter().any(|quote| quote.member == entry.member);
            let is_suspect = suspects.iter().any(|suspect| suspect == entry.member);
            is_suspect && !is_quoted && entry.topic == Topic::Event && !entry.is_noise
        });
        add_in_turns(&mut quotes, take_each(ends, LAST_LINES));
        quotes.sort_by_key(|quote| quote.at);
        let mut lines: Vec<String> = quotes.iter().map(Quote::render).collect();
        if left_out > 0 {
            lines.push(format!("and {}", count_of(left_out, "other problem")));
        }
        lines
    }

    /// The story of the first id, and what differs in those of the others.
    fn quote_ids(&self) -> Vec<Quote<'a>> {
        let mut entries: Vec<&Entry<'a>> = self.entries.iter().collect();
        // The rarest lines say most.
        entries.sort_by_key(|entry| (!entry.is_new, entry.pattern.count));
        let mut quotes = Vec::new();
        for entry in entries {
            let found = self.circumstances.ids.iter().find_map(|id| {
                let lines = entry.pattern.lines.iter();
                let lines: Vec<_> = lines.filter(|line| line.text.contains(id)).collect();
                (!lines.is_empty()).then_some(lines)
            });
            let Some(lines) = found else {
                continue;
            };
            // Work that is done twice shows as two lines. More are retries or polls.
            let (shown, count) = match lines.len() {
                count @ 3.. => (&lines[..1], count as u64),
                _ => (&lines[..], 1),
            };
            quotes.extend(shown.iter().map(|line| Quote {
                at: line.at,
                text: &line.text,
                count,
                ..Quote::from_entry(entry)
            }));
            if quotes.len() >= ID_LINES {
                break;
            }
        }
        quotes
    }

    /// The wanted entries of each member, the latest first. So are the members, after those in `first`.
    fn group(
        &self,
        first: &[String],
        is_wanted: impl Fn(&Entry<'a>) -> bool,
    ) -> Vec<Vec<&Entry<'a>>> {
        let mut members = indexmap::IndexMap::<&str, Vec<_>>::new();
        for entry in self
            .entries
            .iter()
            .filter(|entry| entry.is_current && is_wanted(entry))
        {
            members.entry(entry.member).or_default().push(entry);
        }
        members.sort_by_cached_key(|member, _| !first.iter().any(|name| name == member));
        members.into_values().collect()
    }
}

fn take_each<T>(mut members: Vec<Vec<T>>, count: usize) -> Vec<Vec<T>> {
    for entries in &mut members {
        entries.truncate(count);
    }
    members
}

/// Orders the problems of one member. Of equally grave ones, the last tell its present state, and the first
/// tend to be the cause.
fn rank_problems<'e, 'a>(latest: Vec<&'e Entry<'a>>) -> Vec<&'e Entry<'a>> {
    let count = latest.len();
    let mut entries: Vec<_> = latest.into_iter().enumerate().collect();
    entries.sort_by_cached_key(|(position, entry)| {
        let distance_from_end = (count - 1 - position).min(*position);
        (rate(&entry.pattern.last().text), distance_from_end)
    });
    entries.into_iter().map(|(_, entry)| entry).collect()
}

/// Takes one entry of each member at a time. Replicas print the same, so each shape is quoted once.
fn add_in_turns<'a>(quotes: &mut Vec<Quote<'a>>, members: Vec<Vec<&Entry<'a>>>) {
    let mut turns: Vec<_> = members
        .into_iter()
        .flat_map(|entries| entries.into_iter().enumerate())
        .collect();
    turns.sort_by_key(|(turn, _)| *turn);
    for (_, entry) in turns {
        if quotes.len() < QUOTED_LINES && !quotes.iter().any(|quote| quote.shape == entry.shape) {
            quotes.push(Quote::from_entry(entry));
        }
    }
}

/// The times in which a fault was being set or in force, or had just ended.
fn merge_disturbed_times(book: &LogBook, circumstances: &Circumstances) -> Vec<Range<u64>> {
    let outages = circumstances.outages.iter().filter_map(|outage| {
        // A line that is printed until the failure is no noise, however soon that comes.
        let time_left = circumstances.step.end.checked_sub(outage.end)?;
        Some(outage.start..outage.end + AFTERMATH.min(time_left / 2))
    });
    let strikes = book.strikes.iter().map(|(_, time)| time.clone());
    merge_times(outages.chain(strikes).collect())
}

/// Sorts `times`, and joins those that overlap.
fn merge_times(mut times: Vec<Range<u64>>) -> Vec<Range<u64>> {
    times.sort_by_key(|time| time.start);
    times.dedup_by(|later, earlier| {
        let overlaps = later.start <= earlier.end;
        if overlaps {
            earlier.end = earlier.end.max(later.end);
        }
        overlaps
    });
    times
}

/// `times` must be merged.
fn lies_within(pattern: &Pattern, times: &[Range<u64>]) -> bool {
    pattern.lines.iter().all(|line| {
        let next = times.partition_point(|time| time.end < line.at.micros);
        times
            .get(next)
            .is_some_and(|time| time.start < line.at.micros)
    })
}

impl<'a> Quote<'a> {
    fn from_entry(entry: &Entry<'a>) -> Self {
        Self {
            at: entry.pattern.first_at,
            member: entry.member,
            shape: entry.shape,
            text: &entry.pattern.lines[0].text,
            count: entry.pattern.count,
        }
    }

    fn render(&self) -> String {
        let line = quote_line(self.member, self.text);
        match self.count {
            1 => line,
            count => format!("{line} ({count} times)"),
        }
    }
}

/// Masks and shortens a line of `member`.
pub(crate) fn quote_line(member: &str, text: &str) -> String {
    let mut text = mask_apparent_secrets(text);
    if let Some((end, _)) = text.char_indices().nth(WIDTH) {
        text.replace_range(end.., "…");
    }
    format!("{member} | {text}")
}
