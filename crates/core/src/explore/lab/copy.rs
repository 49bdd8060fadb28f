//! One copy of the cluster, on which scripts run as ordinary tests.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::Stream;
use serde_json::json;
use tokio::time::{Instant, interval, interval_at, timeout};
use tokio_util::sync::CancellationToken;

use super::capacity::{LoadMeter, SAMPLE_TIME};
use super::journal::Journal;
use super::template::UNFINISHED_FILE;
use super::workspace::plan_only_cluster;
use crate::Session;
use crate::config;
use crate::event::{Cause, EventKind, Failure};
use crate::explore::model::{
    Attempt, Job, JobEnd, Line, Machines, Observation, Output, Phase, Progress, Response, Stack,
    Trace, Treatment, Writes, needs_memory_volumes, refuse, seconds,
};
use crate::matrix::WarningCode;
use crate::plan::{Command, Item, Plan};
use crate::run::{self, RunHandle};
use crate::step::locked;
use crate::steps::work::memory::Memory;

/// The names of the first runs, whose warnings are shown.
pub(crate) const FIRST_SETUP: &str = "setup";
pub(crate) const FIRST_CHECK: &str = "first check";
/// The names of further copies end with this and their number.
pub(crate) const COPY_SUFFIX: &str = "-x";
/// A long run says this often what it is doing.
const REMINDER: Duration = Duration::from_secs(20);
/// The check works again after so many passes in a row.
const STEADY_PASSES: usize = 3;

pub(crate) struct Lab<'a> {
    journal: &'a Journal<'a>,
    /// Counts from 0.
    number: usize,
    pub has_machines: Cell<bool>,
    /// Whether its last machines were made for a full volume. Later experiments use them too.
    has_memory_volumes: Cell<bool>,
    /// The work that the search has written to them.
    memory: RefCell<Arc<Mutex<Memory>>>,
    /// Ends the job that runs now.
    cancellation: RefCell<CancellationToken>,
    pub progress: Cell<Progress>,
    /// Those that were shown. Each run repeats most of them.
    warnings: RefCell<HashSet<String>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum RunKind {
    Plain,
    /// See [`Job::is_search`].
    Search,
    Cure,
}

/// A test that nothing keeps from running.
type Prepared = (Session, Plan, Trace);

/// The content of the reminders during a long run.
#[derive(Default)]
struct Activity {
    step: String,
    check_error: Option<String>,
    /// Since the last failure of the check in this step.
    passes: Option<usize>,
}

impl<'a> Lab<'a> {
    pub fn new(journal: &'a Journal<'a>, number: usize) -> Self {
        Self {
            journal,
            number,
            has_machines: false.into(),
            has_memory_volumes: false.into(),
            memory: RefCell::default(),
            cancellation: journal.options.stop.soon.child_token().into(),
            progress: Progress::new(Instant::now()).into(),
            warnings: RefCell::default(),
        }
    }

    pub fn cancel(&self) {
        self.cancellation.borrow().cancel();
    }

    /// `setup` has the steps from new machines of `stack` to a working cluster.
    pub async fn perform(&self, stack: &Stack, setup: &[Line], job: Job) -> JobEnd {
        let end = self.try_job(stack, setup, &job).await;
        match (end, self.end_job()) {
            (_, true) => JobEnd::Cancelled,
            (Ok(end), _) => end,
            (Err(failure), _) => JobEnd::Refused(failure),
        }
    }

    /// Returns whether the job was cancelled.
    fn end_job(&self) -> bool {
        self.progress.set(Progress::new(Instant::now()));
        let token = self.journal.options.stop.soon.child_token();
        self.cancellation.replace(token).is_cancelled()
    }

    /// Tries a cure on the machines of the run `seen`, and adds the result to that.
    pub async fn treat(
        &self,
        (stack, setup): (&Stack, &[Line]),
        mut seen: Box<Observation>,
        Treatment { cure, lines, limit }: Treatment,
    ) -> JobEnd {
        let (began, name) = (Instant::now(), format!("diagnose with {cure}"));
        let mut run = pin!(async {
            let test = self.prepare(stack, Some(setup), &lines)?;
            self.run_prepared(&name, test, RunKind::Cure).await
        });
        let result = match timeout(limit, &mut run).await {
            Ok(result) => result,
            Err(_) => {
                self.cancel();
                run.await
            }
        };
        let (response, trace) = match (result, self.end_job()) {
            (_, true) => (Response::Unfinished, Trace::default()),
            (Err(_), _) => (Response::Refused, Trace::default()),
            (Ok(later), _) => (cure.judge(&later.trace), later.trace),
        };
        seen.attempts.push(Attempt {
            took: began.elapsed(),
            cure,
            response,
            trace,
        });
        JobEnd::Ran(seen)
    }

