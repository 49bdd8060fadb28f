//! Events to everything that a person reads: [`Report`] takes them, one after another, and writes
//! to the terminal or pipe, to the log files and to the record, of which all
//! other reports are made ([`Replay`]). Reads events only; called by the command line.

pub mod exploration;
mod finish;
pub(crate) mod formats;
mod groups;
mod hold;
pub(crate) mod lines;
pub(crate) mod logs;
mod platforms;
pub(crate) mod stored;
pub(crate) mod terminal;

#[cfg(test)]
pub(crate) mod sample;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use banquet_core::record::{self, Keep, Runs, Writer, late_secrets};
use banquet_core::run::{Cause, Event, EventKind};
use banquet_core::verdict::Verdict;
use banquet_core::verdict::progress::Progress;
use banquet_system::Secrets;
pub use formats::Format;
use formats::ci;
pub(crate) use formats::links::workspace_root;
pub(crate) use formats::{prepare, put};
pub use hold::HoldNotices;
pub use lines::line::Level;
use lines::line::Line;
use lines::renderer::Renderer;
pub(crate) use lines::text::{EMPTY_PART, SHORT, minutes, pass_label, safe, wrap};
use logs::Logs;
pub use stored::replay::Replay;
use terminal::blocks::Blocks;
use terminal::compose::ComposeScreen;
use terminal::folded::{Folded, Shown};
use terminal::live::Live;
use terminal::printer::Printer;

/// How a run is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Style {
    /// Line by line, as it comes.
    #[default]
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
#[derive(Clone, Debug, Default)]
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
    /// Reports that are written when the run has ended. `prepare` has been called for each.
    pub files: Vec<(Format, PathBuf)>,
    /// Columns of the terminal; none: standard output is none.
    pub columns: Option<usize>,
    /// How the kitchen was called, for commands that are recommended (`kitchen -C web`).
    pub program: String,
    /// The build server that reads along.
    pub ci: ci::Options,
    /// Whether nobody reads both streams together, so that each needs the reason of a failure.
    pub has_separate_streams: bool,
    /// Whether the run is a release gate.
    pub is_gate: bool,
    /// Whether a terminal may show one row for each step of a cluster.
    pub folds_steps: bool,
    /// If all members are Compose services: those that have a container already.
    pub compose_containers: Option<HashSet<String>>,
    /// What `--hold` has to say. It is shown in every style.
    pub hold_notices: HoldNotices,
    /// The secrets of the run, and the number of their forms when it began.
    pub secrets: Option<(Secrets, usize)>,
}

/// What is written to log files waits so long for more, so that it is written in few pieces.
pub(crate) const SETTLE: Duration = Duration::from_millis(200);

/// Where bytes go.
pub type Out = Box<dyn Write + Send>;

