//! Events to everything that a person reads: [`Report`] takes them, one after another, and writes
//! to the terminal or pipe, to the log files and to the record, of which all
//! other reports are made ([`Replay`]). Reads events only; called by the command line.

mod blocks;
mod check_lines;
pub mod ci;
pub(crate) mod compose;
mod details;
mod ending;
mod expected;
pub(crate) mod exploration;
mod format;
pub(crate) mod history;
pub(crate) mod html;
mod junit;
mod line;
mod links;
mod live;
mod log_files;
mod logs;
pub(crate) mod merge;
mod outputs;
pub(crate) mod plain_log;
mod printer;
mod renderer;
mod replay;
mod structured;
mod summary;
mod tap;
mod text;
mod view;

#[cfg(test)]
pub(crate) mod sample;
#[cfg(test)]
mod tests;

use std::io::{self, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

pub use banquet_core::record;
use banquet_core::record::{Keep, Runs, Writer};
use banquet_core::run::{Cause, Event, EventKind, Place};
pub use banquet_core::verdict;
use blocks::Blocks;
use ending::More;
pub use ending::SHORT;
pub use format::{Format, prepare, put};
pub use line::Level;
use line::{Line, banner, info};
pub(crate) use links::workspace_root;
use live::Live;
use logs::Logs;
use printer::Printer;
use renderer::Renderer;
pub use replay::Replay;
pub use text::{capital, minutes, safe};
pub(crate) use text::{pass_label, wrap};
use verdict::Verdict;
use verdict::progress::Progress;

/// The former name of [`Replay`].
#[deprecated(since = "0.2.0", note = "use `Replay`")]
pub type Told = Replay;

/// How a run is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Line by line, as it comes.
    Lines,
    /// Each subject as a whole when it has ended, the failed ones last.
    Blocks,
    /// Line by line, with a view of what runs now below.
    Live,
    /// Nothing but warnings about a subject as a whole, the summary, of what passed a line each, and
    /// what failed, at the end.
    Quiet,
    /// Each event as a line of JSON, for programs.
    Json,
}

/// What a report needs to know beforehand.
#[derive(Clone, Debug)]
pub struct Options {
    /// How the run is shown.
    pub style: Style,
    /// Least important lines.
    pub level: Level,
    /// Whether colours are used.
    pub colours: bool,
    /// Whether subjects run at the same time.
    pub concurrent: bool,
    /// Directory of the log files; none: no log files.
    pub logs: Option<PathBuf>,
    /// Bytes that full log files may have, compressed; the oldest go first.
    pub log_bytes: u64,
    /// Whether log files begin anew.
    pub overwrite: bool,
    /// Where runs are recorded, and how long; none: not at all.
    pub runs: Option<(Runs, Keep)>,
    /// Reports that are written when the run has ended. [`prepare`] has been called for each.
    pub files: Vec<(Format, PathBuf)>,
    /// Columns of the terminal; none: standard output is none.
    pub columns: Option<usize>,
    /// How the kitchen was called, for commands that are recommended (`kitchen -C web`).
    pub program: String,
    /// The build server that reads along.
    pub ci: ci::Options,
}

/// What is written to log files waits so long for more, so that it is written in few pieces.
pub const SETTLE: Duration = Duration::from_millis(200);

/// Columns in front of a word of the kitchen.
const MARGIN: usize = 7;

/// Where bytes go.
pub type Out = Box<dyn Write + Send>;

/// Takes events and reports them.
pub struct Report {
    progress: Progress,
    renderer: Renderer,
    printer: Printer,
    options: Options,
    /// Whether nobody reads both streams together, so that each needs the reason of a failure.
    pub has_separate_streams: bool,
    pub(crate) is_gate: bool,
    screen: Screen,
    pub(crate) compose: Option<compose::ComposeScreen>,
    logs: Option<Logs>,
    record: Option<Writer>,
    /// Groups of lines that are shown as they come.
    groups: Option<ci::Groups>,
    /// Whether a report that was asked for could not be written.
    unwritten: bool,
    /// When log files and record were last written.
    settled: Instant,
    out: Out,
    err: Out,
}

