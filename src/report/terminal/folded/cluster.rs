//! Collects the rows and lines of one cluster, until its current step or phase has ended.

use std::collections::BTreeMap;
use std::time::Duration;

use banquet_core::event::progress_word;
use banquet_core::plan::and_more;
use banquet_core::run::{Event, EventKind, Outcome, Place};
use banquet_core::verdict::progress::Subject;
use jiff::Timestamp;

use super::lines::{Fate, Output, decide_fate};
use super::row::{Mark, Row, Shown};
use crate::report::lines::details::checks_idempotence;
use crate::report::lines::line::{Line, banner, whole};
use crate::report::lines::text::{AS_EXPECTED, UNCHANGED, doing, path, short};

const NAMED_MEMBERS: usize = 8;
/// A step that has more lines to keep shows them before its end.
const MAX_KEPT: usize = 100;
/// The `destroy` at the start of a test gets a row only if it takes longer.
const QUICK: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Cluster {
    /// Stands before the title of each row.
    prefix: String,
    pub output: Output,
    /// By the path of the step. A phase has the empty path.
    entries: BTreeMap<Vec<usize>, Entry>,
    phase: Option<Phase>,
    /// Whether a test has done nothing yet but destroy old machines.
    is_cleaning: bool,
    /// The steps whose questions a person must see.
    asking: Vec<Vec<usize>>,
}

/// What is known of a step after its last round.
#[derive(Default)]
struct Entry {
    row: Option<Row>,
    /// Whether its row is shown even if there is nothing to say about it.
    is_listed: bool,
    kept: Vec<Line>,
    failed_output: Vec<Line>,
}

/// An action on all members, outside of the steps.
struct Phase {
    word: String,
    started: Timestamp,
}

/// `Testing <shop-debian>: db, web1, web2`
pub(super) fn heading(subject: &Subject) -> Line {
    let (named, others) = subject
        .suites
        .split_at(subject.suites.len().min(NAMED_MEMBERS));
    let doing = doing(&subject.command).unwrap_or("Testing");
    let text = format!(
        "{doing} <{}>: {}{}",
        subject.name,
        named.join(", "),
        and_more(others.len())
    );
    banner(&whole(&subject.name), text.trim_end_matches(": "))
}

/// Whether `line` only says what `all` means, as the heading does.
fn chooses_everyone(line: &Line, subject: &Subject) -> bool {
    line.text
        .strip_prefix("chosen: ")
        .is_some_and(|names| names.split(' ').eq(&subject.suites))
}

impl Cluster {
    pub fn new(subject: &Subject, platforms: &[String], is_concurrent: bool) -> Self {
        let prefix = if is_concurrent {
            format!("[{}] ", short(&subject.name, platforms))
        } else {
            String::new()
        };
        Self {
            prefix,
            is_cleaning: subject.command == "test",
            ..Self::default()
        }
    }

    pub fn fold(
        &mut self,
        subject: &Subject,
        event: &Event,
        place: &Place,
        lines: Vec<Line>,
    ) -> Vec<Shown> {
        let mut shown = self.follow_start(event, place);
        let is_of_plugin = subject.running.action(place).is_some()
            || (place.step.is_empty() && place.instance.is_some());
        for line in lines {
            match decide_fate(&event.kind, &line, is_of_plugin) {
                Fate::Urgent => shown.push(Shown::Line(line)),
                Fate::Kept if chooses_everyone(&line, subject) => {}
                Fate::Kept => shown.extend(self.keep(place, line).into_iter().map(Shown::Line)),
                Fate::Output => self.output.push(place, line),
                Fate::Dropped => {}
            }
        }
        match &event.kind {
            EventKind::ActionFinished { outcome, .. } if place.step.is_empty() => {
                self.end_action(place, outcome, event.at);
            }
            EventKind::RoundFailed { .. } => self.keep_output(place),
            EventKind::StepFinished {
                title,
                outcome,
                attempts,
                duration,
                ..
            } => {
                let indent = "  ".repeat(place.step.len().saturating_sub(1));
                let title = format!("{}{indent}{} {title}", self.prefix, path(&place.step));
                self.end_step(
                    subject,
                    place,
                    Row::new(title, outcome, *attempts, *duration),
                );
                if place.step.len() == 1 {
                    shown.extend(self.close());
                }
            }
            _ => {}
        }
        shown
    }

    /// Returns the row of a phase that `event` has ended.
    fn follow_start(&mut self, event: &Event, place: &Place) -> Vec<Shown> {
        let mut shown = Vec::new();
        match &event.kind {
            EventKind::ActionStarted { action, .. } if place.step.is_empty() => {
                let word = progress_word(action);
                if self.phase.as_ref().is_none_or(|phase| phase.word != word) {
                    shown = self.close();
                    self.is_cleaning &= word == "destroy";
                    self.phase = Some(Phase {
                        word: word.into(),
                        started: event.at,
                    });
                }
            }
            EventKind::StepStarted { attempt, .. } => {
                if self.phase.is_some() {
                    shown = self.close();
                }
                self.is_cleaning = false;
                self.output.take(place);
                if *attempt > 1 {
                    self.forget_attempt(&place.step);
                }
            }
            EventKind::ApprovalRequested { .. } => self.asking.push(place.step.clone()),
            _ => {}
        }
        shown
    }