    /// The file has its own setup, and gets the verdict of `kitchen test`.
    async fn replay(&self, stack: &Stack, path: &str) -> Result<Observation, Failure> {
        let template = &self.journal.workspace.find_site(stack).template;
        let session = template.open_file(path).map_err(|error| {
            refuse(
                explain_refusal(&error)
                    .message
                    .replace(UNFINISHED_FILE, "it"),
            )
        })?;
        let mut clusters = session.matrix().clusters.iter();
        if !clusters.all(|cluster| cluster.name == stack.cluster.name) {
            return Err(refuse("it is for another cluster"));
        }
        let plan = plan_only_cluster(&session, Command::Test, false).map_err(refuse)?;
        if let Some(obstacle) = plan.tasks.iter().find_map(|task| task.obstacles.first()) {
            return Err(refuse(&obstacle.message));
        }
        self.memory.take();
        self.run_prepared(path, (session, plan, Trace::default()), RunKind::Plain)
            .await
    }

    async fn try_job(&self, stack: &Stack, setup: &[Line], job: &Job) -> Result<JobEnd, Failure> {
        if let Some(path) = &job.reproducer {
            return Ok(JobEnd::Ran(self.replay(stack, path).await?.into()));
        } else if job.machines == Machines::Removed {
            // The end of the exploration tries again, and reports a failure.
            let _ = self.destroy().await;
        } else if job.machines == Machines::New {
            // Lines that cannot run need no machines.
            self.prepare(stack, Some(setup), &job.lines)?;
            self.has_memory_volumes
                .set(needs_memory_volumes(&job.lines));
            if let Err(failure) = self.renew(stack, setup).await {
                return Ok(JobEnd::NotSetUp(failure));
            }
        }
        if job.lines.is_empty() {
            return Ok(JobEnd::Done);
        }
        let test = self.prepare(stack, Some(setup), &job.lines)?;
        let kind = if job.is_search {
            RunKind::Search
        } else {
            RunKind::Plain
        };
        let mut seen = self.run_prepared(&job.name, test, kind).await?;
        // A service without `ready` can die unnoticed by the steps.
        let trace = &mut seen.trace;
        let has_recovered = trace.failure().is_none() && trace.last_phase() >= Phase::Recovery;
        if let Some(timeout) = job.port_wait.filter(|_| has_recovered).map(seconds)
            && let Some((suite, port)) = trace.find_closed_port()
        {
            let wait = json!({"step": format!("wait {suite}"), "port": port, "timeout": timeout});
            let name = format!("port {port} of {suite}");
            let lines = [Phase::Return.line(wait)];
            let later = self.run(&name, stack, Some(setup), &lines).await?;
            if later.trace.failure().is_some() {
                trace.fail_with_port(suite, port);
            }
        }
        Ok(JobEnd::Ran(seen.into()))
    }

    /// Runs `lines` on machines that have run the steps `done`, or else on new machines. Fails if they cannot be
    /// planned, or the exploration ends meanwhile.
    pub async fn run(
        &self,
        name: &str,
        stack: &Stack,
        done: Option<&[Line]>,
        lines: &[Line],
    ) -> Result<Observation, Failure> {
        let test = self.prepare(stack, done, lines)?;
        if done.is_none() {
            self.memory.take();
        }
        self.run_prepared(name, test, RunKind::Plain).await
    }

    /// Fails if the new machines do not work.
    pub async fn renew(&self, stack: &Stack, setup: &[Line]) -> Result<(), Failure> {
        let seen = self.run("new machines", stack, None, setup).await?;
        let Some(failure) = seen.trace.failure() else {
            return Ok(());
        };
        let mut failure = failure.clone().prefixed("new machines do not work");
        // Exit code 10 is for findings.
        failure.cause = failure.cause.max(Cause::Converge);
        Err(failure)
    }

