//! Decides which lines outlast their step, and holds the others until its result is known.

use std::collections::VecDeque;

use banquet_core::run::{EventKind, Place};
use banquet_sdk::Stream;

use crate::report::lines::line::{Kind, Level, Line, info};

/// The log files have all lines, in full.
const MAX_LINES: usize = 1000;
const MAX_LINE_BYTES: usize = 4096;

/// Plugins report progress and trouble alike as notes. These words mark the second kind.
const TROUBLE: [&str; 7] = [
    "warning", "warns", "no", "not", "nothing", "cannot", "failed",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    /// It is shown at once.
    Urgent,
    /// It stays below the row of its step.
    Kept,
    /// It is shown while its step runs, and stays if that fails.
    Output,
    /// The row says the same.
    Dropped,
}

/// `is_of_plugin` says whether an action, such as a converge, runs at the place of the event.
pub(super) fn decide_fate(kind: &EventKind, line: &Line, is_of_plugin: bool) -> Fate {
    match kind {
        EventKind::Warned { .. }
        | EventKind::ApprovalRequested { .. }
        | EventKind::ApprovalDecided { .. } => Fate::Urgent,
        EventKind::Printed {
            stream: Stream::Debug,
            ..
        } => Fate::Dropped,
        EventKind::Printed { text, .. } if text.starts_with("warning: ") => Fate::Urgent,
        EventKind::Printed {
            stream: Stream::Note,
            text,
            ..
        } if !is_of_plugin || reports_trouble(text) => Fate::Kept,
        EventKind::HeartbeatFinished { .. } | EventKind::Collected { .. } => Fate::Kept,
        EventKind::FaultHealed { place, .. } if place.step.is_empty() => Fate::Kept,
        // The row counts the attempts.
        EventKind::StepRetried { attempt: 2.., .. } => Fate::Output,
        _ if line.level == Level::Warn => Fate::Kept,
        _ if line.level > Level::Warn || line.kind == Kind::Output => Fate::Output,
        _ => Fate::Dropped,
    }
}

fn reports_trouble(note: &str) -> bool {
    note.split([' ', ':', ','])
        .any(|word| TROUBLE.contains(&word))
}

/// The last output of the steps of one cluster, each line with the path of its step.
#[derive(Default)]
pub(super) struct Output {
    lines: VecDeque<(Vec<usize>, Line)>,
    is_cut: bool,
}

impl Output {
    pub fn push(&mut self, place: &Place, mut line: Line) {
        if self.lines.len() == MAX_LINES {
            self.lines.pop_front();
            self.is_cut = true;
        }
        if line.text.len() > MAX_LINE_BYTES {
            line.text = format!(
                "{}…",
                &line.text[..line.text.floor_char_boundary(MAX_LINE_BYTES)]
            );
        }
        self.lines.push_back((place.step.clone(), line));
    }

    /// Removes and returns the lines of the step or action at `place`. Output that members share stays
    /// until their block ends.
    pub fn take(&mut self, place: &Place) -> Vec<Line> {
        let (taken, others): (VecDeque<_>, _) = std::mem::take(&mut self.lines)
            .into_iter()
            .partition(|(step, line)| {
                step.starts_with(&place.step)
                    && (place.instance.is_none() || place.instance == line.instance)
            });
        self.lines = others;
        let notice = (self.is_cut && !taken.is_empty())
            .then(|| info(place, "… earlier lines are in .kitchen/logs"));
        self.is_cut &= !self.lines.is_empty();
        notice
            .into_iter()
            .chain(taken.into_iter().map(|(_, line)| line))
            .collect()
    }

    pub fn last(&self, count: usize) -> Vec<&Line> {
        let mut lines: Vec<&Line> = self
            .lines
            .iter()
            .rev()
            .map(|(_, line)| line)
            .filter(|line| !line.text.trim().is_empty())
            .take(count)
            .collect();
        lines.reverse();
        lines
    }
}
