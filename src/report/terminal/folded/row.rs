//! The one line that remains of a step: its result, its title and its time.

use std::time::Duration;

use banquet_core::run::{Cause, Outcome};
use console::{Style, measure_text_width, truncate_str};

use crate::report::lines::line::Line;
use crate::report::lines::text::{elapsed, left_out, safe};

/// On a wider terminal, the time would be too far from a short title.
const USUAL_WIDTH: usize = 79;
/// The columns of the longest mark.
const MARK_WIDTH: usize = 7;
/// A note never takes these columns from the title.
const LEAST_TITLE: usize = 16;

/// A line that stays on the screen.
pub(crate) enum Shown {
    Line(Line),
    Row(Row),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    Passed,
    Reused,
    Skipped,
    Partly,
    Flaky,
    Allowed,
    Stopped,
    Failed,
}

pub(crate) struct Row {
    pub(super) mark: Mark,
    pub(super) title: String,
    pub(super) note: String,
    pub(super) took: Duration,
}

impl Mark {
    pub fn is_failure(self) -> bool {
        matches!(self, Self::Stopped | Self::Failed)
    }

    fn appearance(self) -> (&'static str, Style) {
        let style = Style::new();
        match self {
            Self::Passed => ("ok", style.green()),
            Self::Reused => ("reused", style.green()),
            Self::Skipped => ("skipped", style.dim()),
            Self::Partly => ("partly", style.yellow()),
            Self::Flaky => ("flaky", style.yellow()),
            Self::Allowed => ("allowed", style.yellow()),
            Self::Stopped => ("stopped", style.yellow()),
            Self::Failed => ("FAILED", style.red().bold()),
        }
    }
}

impl Row {
    pub(super) fn new(title: String, outcome: &Outcome, attempts: u32, took: Duration) -> Self {
        let mark = match outcome {
            Outcome::Passed if attempts > 1 => Mark::Flaky,
            Outcome::Passed => Mark::Passed,
            Outcome::Reused(_) => Mark::Reused,
            Outcome::Skipped(_) => Mark::Skipped,
            Outcome::Partly(_) => Mark::Partly,
            Outcome::Allowed(_) => Mark::Allowed,
            Outcome::Failed(failure) if failure.cause == Cause::Interrupted => Mark::Stopped,
            Outcome::Failed(_) => Mark::Failed,
        };
        let note = match outcome {
            Outcome::Skipped(reason) => reason.clone(),
            Outcome::Partly(steps) => left_out(steps),
            _ if attempts > 1 => format!("{attempts} attempts"),
            _ => String::new(),
        };
        Self {
            mark,
            title,
            note,
            took,
        }
    }

    /// It has fewer than `columns` columns, so that no terminal wraps it.
    pub(crate) fn draw(&self, columns: usize, has_colours: bool) -> String {
        let width = columns.saturating_sub(1).max(1);
        let time = match self.took.as_secs() {
            0..60 => format!("{:.1}s", self.took.as_secs_f64()),
            _ => elapsed(self.took),
        };
        let fixed = MARK_WIDTH + time.len() + 2;
        let room = width.saturating_sub(fixed).max(1);
        let note = if self.note.is_empty() {
            String::new()
        } else {
            format!(" ({})", self.note)
        };
        let title = fit(
            &self.title,
            room.saturating_sub(measure_text_width(&note))
                .max(LEAST_TITLE),
        );
        let text = fit(&(title + &note), room);
        let gap = width
            .min(USUAL_WIDTH)
            .saturating_sub(fixed + measure_text_width(&text));
        let (word, style) = self.mark.appearance();
        let mark = style
            .force_styling(has_colours)
            .apply_to(format!("{word:>MARK_WIDTH$}"));
        truncate_str(&format!("{mark} {text}{:gap$} {time}", ""), width, "").into_owned()
    }
}

fn fit(text: &str, width: usize) -> String {
    truncate_str(&safe(&text.replace(['\t', '\n'], " "), false), width, "…").into_owned()
}