    fn prepare(
        &self,
        stack: &Stack,
        done: Option<&[Line]>,
        lines: &[Line],
    ) -> Result<Prepared, Failure> {
        let mut steps = [done.unwrap_or_default(), lines].concat();
        steps.retain(Line::is_used);
        let earlier = done.into_iter().flatten().filter(|line| line.is_used());
        let first_step = stack.inherited + earlier.count() + 1;
        let has_memory_volumes = self.has_memory_volumes.get() || needs_memory_volumes(lines);
        let template = &self.journal.workspace.find_site(stack).template;
        let session = template
            .open(&steps, has_memory_volumes)
            .map_err(|error| explain_refusal(&error))?;
        let mut plan = plan_only_cluster(&session, Command::Test, true).map_err(refuse)?;
        for task in &mut plan.tasks {
            if let Some(obstacle) = task.obstacles.first() {
                return Err(refuse(&obstacle.message).with_hints(&obstacle.hints));
            }
            // A check that does not count would pass every experiment, and its reproducers would be refused.
            let certain = task.weak_passes.iter().find(|warning| {
                WarningCode::from_name(&warning.code).is_some_and(WarningCode::is_certain)
            });
            if let Some(warning) = certain {
                let message = format!("a pass would mean nothing: {}", warning.message);
                return Err(refuse(message).hint(&warning.help));
            }
            if done.is_some() {
                task.items.retain(
                    |item| matches!(item, Item::Step { number, .. } if *number >= first_step),
                );
            }
        }
        Ok((session, plan, Trace::new(stack.inherited, steps.iter())))
    }

    async fn run_prepared(
        &self,
        name: &str,
        test: Prepared,
        kind: RunKind,
    ) -> Result<Observation, Failure> {
        let cancellation = self.cancellation.borrow().clone();
        if !cancellation.is_cancelled() {
            self.has_machines.set(true);
            let seen = self.execute(name, (test, kind), &cancellation).await;
            if !cancellation.is_cancelled() {
                return Ok(seen);
            }
        }
        Err(Failure::interrupted())
    }

    pub async fn destroy(&self) -> Result<(), Failure> {
        if !self.has_machines.get() {
            return Ok(());
        }
        let (workspace, stop) = (self.journal.workspace, &self.journal.options.stop.now);
        // It has the members of both releases.
        let session = workspace.find_site(workspace.stack.old()).session.clone();
        let plan = plan_only_cluster(&session, Command::Destroy, true).map_err(refuse)?;
        let test = (session, plan, Trace::default());
        let seen = self.execute("cleanup", (test, RunKind::Plain), stop).await;
        let interruption = stop.is_cancelled().then(Failure::interrupted);
        if let Some(failure) = seen.trace.failure().cloned().or(interruption) {
            return Err(failure.hint("Machines may remain. `kitchen destroy` removes them."));
        }
        self.has_machines.set(false);
        Ok(())
    }

    async fn execute(
        &self,
        name: &str,
        ((session, mut plan, trace), kind): (Prepared, RunKind),
        cancel: &CancellationToken,
    ) -> Observation {
        let journal = self.journal;
        let stack = &journal.workspace.stack;
        if self.number > 0 {
            for task in &mut plan.tasks {
                *task = task.with_name_suffix(&format!("{COPY_SUFFIX}{}", self.number));
            }
        }
        let started = Instant::now();
        let checks = stack.check.iter().chain(&stack.work);
        let mut seen = Observation {
            subject: journal.record.borrow_mut().new_subject(name),
            trace,
            output: Output::new(checks.map(ToString::to_string).collect()),
            ..Observation::empty(started)
        };
        let (sender, entries) = std::sync::mpsc::channel();
        let mut control = journal.options.control.clone();
        control.timeline_listener = Some(Arc::new(move |entry| drop(sender.send(entry.clone()))));
        control.has_private_ports = journal.has_private_ports.get();
        control.expects_upgrade_command = stack.settings.upgrade_command.is_some();
        control.expects_exits = kind == RunKind::Cure;
        if kind == RunKind::Search {
            control.search_cache = Some(journal.search_cache.clone());
            control.work_memory = Some(self.memory.borrow().clone());
        }
        let options = run::Options {
            seed: stack.settings.seed(),
            ..run::Options::default()
        };
        let RunHandle {
            mut events,
            stop,
            mut run,
        } = session.start_controlled(plan, options, control);
        let mut load = LoadMeter::default();
        let mut activity = Activity::default();
        let mut has_ended = false;
        let mut reminders = interval_at(started + REMINDER, REMINDER);
        let mut load_samples = interval(SAMPLE_TIME);
        while !has_ended || !events.is_empty() {
            tokio::select! {
                biased;
                () = cancel.cancelled(), if !stop.soon.is_cancelled() => stop.soon.cancel(),
                () = journal.options.stop.now.cancelled(), if !stop.now.is_cancelled() => stop.now.cancel(),
                Some(event) = events.recv() => {
                    seen.trace.add_event(&event.kind);
                    seen.output.add_event(&event, &seen.trace);
                    self.follow(&event.kind, &mut seen, &mut activity, name);
                    journal.record.borrow_mut().add_event(&seen.subject, event);
                }
                _ = &mut run, if !has_ended => has_ended = true,
                _ = reminders.tick() => journal.remind(name, started.elapsed(), &activity.describe()),
                _ = load_samples.tick() => load.sample(started.elapsed()),
            }
        }
        load.sample(started.elapsed());
        seen.trace.entries = entries.try_iter().collect();
        seen.output.add_outages(&seen.trace);
        seen.overload = load.describe_overload();
        seen.ended = Instant::now();
        seen.writes = self.recall_writes();
        journal.record.borrow().add_timeline(&seen);
        seen
    }

