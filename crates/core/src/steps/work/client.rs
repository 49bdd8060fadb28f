//! Runs the commands `write` and `read`, and reports what became of their work.

use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk::{Exec, ExitStatus};
use banquet_sdk_tools::tool::shorten_line;
use banquet_system::escapes;
use futures::future::try_join_all;
use tokio::time::{Instant, timeout};

use super::book::{Book, Entry};
use super::contract::{Contract, ID_VARIABLE, REPAIR_TIME, Rules};
use super::error::{WorkError, add_culprit, describe_problem};
use super::listing::{Collector, Listing};
use super::memory::Memory;
use super::settlement::{Next, Settlement};
use crate::step::*;
use crate::timeline::Observed;
use crate::timeline::work::{Problem, ProblemKind, Sweep, WorkReport};
use crate::verdict::text::count_of;

const SHORTEST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// A long wait says this often what it waits for.
const REMINDER: Duration = Duration::from_secs(10);
/// A search waits only so long for missing work, because its memory goes on watching it.
const DEFER_AFTER: Duration = Duration::from_secs(2);
/// A longer `read` is named by its position.
const LONGEST_NAME: usize = 60;

/// The times of a wait for the end of all work.
pub(crate) struct Settled {
    /// From the first acknowledgement to the read that showed new work.
    pub lag: Duration,
    /// The time of the last write.
    pub write_time: Duration,
    /// Whether older work was still missing or doubled then.
    pub needed_repair: bool,
}

enum RunEnd {
    Succeeded(Listing),
    Failed(String),
}

pub(crate) struct Client<'a> {
    cx: StepContext<'a>,
    contract: &'a Contract,
    runner: Runner,
    book: Mutex<Book>,
    /// Only the experiments of a search have one.
    memory: Option<&'a Mutex<Memory>>,
}

impl<'a> Client<'a> {
    pub async fn open(cx: StepContext<'a>, contract: &'a Contract) -> Result<Self, Failure> {
        let name = |(number, command): (usize, &String)| match contract.reads.len() {
            _ if let Some(name) = contract.read_names.get(number - 1) => format!("`{name}`"),
            1 => "`read`".into(),
            _ if command.len() > LONGEST_NAME || command.contains('\n') => {
                format!("`read` {number}")
            }
            _ => format!("`{}`", cx.report().mask(command)),
        };
        let names = (1..).zip(&contract.reads).map(name).collect();
        Ok(Self {
            cx,
            contract,
            runner: cx.dialer().open_runner(cx.member(), cx.scope).await?,
            book: Book::new(names).into(),
            memory: cx.evidence().work_memory(),
        })
    }