/// What stands between the lines and the output.
enum Screen {
    Lines,
    Blocks(Blocks),
    Live(Live),
    Quiet,
    Json,
}

impl Report {
    /// A report to `out`, with failures to `err`. Where log files cannot be written, that is said
    /// and the run goes on without.
    pub fn new(options: &Options, out: Out, mut err: Out) -> Self {
        let logs = options.logs.as_ref().and_then(|dir| {
            Logs::new(dir, options.overwrite, options.level, options.log_bytes)
                .map_err(|error| writeln!(err, "$$$$$$ no log files are written: {error}"))
                .ok()
        });
        Self {
            progress: Progress::default(),
            renderer: Renderer::default(),
            printer: Printer::new(options.level, options.colours, options.ci.server),
            options: options.clone(),
            has_separate_streams: false,
            is_gate: false,
            screen: match options.style {
                Style::Lines => Screen::Lines,
                Style::Blocks => Screen::Blocks(Blocks::new(options.ci.server)),
                Style::Live => Screen::Live(Live::new(options.runs.as_ref().map(|it| &it.0))),
                Style::Quiet => Screen::Quiet,
                Style::Json => Screen::Json,
            },
            compose: None,
            logs,
            record: None,
            groups: (options.style == Style::Lines && !options.concurrent)
                .then(|| ci::Groups::new(options.ci.server)),
            unwritten: false,
            settled: Instant::now(),
            out: Box::new(io::BufWriter::new(out)),
            err,
        }
    }

    /// Reports one event. What it writes may wait for [`Report::flush`].
    pub fn event(&mut self, event: &Event) {
        self.progress.event(event);
        self.record(event);
        if let Screen::Json = self.screen {
            let reported = match self.options.ci.server {
                ci::Server::None => record::line(event, &mut self.out),
                _ => record::line(event, &mut ci::Guard::new(&mut self.out, ci::Content::Json)),
            };
            self.heard(reported);
        }
        self.log(|logs| logs.event(event));
        if let EventKind::SubjectStarted {
            subject, members, ..
        } = &event.kind
        {
            self.printer.names |= self.options.concurrent || members.len() > 1;
            self.log(|logs| logs.begin(subject, members));
        }
        if let Some(groups) = &mut self.groups {
            let grouped = groups.before(&self.progress, event, &mut self.out);
            self.heard(grouped);
        }
        let lines = self.renderer.lines(&self.progress, event);
        for line in &lines {
            self.log(|logs| logs.write(event.at, line));
        }
        let abridged = self.renderer.abridged.take();
        let mut lines = abridged
            .filter(|_| !self.has_separate_streams)
            .unwrap_or(lines);
        if let Some(compose) = &mut self.compose {
            compose.filter(event, &mut lines);
        }
        if self.printer.level > Level::Debug && self.renderer.is_background_output(event) {
            return;
        }
        for line in lines {
            match (&self.screen, &event.kind) {
                // What a run does not test no brevity hides.
                (Screen::Quiet, EventKind::Warned { .. }) => {
                    let reported = self.printer.print(&line, &mut self.out);
                    self.heard(reported);
                }
                _ => self.show(&line),
            }
        }
        match &event.kind {
            EventKind::SubjectFinished { subject, .. } => {
                let passed = self
                    .progress
                    .subject(subject)
                    .is_some_and(|subject| subject.failures.is_empty());
                if let Screen::Blocks(blocks) = &mut self.screen {
                    let ended = blocks.end(subject, passed, &mut self.out);
                    self.heard(ended);
                }
            }
            EventKind::RunFinished { duration, .. } => self.finish(event, *duration),
            _ => {}
        }
    }

