//! Turns the output of a client into a history, a file, and samples for the plots.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::PathBuf;
use std::time::Duration;

use banquet_history::{Entry, History, Operation, Outcome};
use banquet_sdk::{Line, Output, Stream};
use banquet_system::process::{LineSplitter, MAX_LINE};
use banquet_system::{escapes, private};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use super::recovery::Recovery;
use crate::event::Sample;
use crate::step::*;
use crate::steps::checks::heartbeat::{OFTEN, Record};
use crate::timeline::Period;
use crate::verdict::rules::statistics::Statistics;
use crate::verdict::rules::workload::Operations;

const LONGEST: usize = 64 << 20;
/// Transports cut long lines into pieces of at least so many bytes.
const PIECE: usize = MAX_LINE - 3;
/// The steps wait so long for the first operation.
const FIRST: Duration = Duration::from_secs(60);
/// After it, they wait so long for an acknowledgement, so that a fault has something to lose.
const FIRST_OK: Duration = Duration::from_secs(3);
/// So many lines with their times can wait for the reader. Then the client waits.
pub(super) const WAITING: usize = 2048;
/// Lines gather for so long, because to wake the reader costs more than to read a line.
const GATHER: Duration = Duration::from_millis(20);

pub(super) struct Reader<'a> {
    pub input: banquet_history::Reader,
    /// The history with the seconds since `began` before each line, and with secrets masked.
    pub path: PathBuf,
    /// Microseconds since 1970.
    pub began: u64,
    /// Whether the file differs from what the client has printed.
    pub is_masked: bool,
    file: BufWriter<File>,
    pub record: Record<'a>,
    pub completed: u64,
    pub operations: Operations,
    pub recovery: Recovery<'a>,
    /// Set while the steps wait for the first acknowledgement.
    start_deadline: Option<Instant>,
}

/// Removes a byte order mark, and the colours of a line that may be an operation.
fn remove_decoration(line: &mut String) {
    line.drain(..line.len() - line.trim_start_matches('\u{FEFF}').len());
    if line.contains('\x1b') {
        let without_colours = escapes::shown(line);
        if History::takes(&without_colours) || has_operation_type(&without_colours) {
            *line = without_colours;
        }
    }
}

/// Colours must not hide an operation behind other text.
fn has_operation_type(line: &str) -> bool {
    let mut words = line.split(|letter: char| !letter.is_alphanumeric());
    words.any(|word| word.eq_ignore_ascii_case("invoke") || word.eq_ignore_ascii_case("ok"))
}

fn unwritten(error: impl std::fmt::Display) -> Failure {
    Failure::new(Cause::Infrastructure, format!("write the history: {error}"))
}

fn undecided(why: impl std::fmt::Display) -> Failure {
    Failure::new(Cause::Verify, format!("the check is undecided: {why}"))
}

/// Passes on a line in pieces of the size that transports make.
async fn show_in_pieces(line: &str, output: &dyn Output) {
    let mut splitter = LineSplitter::default();
    let mut pieces = splitter.push(line.as_bytes());
    pieces.extend(line.is_empty().then(String::new));
    for text in pieces.into_iter().chain(splitter.finish()) {
        let stream = Stream::Out;
        output.line(Line { stream, text }).await;
    }
}

impl<'a> Reader<'a> {
    pub fn new(cx: StepContext<'a>, operations: Operations) -> Result<Self, Failure> {
        let path = cx.report().new_file("history")?;
        let file = BufWriter::new(private::create(&path).map_err(unwritten)?);
        let began = cx.evidence().clock().now();
        Ok(Self {
            input: banquet_history::Reader::default(),
            path,
            began,
            is_masked: false,
            file,
            record: Record::new(cx, Statistics::new(0)),
            completed: 0,
            operations,
            recovery: Recovery::new(cx, began),
            start_deadline: None,
        })
    }

    /// Reads until the client has ended. The steps beside it begin after its first `ok`.
    pub async fn read(
        &mut self,
        mut lines: mpsc::Receiver<(u64, Line)>,
        scope: &Scope,
    ) -> Result<(), Failure> {
        let others = self.record.events.output();
        let (started, mut often) = (Instant::now(), tokio::time::interval(OFTEN));
        let (mut begun, mut batch, mut next_read) = (String::new(), Vec::new(), started);
        while !self.input.history().is_empty() || started.elapsed() < FIRST {
            let gather = async {
                if Instant::now() < next_read {
                    sleep_until(next_read).await;
                }
                lines.recv_many(&mut batch, WAITING).await
            };
            let (start, mut is_check_due) = (self.start_deadline, false);
            tokio::select! {
                biased;
                () = self.recovery.wait_for_check() => is_check_due = true,
                () = sleep_until(start.unwrap_or(started)), if start.is_some() => self.start_steps(scope),
                _ = often.tick() => {
                    self.record.report().await;
                    self.file.flush().map_err(unwritten)?;
                }
                count = gather => match count {
                    0 => {
                        let now = self.record.evidence.clock().now();
                        if !begun.is_empty() {
                            self.input.push(&begun, Some(now));
                        }
                        self.input.finish();
                        return self.take_entries(now, &others, scope).await;
                    }
                    _ if count < WAITING / 2 => next_read = Instant::now() + GATHER,
                    _ => {}
                },
            }
            if is_check_due {
                batch.extend(std::iter::from_fn(|| lines.try_recv().ok()).take(WAITING));
            }
            for piece in batch.drain(..) {
                self.add_piece(piece, &mut begun, &others, scope).await?;
            }
            if is_check_due {
                self.recovery
                    .check(&mut self.operations, self.input.history());
            }
        }
        Err(silent())
    }