/// Takes events and reports them.
pub struct Report {
    progress: Progress,
    renderer: Renderer,
    printer: Printer,
    options: Options,
    screen: Screen,
    compose: Option<ComposeScreen>,
    /// Set if the live view shows one row for each step of a cluster.
    folded: Option<Folded>,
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
        let is_folded = options.folds_steps
            && options.style == Style::Live
            && options.level == Level::Info
            && options.ci.server == ci::Server::None;
        let compose_containers = options.compose_containers.clone();
        Self {
            progress: Progress::default(),
            renderer: Renderer::default(),
            printer: Printer::new(options.level, options.colours, options.ci.server),
            options: options.clone(),
            screen: match options.style {
                Style::Lines => Screen::Lines,
                Style::Blocks => Screen::Blocks(Blocks::new(options.ci.server)),
                Style::Live => Screen::Live(Live::new(options.runs.as_ref().map(|it| &it.0))),
                Style::Quiet => Screen::Quiet,
                Style::Json => Screen::Json,
            },
            compose: compose_containers
                .filter(|_| options.level > Level::Debug)
                .map(ComposeScreen::new),
            folded: is_folded.then(|| Folded::new(options.concurrent)),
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
        if matches!(event.kind, EventKind::RunFinished { .. }) {
            self.show_hold_notices();
        }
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
            .filter(|_| !self.options.has_separate_streams)
            .unwrap_or(lines);
        if let Some(compose) = &mut self.compose {
            compose.filter(event, &mut lines);
        }
        if self.printer.level > Level::Debug && self.renderer.is_background_output(event) {
            return;
        }
        if self.folded.is_some() {
            self.show_folded(event, std::mem::take(&mut lines));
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
        self.show_hold_notices();
        if let Screen::Live(live) = &mut self.screen {
            let shown = live.show(&self.progress, self.folded.as_ref(), &mut self.out);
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
    pub(crate) fn settle(&mut self) {
        self.settled = Instant::now();
        self.log(Logs::flush);
        self.recorded(Writer::flush);
    }

    /// Hands the record to the operating system, for those who follow the run.
    pub(crate) fn flush_record(&mut self) {
        self.recorded(Writer::flush);
    }

    /// The most important cause of what failed, if anything did.
    pub fn cause(&self) -> Option<Cause> {
        let unwritten = self.unwritten.then_some(Cause::Infrastructure);
        self.progress.cause().or(unwritten)
    }

    /// Without a live view they go to standard error, which a person sees even if the output is redirected.
    fn show_hold_notices(&mut self) {
        let lines = self.options.hold_notices.take();
        if lines.is_empty() {
            return;
        }
        // Whoever reads them may look into the logs at once.
        self.settle();
        let mut printer = Printer::new(Level::Info, self.options.colours, self.options.ci.server);
        let mut text = Vec::new();
        for line in &lines {
            // Memory takes every line.
            let _ = printer.print(line, &mut text);
        }
        if let Screen::Live(live) = &mut self.screen {
            live.above().extend(text);
        } else {
            let flushed = self.out.flush();
            self.heard(flushed);
            let _ = self.err.write_all(&text);
        }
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

    fn show_folded(&mut self, event: &Event, mut lines: Vec<Line>) {
        let Some(folded) = &mut self.folded else {
            return;
        };
        // The row says that the step has failed, and the end of the run says why.
        if let EventKind::StepFinished { place, .. } | EventKind::ActionFinished { place, .. } =
            &event.kind
            && !place.step.is_empty()
            && !self.options.has_separate_streams
        {
            lines.retain(|line| line.level < Level::Error);
        }
        for shown in folded.fold(&self.progress, event, lines) {
            match (shown, &mut self.screen) {
                (Shown::Line(line), _) => self.show_fitted(&line),
                (Shown::Row(row), Screen::Live(live)) => {
                    let text = row.draw(live.columns(), self.options.colours) + "\n";
                    live.above().extend(text.bytes());
                }
                (Shown::Row(_), _) => {}
            }
        }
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

    /// The secrets, if the run has learned of one that earlier lines may have.
    fn late_secrets(&self) -> Option<Secrets> {
        let (secrets, at_start) = self.options.secrets.as_ref()?;
        (secrets.count_forms() > *at_start).then(|| secrets.clone())
    }

    /// Call it when all lines are written.
    pub(crate) fn close_logs(&mut self) {
        if let Some(secrets) = self.late_secrets() {
            self.log(|logs| logs.mask_again(&secrets));
        }
        self.logs = None;
    }

    /// The verdict beside the record, and the files that were asked for.
    fn write_files(&mut self, verdict: Verdict) {
        let mut reported = None;
        let late = self.late_secrets();
        if let Some(record) = &mut self.record {
            let json = serde_json::to_vec(&verdict).map_err(io::Error::from);
            if let Err(error) = json.and_then(|json| record.verdict(&json)) {
                no_record(&mut self.err, &error);
            }
            if let Some((secrets, directory)) = late.as_ref().zip(record.path().parent())
                && let Err(error) = late_secrets::mask_run(directory, secrets)
            {
                let _ = writeln!(
                    self.err,
                    "$$$$$$ the record may still have a secret: {error}"
                );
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
