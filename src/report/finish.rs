//! What a [`Report`] prints when the run has ended.

use std::collections::HashSet;
use std::io::Write;

use banquet_core::run::Event;
use banquet_core::verdict::Verdict;

use super::formats::ci;
use super::lines::line::{Kind, Line, paragraph};
use super::lines::text::{minutes, wrap_around_commands};
use super::platforms::Grid;
use super::terminal::failures::{self, More};
use super::terminal::{ending, grid, summary};
use super::{Report, Screen};

/// Columns in front of a word of the kitchen.
const MARGIN: usize = 7;
/// If more lines of stored files and warnings follow the output of a failed step, the failure repeats it.
const MAX_LINES_BETWEEN: usize = 4;

impl Report {
    /// The blocks that were held back, the summary, the failures, the last words.
    pub(super) fn finish(&mut self, event: &Event, duration: std::time::Duration) {
        let held = match &mut self.screen {
            Screen::Blocks(blocks) => blocks.end_all(&mut self.out),
            Screen::Live(live) => live.end(&mut self.out),
            Screen::Lines | Screen::Quiet | Screen::Json => Ok(()),
        };
        self.heard(held);
        let program = matches!(self.screen, Screen::Json);
        let quiet = matches!(self.screen, Screen::Quiet);
        if !program {
            self.screen = Screen::Lines;
        }
        let verdict = Verdict::of(&self.progress);
        let columns = self.options.columns.unwrap_or(summary::COLUMNS);
        let table = summary::table(self.shown_progress(), quiet, columns.saturating_sub(MARGIN));
        let plain = table.is_empty() && verdict.warning_count() == 0;
        let summary = [table, ending::warnings(&verdict)].concat();
        if !plain && self.folded.is_some() {
            self.log_paragraph(event, "Summary", &summary);
            self.show_short_summary(&verdict, columns.saturating_sub(MARGIN));
        } else if !plain {
            self.say(event, "Summary", &summary);
        }
        self.flush();
        if !program {
            // Many annotations would push the failures off the last screen.
            self.report_to_server();
            self.print_failures(&verdict);
        }
        for (title, rows) in grid::draw_all(&verdict, columns.saturating_sub(MARGIN)) {
            self.say(event, &title, &rows);
        }
        if !plain {
            let mut words =
                ending::last_words(&verdict, &self.options.program, self.options.is_gate)
                    .into_iter();
            if let Some(first) = words.next() {
                self.say(event, &first, words.as_slice());
            }
        }
        if self.cause().is_none() && !quiet {
            let name = if self.compose.is_some() {
                "The kitchen"
            } else {
                "Test Kitchen"
            };
            let text = format!("{name} is finished. ({})", minutes(duration));
            self.say(event, &text, &[]);
        }
        self.flush();
        self.settle();
        self.write_files(verdict);
        let _ = self.err.flush();
    }

    /// The rows of the steps are on the screen already.
    fn show_short_summary(&mut self, verdict: &Verdict, columns: usize) {
        let mut words = Vec::new();
        if self.progress.subjects.len() > 1 {
            let in_grids: HashSet<usize> =
                Grid::all(verdict).iter().flat_map(Grid::subjects).collect();
            words = summary::subjects(&self.progress, &in_grids, columns);
        }
        words.extend(ending::warnings(verdict));
        if !words.is_empty() {
            for line in paragraph("Summary", &words) {
                self.show_fitted(&line);
            }
        }
    }

    /// A headline and words of the kitchen, to the output and the log files.
    fn say(&mut self, event: &Event, headline: &str, words: &[String]) {
        self.log_paragraph(event, headline, words);
        for line in paragraph(headline, words) {
            self.show_fitted(&line);
        }
    }

    fn log_paragraph(&mut self, event: &Event, headline: &str, words: &[String]) {
        for line in paragraph(headline, words) {
            self.log(|logs| logs.write(event.at, &line));
        }
    }

    /// What failed, to standard error.
    fn print_failures(&mut self, verdict: &Verdict) {
        let named = std::mem::take(&mut self.printer.names);
        let more = match (&self.logs, &self.record) {
            (Some(_), _) if self.is_failed_output_in_sight(verdict) => More::Above,
            (Some(_), _) => More::Logs,
            (None, Some(_)) => More::Record {
                program: &self.options.program,
            },
            (None, None) => More::Nowhere,
        };
        for line in failures::describe(self.shown_progress(), more) {
            let parts = if self.options.has_separate_streams {
                vec![line]
            } else {
                self.wrapped(&line)
            };
            for part in parts {
                // Where nobody reads, the log files and the exit code still have the result.
                let _ = self.printer.print(&part, &mut self.err);
            }
        }
        self.printer.names = named;
    }

    /// Whether the folded display has left the output of the failure just above the summary.
    fn is_failed_output_in_sight(&self, verdict: &Verdict) -> bool {
        let ([subject], [result]) = (&self.shown_progress().subjects[..], &verdict.subjects[..])
        else {
            return false;
        };
        self.folded.is_some()
            && !self.options.has_separate_streams
            && subject.failures.len() == 1
            && result.files.len() + 2 * result.warnings.len() <= MAX_LINES_BETWEEN
    }

    /// Shows `line`, and wraps the kitchen's own words in the folded display.
    pub(super) fn show_fitted(&mut self, line: &Line) {
        if self.folded.is_none() || line.kind != Kind::Word {
            return self.show(line);
        }
        for part in self.wrapped(line) {
            self.show(&part);
        }
    }

    /// Breaks `line` at blanks to fit the terminal.
    fn wrapped(&self, line: &Line) -> Vec<Line> {
        let Some(columns) = self.options.columns else {
            return vec![line.clone()];
        };
        let label = self
            .printer
            .named_instance(line)
            .map_or(0, |name| name.len() + "[] ".len());
        let room = columns.saturating_sub(MARGIN + label).max(columns / 2);
        wrap_around_commands(&line.text, &self.options.program, room)
            .into_iter()
            .map(|text| Line {
                text,
                ..line.clone()
            })
            .collect()
    }

    /// What failed, for the build server.
    fn report_to_server(&mut self) {
        let annotations = ci::annotations(&self.progress, &self.options.ci);
        let reported = annotations
            .iter()
            .try_for_each(|line| writeln!(self.out, "{line}"));
        self.heard(reported);
        self.flush();
        let Some(file) = &self.options.ci.summary else {
            return;
        };
        let secrets = self.late_secrets().unwrap_or_default();
        if let Err(error) = ci::append(&self.progress, file, &secrets) {
            let file = file.display();
            let _ = writeln!(self.err, "$$$$$$ no summary is written to {file}: {error}");
        }
    }
}