    fn start_steps(&mut self, scope: &Scope) {
        if self.start_deadline.take().is_some() {
            scope.fault_is_set();
        }
    }

    /// Takes a line, or a piece of a long one whose earlier pieces are in `begun`.
    async fn add_piece(
        &mut self,
        (at, mut line): (u64, Line),
        begun: &mut String,
        others: &dyn Output,
        scope: &Scope,
    ) -> Result<(), Failure> {
        if line.stream != Stream::Out {
            self.input.note_error_output(&line.text);
            others.line(line).await;
            return Ok(());
        }
        let is_last_piece = line.text.len() < PIECE;
        remove_decoration(&mut line.text);
        // The last line had exactly the length of a piece.
        if !begun.is_empty() && History::takes(&line.text) {
            self.input.push(&std::mem::take(begun), Some(at));
        }
        *begun += &line.text;
        if begun.len() > LONGEST
            && self
                .input
                .history()
                .accepts(begun.trim_start_matches(['[', '(', ' ']))
        {
            return Err(undecided("a line of the history is longer than 64 MiB"));
        }
        if is_last_piece || begun.len() > LONGEST {
            self.input.push(begun, Some(at));
            begun.clear();
        }
        self.take_entries(at, others, scope).await
    }

    /// Stores and counts the new lines of the history, and shows the others as output.
    async fn take_entries(
        &mut self,
        at: u64,
        others: &dyn Output,
        scope: &Scope,
    ) -> Result<(), Failure> {
        let mut is_first = self.input.history().is_empty();
        while let Some(Entry { text, added, .. }) = self.input.next_entry() {
            let Some(added) = added.map(|it| it.map(Option::<&_>::cloned)) else {
                show_in_pieces(&text, others).await;
                continue;
            };
            if std::mem::take(&mut is_first) {
                self.start_deadline = Some(Instant::now() + FIRST_OK);
            }
            self.store(&text, at)?;
            if let Some(operation) = added.map_err(undecided)? {
                if operation.outcome == Outcome::Ok {
                    self.start_steps(scope);
                }
                self.count(&operation).await;
            }
        }
        Ok(())
    }

    fn store(&mut self, line: &str, at: u64) -> Result<(), Failure> {
        let masked = self.record.events.mask(line);
        self.is_masked |= masked != *line;
        let since = at.saturating_sub(self.began);
        writeln!(
            self.file,
            "{}.{:06} {masked}",
            since / 1_000_000,
            since % 1_000_000
        )
        .map_err(unwritten)
    }

    /// Adds a completed operation to the plots and to the availability.
    async fn count(&mut self, operation: &Operation) {
        let (name, (began, ended)) = (operation.name(), operation.times);
        let sample = Sample {
            number: self.completed,
            planned: began,
            late: 0,
            took: ended.saturating_sub(began),
            error: (!operation.is_answered()).then(|| operation.to_string()),
        };
        self.operations.add(
            name,
            Period::new(began, ended),
            operation.shows_availability(),
        );
        self.completed += 1;
        self.record.add(sample).await;
    }

    /// The indices of the faults that were in force during an operation.
    pub(crate) fn met_faults(&self) -> BTreeSet<usize> {
        self.record.met_faults.clone()
    }

    /// Reports the counts and the file.
    pub async fn finish(&mut self) -> Result<(), Failure> {
        let unread = self.input.history().find_unread_operation().map(undecided);
        if self.input.history().is_empty() {
            return Err(unread.unwrap_or_else(silent));
        }
        if let Some(line) = self.input.closing_line() {
            self.store(&line, self.record.evidence.clock().now())?;
        }
        self.record.report().await;
        self.record.report_summary().await;
        self.file.flush().map_err(unwritten)?;
        self.record.events.link_file(&self.path).await;
        unread.map_or(Ok(()), Err)
    }
}

fn silent() -> Failure {
    Failure::new(Cause::Verify, "the workload printed no operation")
        .hint("It must print and flush `invoke PROCESS OPERATION KEY VALUE` within a minute.")
}