    /// Shows all that was reported so far, and what runs now.
    pub fn flush(&mut self) {
        if let Screen::Live(live) = &mut self.screen {
            let shown = live.show(&self.progress, &mut self.out);
            self.heard(shown);
        } else {
            let flushed = self.out.flush();
            self.heard(flushed);
        }
        self.recorded(Writer::secure);
        if self.settled.elapsed() > SETTLE {
            self.settle();
        }
    }

    /// Hands the log files and the record to the operating system.
    pub fn settle(&mut self) {
        self.settled = Instant::now();
        self.log(Logs::flush);
        self.recorded(Writer::flush);
    }

    /// Hands the record to the operating system, for those who follow the run.
    pub fn flush_record(&mut self) {
        self.recorded(Writer::flush);
    }

    /// The most important cause of what failed, if anything did.
    pub fn cause(&self) -> Option<Cause> {
        let unwritten = self.unwritten.then_some(Cause::Infrastructure);
        self.progress.cause().or(unwritten)
    }

    fn shown_progress(&self) -> &Progress {
        self.compose
            .as_ref()
            .map_or(&self.progress, |it| &it.progress)
    }

    fn show(&mut self, line: &Line) {
        let shown = match &mut self.screen {
            Screen::Blocks(blocks) if !line.subject.is_empty() => {
                let held = self.printer.print(line, blocks.of(&line.subject));
                held.or_else(|error| self.hold_no_more(line, &error))
            }
            Screen::Lines | Screen::Blocks(_) => self.printer.print(line, &mut self.out),
            Screen::Live(live) => self.printer.print(line, live.above()),
            Screen::Quiet | Screen::Json => Ok(()),
        };
        self.heard(shown);
    }

    /// Nothing can be held back any more, as where temporary files are there is no room: what was is
    /// shown, and all else as it comes.
    fn hold_no_more(&mut self, line: &Line, error: &io::Error) -> io::Result<()> {
        let _ = writeln!(self.err, "$$$$$$ output comes as it is printed: {error}");
        let mut held = Ok(());
        if let Screen::Blocks(mut blocks) = std::mem::replace(&mut self.screen, Screen::Lines) {
            held = blocks.end_all(&mut self.out);
        }
        self.printer.names = true;
        held.and_then(|()| self.printer.print(line, &mut self.out))
    }

    /// The blocks that were held back, the summary, the failures, the last words.
    fn finish(&mut self, event: &Event, duration: std::time::Duration) {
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
        if !plain {
            self.say(event, "Summary", summary);
        }
        self.flush();
        if !program {
            self.print_failures();
        }
        if !plain {
            let mut words =
                ending::last_words(&verdict, &self.options.program, self.is_gate).into_iter();
            if let Some(first) = words.next() {
                self.say(event, &first, words.collect());
            }
        }
        if self.cause().is_none() && !quiet {
            let name = if self.compose.is_some() {
                "The kitchen"
            } else {
                "Test Kitchen"
            };
            let text = format!("{name} is finished. ({})", minutes(duration));
            self.say(event, &text, Vec::new());
        }
        if !program {
            self.report_to_server();
        }
        self.flush();
        self.settle();
        self.write_files(verdict);
        let _ = self.err.flush();
    }

    /// A headline and words of the kitchen, to the output and the log files.
    fn say(&mut self, event: &Event, headline: &str, words: Vec<String>) {
        let nobody = Place::default();
        let words = words.into_iter().map(|text| info(&nobody, text));
        for line in std::iter::once(banner(&nobody, headline)).chain(words) {
            self.log(|logs| logs.write(event.at, &line));
            self.show(&line);
        }
    }