    fn recall_writes(&self) -> Writes {
        let memory = self.memory.borrow();
        let memory = locked(&memory);
        Writes {
            damage: memory.list_damage(),
            lengths: memory.list_lengths(),
            read_at: memory.read_at,
            repaired_at: memory.repaired_at,
        }
    }

    fn follow(
        &self,
        event: &EventKind,
        seen: &mut Observation,
        activity: &mut Activity,
        name: &str,
    ) {
        let trace = &seen.trace;
        match event {
            EventKind::StepStarted { title, place, .. } if place.step == trace.last_step => {
                *activity = Activity::default();
                activity.step.clone_from(title);
                let now = Instant::now();
                if trace.last_phase() >= Phase::Fault {
                    seen.fault_began.get_or_insert(now);
                }
                self.progress.set(Progress {
                    phase: trace.last_phase(),
                    worked_at: now,
                    held: trace.time_of_fault(),
                });
            }
            EventKind::ActionStarted { action, place }
                if place.step.is_empty() && trace.last_step.is_empty() =>
            {
                activity.step = crate::event::progress_word(action).into();
            }
            // A sweep and a wait for missing work say how far they are.
            EventKind::Printed {
                place,
                stream: Stream::Note,
                text,
            } if place.step == trace.last_step && self.journal.workspace.stack.work.is_some() => {
                activity.step.clone_from(text);
            }
            EventKind::HeartbeatSampled { samples, place } if !trace.is_writers(&place.step) => {
                activity.check_error = samples.last().and_then(|sample| sample.error.clone());
                activity.passes = match activity.check_error {
                    Some(_) => Some(0),
                    None => activity.passes.map(|passes| passes + samples.len()),
                };
                if activity.passes.is_none_or(|passes| passes >= STEADY_PASSES) {
                    let worked_at = Instant::now();
                    self.progress.update(|own| Progress { worked_at, ..own });
                } else if !trace.has_phases() {
                    let phase = Phase::Recovery;
                    self.progress.update(|own| Progress { phase, ..own });
                }
            }
            // Its advice is for a step that the user has written.
            EventKind::Warned { .. } if trace.last_phase() == Phase::Ports => {}
            EventKind::Warned { message, .. } if [FIRST_SETUP, FIRST_CHECK].contains(&name) => {
                let is_new = self.warnings.borrow_mut().insert(message.clone());
                if is_new {
                    self.journal.note(message);
                }
            }
            EventKind::Warned { message, .. } if activity.step.is_empty() => {
                activity.step.clone_from(message);
            }
            _ => {}
        }
    }
}

fn explain_refusal(error: &config::Error) -> Failure {
    let first = error.problems.first();
    let failure = refuse(first.map_or("", |problem| &problem.message));
    failure.with_hints(first.and_then(|problem| problem.help.clone()))
}

impl Activity {
    fn describe(&self) -> String {
        match &self.check_error {
            Some(error) => format!("the check fails with: {error}"),
            None => self.step.clone(),
        }
    }
}