    fn entries_in<'a>(&'a mut self, step: &'a [usize]) -> impl Iterator<Item = &'a mut Entry> {
        self.entries
            .range_mut(step.to_vec()..)
            .take_while(move |(inner, _)| inner.starts_with(step))
            .map(|(_, entry)| entry)
    }

    fn forget_attempt(&mut self, step: &[usize]) {
        for entry in self.entries_in(step) {
            entry.row = None;
            entry.failed_output.clear();
        }
    }

    /// Returns the lines that cannot wait for the row of their step.
    fn keep(&mut self, place: &Place, line: Line) -> Vec<Line> {
        if self.asking.contains(&place.step) || (place.step.is_empty() && self.phase.is_none()) {
            return vec![line];
        }
        self.output.push(place, line.clone());
        let kept = &mut self.entries.entry(place.step.clone()).or_default().kept;
        kept.push(line);
        if kept.len() > MAX_KEPT {
            std::mem::take(kept)
        } else {
            Vec::new()
        }
    }

    /// Of several failed rounds, it keeps the first, which the failure quotes.
    fn keep_output(&mut self, place: &Place) {
        let lines = self.output.take(place);
        let entry = self.entries.entry(place.step.clone()).or_default();
        if entry.failed_output.is_empty() || place.step.is_empty() {
            entry.failed_output.extend(lines);
        }
    }

    fn end_action(&mut self, place: &Place, outcome: &Outcome, now: Timestamp) {
        let Some(phase) = &self.phase else {
            return;
        };
        let took = now.duration_since(phase.started).unsigned_abs();
        let row = Row::new(format!("{}{}", self.prefix, phase.word), outcome, 1, took);
        self.add_row(place, row, !self.is_cleaning || took > QUICK);
    }

    fn end_step(&mut self, subject: &Subject, place: &Place, mut row: Row) {
        let is_expected = subject.expecting_step(&place.step) == Some(&place.step);
        if is_expected && row.mark == Mark::Passed {
            row.note = AS_EXPECTED.into();
        } else if row.mark == Mark::Passed && checks_idempotence(subject, &place.step) {
            row.note = UNCHANGED.into();
        }
        if !row.mark.is_failure() {
            self.forgive_inner_failures(&place.step, is_expected);
        }
        // The title of a concurrent block or of a step for several members lists its parts.
        let is_listed = match place.step[..] {
            [_] => true,
            [block, _] => subject
                .planned
                .iter()
                .any(|planned| planned.step == [block] && planned.action != "concurrent"),
            _ => false,
        };
        self.add_row(place, row, is_listed);
    }

    fn forgive_inner_failures(&mut self, block: &[usize], is_expected: bool) {
        let has_own_entry = self.entries.contains_key(block);
        for entry in self.entries_in(block).skip(usize::from(has_own_entry)) {
            if let Some(row) = entry.row.as_mut().filter(|row| row.mark.is_failure()) {
                row.mark = Mark::Allowed;
                if is_expected {
                    row.note = AS_EXPECTED.into();
                }
                entry.failed_output.clear();
            }
        }
    }

    /// A later round or another member does not replace a failure.
    fn add_row(&mut self, place: &Place, row: Row, is_listed: bool) {
        if row.mark.is_failure() {
            self.keep_output(place);
        } else {
            self.output.take(place);
        }
        let entry = self.entries.entry(place.step.clone()).or_default();
        entry.is_listed = is_listed;
        if entry
            .row
            .as_ref()
            .is_none_or(|earlier| earlier.mark != Mark::Failed)
        {
            entry.row = Some(row);
        }
    }

    /// Ends the current step or phase, and returns what remains of it.
    pub fn close(&mut self) -> Vec<Shown> {
        let mut shown = Vec::new();
        let mut shared_output = self.output.take(&Place::default());
        for entry in std::mem::take(&mut self.entries).into_values() {
            let mut output = entry.failed_output;
            if let Some(row) = entry.row {
                if row.mark.is_failure() {
                    output.splice(..0, std::mem::take(&mut shared_output));
                }
                let is_plain = matches!(row.mark, Mark::Passed | Mark::Reused | Mark::Skipped)
                    && entry.kept.is_empty();
                if entry.is_listed || !is_plain {
                    shown.push(Shown::Row(row));
                }
            }
            shown.extend(
                entry
                    .kept
                    .into_iter()
                    .filter(|line| !output.contains(line))
                    .map(Shown::Line),
            );
            shown.extend(output.into_iter().map(Shown::Line));
        }
        self.phase = None;
        self.asking.clear();
        shown
    }
}