    pub fn book(&self) -> MutexGuard<'_, Book> {
        locked(&self.book)
    }

    pub fn is_remembered(&self) -> bool {
        self.memory.is_some()
    }

    /// Returns a piece that is yet to be written, and its id.
    pub fn new_piece(&self) -> (usize, String) {
        let mut book = self.book();
        let piece = book.add_piece();
        (piece, book.id(piece))
    }

    /// Returns whether it was acknowledged.
    pub async fn write(&self, piece: usize) -> Result<bool, WorkError> {
        let id = self.book().id(piece);
        let mut line = self.contract.write.trim_end().to_owned();
        if self.contract.takes_argument() {
            line = format!("{line} {id}");
        }
        let end = self
            .run(self.prepare(&line)?.var(ID_VARIABLE, id), "`write`")
            .await?;
        let evidence = self.cx.evidence();
        let faults = evidence.faults_at(evidence.clock().now());
        let entry = &mut self.book().entries[piece];
        entry.faults = faults;
        entry.has_met_full_volume = evidence.has_full_volume();
        match end {
            RunEnd::Succeeded(_) => entry.is_acknowledged = true,
            RunEnd::Failed(error) => entry.error = Some(error),
        }
        Ok(entry.is_acknowledged)
    }

    /// Brings the book up to date.
    pub async fn read(&self) -> Result<(), WorkError> {
        let mut runs = Vec::new();
        for line in &self.contract.reads {
            runs.push(self.run(self.prepare(line)?, "`read`"));
        }
        let ends = try_join_all(runs).await?;
        let mut book = self.book();
        let mut listings = Vec::new();
        for (index, end) in ends.into_iter().enumerate() {
            match end {
                RunEnd::Succeeded(listing) => listings.push(listing),
                RunEnd::Failed(error) => {
                    book.read_error = Some(format!("{} fails: {error}", book.sources[index].name));
                    return Ok(());
                }
            }
        }
        if let Some(memory) = self.memory {
            locked(memory).add_listings(&listings);
        }
        book.add_listings(listings);
        Ok(())
    }

    /// A failure in a pipe must count, or a `read` that cannot ask would show all work as lost.
    fn prepare(&self, line: &str) -> Result<Exec, Failure> {
        let line = self.runner.prepare(&self.cx.expand_command(line)?)?;
        let shell = self.cx.member().map(|member| member.instance.shell());
        Ok(self.runner.check_command(&line, shell.unwrap_or_default()))
    }

    async fn run(&self, exec: Exec, name: &str) -> Result<RunEnd, WorkError> {
        let collector = Collector::new(self.book().ids, self.is_remembered());
        let limit = self.contract.limit;
        let Ok(status) = timeout(limit, self.runner.exec(exec, &collector)).await else {
            return Ok(RunEnd::Failed(format!("no answer within {}", time(limit))));
        };
        let ExitStatus(code) = status.map_err(Failure::from)?;
        let mut listing = collector.finish();
        if code == 0 {
            listing.mixed_line = listing.mixed_line.map(|line| self.quote(&line));
            return Ok(RunEnd::Succeeded(listing));
        }
        let error = self.explain_exit(code, &listing);
        if matches!(code, 126 | 127) && self.book().entries.len() == 1 && self.is_undisturbed() {
            return Err(Problem::new(
                ProblemKind::Unusable,
                format!("{name} could not run: {error}"),
            )
            .into());
        }
        Ok(RunEnd::Failed(error))
    }

    fn explain_exit(&self, code: i32, listing: &Listing) -> String {
        // The command itself is probably wrong then, and a usage error ends with a line that says nothing.
        if listing.first_error != listing.last_error && self.is_undisturbed() {
            let first = self.quote(&listing.first_error);
            return format!("{first} … {}", self.quote(&listing.last_error));
        }
        let said = [&listing.last_error, &listing.last_output]
            .into_iter()
            .find(|line| !line.is_empty());
        said.map_or(format!("exit code {code}"), |line| self.quote(line))
    }

    fn quote(&self, line: &str) -> String {
        shorten_line(&escapes::shown(&self.cx.report().mask(line)))
    }

    fn is_undisturbed(&self) -> bool {
        self.cx.evidence().disturbances(0).is_empty()
    }

    /// Writes one piece. Returns whether it was acknowledged, and all reads have shown it within `limit`.
    pub async fn write_and_await(&self, limit: Duration) -> Result<bool, WorkError> {
        let (piece, _) = self.new_piece();
        if !self.write(piece).await? {
            return Ok(false);
        }
        let began = Instant::now();
        loop {
            let waited = began.elapsed();
            self.read().await?;
            let is_done = self.book().entries[piece].is_done();
            if is_done || waited >= limit || self.book().read_error.is_some() {
                return Ok(is_done);
            }
            pause(waited).await;
        }
    }

    /// Shows with a first piece of work that the commands keep their contract.
    pub async fn begin(&self, rules: Rules) -> Result<Settled, WorkError> {
        let is_first_use = self.is_undisturbed();
        let settled = self.follow_settlement(rules, is_first_use).await?;
        if is_first_use {
            let mut book = self.book();
            book.first_judged = book.entries.iter().position(Entry::is_done).unwrap_or(0);
        }
        Ok(settled)
    }

    /// Waits until all work has come to its end, and applies the rules.
    pub async fn settle(&self, rules: Rules) -> Result<Settled, WorkError> {
        let result = self.follow_settlement(rules, false).await;
        if let Err(WorkError::Problem(problem)) = &result
            && matches!(problem.kind, ProblemKind::Lost | ProblemKind::HalfDone)
        {
            self.rule_out_page(rules).await?;
        }
        result
    }

    async fn follow_settlement(
        &self,
        mut rules: Rules,
        is_first_use: bool,
    ) -> Result<Settled, WorkError> {
        let memory = self.memory.filter(|_| !is_first_use);
        if let Some(memory) = memory {
            locked(memory).rules = Some(rules);
            rules.keeps = rules.keeps.map(|limit| limit.min(DEFER_AFTER));
            rules.agrees = rules.agrees.map(|limit| limit.min(DEFER_AFTER));
        }
        let mut settlement = Settlement::new(&self.book(), rules, is_first_use);
        let began = Instant::now();
        let mut must_write = true;
        let mut acknowledged_at = None;
        let mut write_time = Duration::ZERO;
        let mut reminder = REMINDER;
        loop {
            self.cx.check_exits()?;
            if must_write {
                let (piece, _) = self.new_piece();
                let write_began = Instant::now();
                if self.write(piece).await? {
                    acknowledged_at.get_or_insert(began.elapsed());
                }
                write_time = write_began.elapsed();
            }
            let now = began.elapsed();
            self.read().await?;
            let next = settlement.decide(&self.book(), now);
            must_write = match next {
                Next::Write => true,
                Next::Read => false,
                Next::Failed(problem) if memory.is_some() && !problem.pieces.is_empty() => {
                    self.book().defer_damage(&rules);
                    false
                }
                Next::Failed(problem) => return Err(problem.into()),
                Next::Done => {
                    let flows_since = settlement.flows_since.unwrap_or(now);
                    let lag = flows_since.saturating_sub(acknowledged_at.unwrap_or(now));
                    return Ok(Settled {
                        lag,
                        write_time,
                        needed_repair: flows_since < now,
                    });
                }
            };
            if now >= reminder {
                reminder = now + REMINDER;
                self.cx
                    .report()
                    .note(self.describe_wait(&settlement, &rules))
                    .await;
            }
            pause(now).await;
        }
    }

    /// Waits until fewer than `count` deferred pieces are missing. Returns false if that takes longer than `keeps`
    /// allows, or a piece is doubled.
    pub async fn await_repairs(&self, rules: Rules, count: usize) -> Result<bool, WorkError> {
        let began = Instant::now();
        loop {
            let damage = self.book().list_deferred(&rules);
            let is_late = began.elapsed() >= rules.keeps.unwrap_or(REPAIR_TIME);
            if damage.contains(&ProblemKind::Doubled) || is_late {
                return Ok(false);
            }
            if damage.len() < count {
                return Ok(true);
            }
            pause(began.elapsed()).await;
            self.read().await?;
        }
    }

    fn describe_wait(&self, settlement: &Settlement, rules: &Rules) -> String {
        let book = self.book();
        if settlement.flows_since.is_none() {
            return format!("waiting for new work: {}", book.explain_newest());
        }
        let kinds = [
            ProblemKind::Lost,
            ProblemKind::Doubled,
            ProblemKind::HalfDone,
        ];
        let count = kinds.map(|kind| book.list_damaged(kind, rules).len());
        let limit = settlement.time_left.map(|left| {
            let seconds = Duration::from_secs(left.as_secs() + 1);
            format!(", for at most {} unless there is progress", time(seconds))
        });
        format!(
            "waiting for the repair of {}{}",
            count_of(count.iter().sum(), "write"),
            limit.unwrap_or_default()
        )
    }

    /// Work only seems lost if a read makes room for each new id by leaving out an old one.
    async fn rule_out_page(&self, rules: Rules) -> Result<(), WorkError> {
        let before: Vec<usize> = self
            .book()
            .sources
            .iter()
            .map(|source| source.lines)
            .collect();
        if !self
            .write_and_await(rules.keeps.unwrap_or(REPAIR_TIME))
            .await?
        {
            return Ok(());
        }
        for (source, lines) in self.book().sources.iter().zip(before) {
            if source.lines == lines {
                return Err(Problem::moving_page(&source.name, &count_of(lines, "line")).into());
            }
        }
        Ok(())
    }

    /// A full first page looks like a worker that has stopped. If no step has disturbed the cluster, it is more likely.
    pub fn suspect_page(&self, error: WorkError) -> WorkError {
        let book = self.book();
        let stalled = book.summarize().stalled_read;
        match (error, stalled.map(|index| &book.sources[index])) {
            (WorkError::Problem(problem), Some(source))
                if problem.kind == ProblemKind::Unavailable && self.is_undisturbed() =>
            {
                Problem::stalled_read(&source.name, &count_of(source.lines, "line")).into()
            }
            (error, _) => error,
        }
    }

    /// Writes `result` to the timeline, and makes it that of the step.
    pub fn conclude(
        &self,
        result: Result<(), WorkError>,
        sweep: Option<Sweep>,
    ) -> Result<(), Failure> {
        if let Some(memory) = self.memory {
            let book = self.book();
            locked(memory).add_book(&book);
        }
        let mut report = WorkReport {
            sweep,
            ..self.book().summarize()
        };
        let result = result.map_err(|error| match error {
            WorkError::Failure(failure) => failure,
            WorkError::Problem(problem) => describe_problem(report.problem.insert(problem)),
        });
        let result = result.map_err(|failure| add_culprit(failure, report.sweep.as_ref()));
        self.cx.evidence().record(Observed::Work(report.into()));
        result
    }

    pub fn describe_pass(&self) -> String {
        let WorkReport {
            written,
            acknowledged,
            ..
        } = self.book().summarize();
        format!(
            "found no damage in {} ({acknowledged} acknowledged)",
            count_of(written, "write")
        )
    }
}

async fn pause(waited: Duration) {
    tokio::time::sleep((waited / 4).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
}