    /// What failed, to standard error.
    fn print_failures(&mut self) {
        let named = std::mem::take(&mut self.printer.names);
        let more = match (&self.logs, &self.record) {
            (Some(_), _) => More::Logs,
            (None, Some(_)) => More::Record {
                program: &self.options.program,
            },
            (None, None) => More::Nowhere,
        };
        for line in ending::failures(self.shown_progress(), more) {
            // A suggested command stays on one line, so that it can be copied.
            let has_command = line.text.contains(&format!("{} ", self.options.program));
            let columns = self
                .options
                .columns
                .filter(|_| !self.has_separate_streams && !has_command);
            let parts = columns.map(|it| wrap(&line.text, it.saturating_sub(MARGIN)));
            for text in parts.unwrap_or_else(|| vec![line.text.clone()]) {
                // Where nobody reads, the log files and the exit code still have the result.
                let _ = self.printer.print(
                    &Line {
                        text,
                        ..line.clone()
                    },
                    &mut self.err,
                );
            }
        }
        self.printer.names = named;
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
        if let Err(error) = ci::append(&self.progress, file) {
            let file = file.display();
            let _ = writeln!(self.err, "$$$$$$ no summary is written to {file}: {error}");
        }
    }

    fn record(&mut self, event: &Event) {
        if let (EventKind::RunStarted { run, version, .. }, Some((runs, keep))) =
            (&event.kind, &self.options.runs)
        {
            match runs.begin(run, version, event.at, keep) {
                Ok(writer) => self.record = Some(writer),
                Err(error) => no_record(&mut self.err, &error),
            }
        }
        let was_full = self.record.as_ref().is_some_and(Writer::is_full);
        self.recorded(|record| record.event(event));
        if !was_full && self.record.as_ref().is_some_and(Writer::is_full) {
            let _ = writeln!(
                self.err,
                "$$$$$$ the record has as many bytes as it may have (`report: {{keep_mb: …}}`): output is not recorded any further"
            );
        }
    }

    fn recorded(&mut self, write: impl FnOnce(&mut Writer) -> io::Result<()>) {
        if let Some(Err(error)) = self.record.as_mut().map(write) {
            self.record = None;
            no_record(&mut self.err, &error);
        }
    }

    /// The verdict beside the record, and the files that were asked for.
    fn write_files(&mut self, verdict: Verdict) {
        let mut reported = None;
        if let Some(record) = &mut self.record {
            let json = serde_json::to_vec(&verdict).map_err(io::Error::from);
            if let Err(error) = json.and_then(|json| record.verdict(&json)) {
                no_record(&mut self.err, &error);
            }
            if !self.options.files.is_empty() {
                reported = Replay::read(&record.path()).ok();
            }
        }
        if self.options.files.is_empty() {
            return;
        }
        // Without a record there is still the verdict, without output.
        let mut reported = reported.unwrap_or_else(|| {
            Replay::without_record(verdict, self.progress.clone(), &self.options.program)
        });
        for (format, path) in std::mem::take(&mut self.options.files) {
            reported.link_from(format, Some(&path));
            let written = reported
                .text(format)
                .and_then(|text| put(&path, text.as_bytes()));
            if let Err(error) = written {
                self.unwritten = true;
                let path = path.display();
                let _ = writeln!(self.err, ">>>>>> no report is written to {path}: {error}");
            }
        }
    }

    /// A reader that went away (`kitchen test | head`) is no reason to stop: machines are at work.
    fn heard(&mut self, written: io::Result<()>) {
        let Err(error) = written else { return };
        self.screen = Screen::Lines;
        self.out = Box::new(io::sink());
        if error.kind() != io::ErrorKind::BrokenPipe {
            self.unwritten = true;
            let _ = writeln!(
                self.err,
                ">>>>>> standard output is not written any further: {error}"
            );
        }
    }

    fn log(&mut self, write: impl FnOnce(&mut Logs) -> io::Result<()>) {
        if let Some(Err(error)) = self.logs.as_mut().map(write) {
            self.logs = None;
            let _ = writeln!(self.err, "$$$$$$ the log files end here: {error}");
        }
    }
}

fn no_record(err: &mut Out, error: &io::Error) {
    let _ = writeln!(
        err,
        "$$$$$$ the run is not recorded any further, and can be reported only so far: {error}"
    );
}
