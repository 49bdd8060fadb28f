//! One copy of the cluster, on which scripts run as ordinary tests.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Stream;
use tokio::time::{Instant, interval, interval_at};
use tokio_util::sync::CancellationToken;

use super::capacity::{LoadMeter, SAMPLE_TIME};
use super::output::Output;
use super::template::Layout;
use super::trace::Trace;
use crate::Session;
use crate::event::{Cause, EventKind, Failure};
use crate::explore::experiments::experiment::Experiment;
use crate::explore::experiments::script::{Line, Phase, needs_memory_volumes};
use crate::explore::experiments::step::Step;
use crate::explore::experiments::writer::Writer;
use crate::explore::rules::RETURNS;
use crate::explore::shared::Shared;
use crate::explore::stack::plan_only_cluster;
use crate::matrix::WarningCode;
use crate::plan::{Command, Item, Plan};
use crate::run::search_cache::SearchCache;
use crate::run::{self, RunHandle};

/// The names of the first runs, whose warnings are shown.
pub(in crate::explore) const FIRST_SETUP: &str = "setup";
pub(in crate::explore) const FIRST_CHECK: &str = "first check";
/// The names of further copies end with this and their number.
pub(in crate::explore) const COPY_SUFFIX: &str = "-x";
/// A long run says this often what it is doing.
const REMINDER: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::explore) enum Condition {
    Absent,
    /// Its last run has failed, has left a fault in force, or has undone a part of the setup.
    Broken,
    /// It works, and has had faults.
    Used,
    /// It works, and has only been set up.
    New,
}

pub(in crate::explore) struct Lab<'a> {
    shared: &'a Shared<'a>,
    /// Counts from 0.
    pub number: usize,
    pub condition: Cell<Condition>,
    /// Whether its last machines were made for a full volume. Later experiments use them too.
    has_memory_volumes: Cell<bool>,
    /// The experiments that its machines have been through.
    pub history: RefCell<Vec<Experiment>>,
    /// Those that were shown. Each run repeats most of them.
    warnings: RefCell<HashSet<String>>,
}

/// One run.
#[derive(Default)]
pub(in crate::explore) struct Observation {
    /// Its name in the record.
    pub subject: String,
    pub trace: Trace,
    pub output: Output,
    pub load: LoadMeter,
}

/// A test that nothing keeps from running.
pub(in crate::explore) struct Prepared {
    session: Session,
    plan: Plan,
    trace: Trace,
    /// Whether it begins with new machines.
    pub has_setup: bool,
    has_memory_volumes: bool,
    /// The store in which sweeps share their recording. Only experiments of the search have it.
    pub search_cache: Option<SearchCache>,
}

/// The content of the reminders during a long run.
#[derive(Default)]
struct Activity {
    step: String,
    check_error: Option<String>,
}

impl<'a> Lab<'a> {
    pub fn new(shared: &'a Shared<'a>, number: usize) -> Self {
        Self {
            shared,
            number,
            condition: Condition::Absent.into(),
            has_memory_volumes: false.into(),
            history: RefCell::default(),
            warnings: RefCell::default(),
        }
    }

    pub fn works(&self) -> bool {
        matches!(self.condition.get(), Condition::New | Condition::Used)
    }

    pub fn has_memory_volumes(&self) -> bool {
        self.has_memory_volumes.get()
    }

    /// Whether a volume can be filled without new machines.
    pub fn can_fill_volumes(&self) -> bool {
        self.works() && self.has_memory_volumes()
    }

    /// Plans `lines` on machines that have run the steps `done`, or else on new machines. Volumes cannot shrink, so
    /// lines that fill one may need new machines anyway, which run `done` again.
    pub fn prepare(
        &self,
        writer: &Writer<'_>,
        done: Option<&[Line]>,
        lines: &[Line],
    ) -> Result<Prepared, Failure> {
        let stack = writer.stack;
        let mut steps = writer.render_steps(done.unwrap_or_default());
        let first_step = stack.template.inherited + steps.len() + 1;
        steps.extend(writer.render_steps(lines));
        let fills_volumes = needs_memory_volumes(lines);
        let has_setup = done.is_none() || (fills_volumes && !self.can_fill_volumes());
        let layout = Layout {
            has_memory_volumes: fills_volumes || (!has_setup && self.has_memory_volumes()),
        };
        let session = stack.template.open(&steps, layout).map_err(|error| {
            let first = error.problems.first();
            Failure::new(Cause::Config, first.map_or("", |problem| &problem.message))
                .with_hints(first.and_then(|problem| problem.help.clone()))
        })?;
        let mut plan = plan_only_cluster(&session, Command::Test)
            .map_err(|error| Failure::new(Cause::Config, error.to_string()))?;
        for task in &mut plan.tasks {
            if let Some(obstacle) = task.obstacles.first() {
                let failure = Failure::new(Cause::Config, &obstacle.message);
                return Err(failure.with_hints(&obstacle.hints));
            }
            // A check that does not count would pass every experiment, and its reproducers would be refused.
            let certain = task.weak_passes.iter().find(|warning| {
                WarningCode::from_name(&warning.code).is_some_and(WarningCode::is_certain)
            });
            if let Some(warning) = certain {
                let message = format!("a pass would mean nothing: {}", warning.message);
                return Err(Failure::new(Cause::Config, message).hint(&warning.help));
            }
            if !has_setup {
                task.items.retain(
                    |item| matches!(item, Item::Step { number, .. } if *number >= first_step),
                );
            }
        }
        let trace = Trace::new(
            stack.template.inherited,
            steps.iter().map(|(line, _)| *line),
        );
        Ok(Prepared {
            session,
            plan,
            trace,
            has_setup,
            has_memory_volumes: layout.has_memory_volumes,
            search_cache: None,
        })
    }

    /// Runs `lines` on machines that are set up. Fails if they cannot be planned, or the exploration ends meanwhile.
    pub async fn run_lines(
        &self,
        writer: &Writer<'_>,
        name: &str,
        lines: &[Line],
    ) -> Result<Observation, Failure> {
        self.run(name, self.prepare(writer, Some(&writer.setup()), lines)?)
            .await
    }

    /// Replaces the machines, unless they have only been set up. Fails if the new ones do not work.
    pub async fn renew(&self, writer: &Writer<'_>) -> Result<(), Failure> {
        if self.condition.get() == Condition::New {
            return Ok(());
        }
        let test = self.prepare(writer, None, &writer.setup())?;
        let seen = self.run("new machines", test).await?;
        if let Some(failure) = seen.trace.failure() {
            let mut failure = failure.clone().prefixed("new machines do not work");
            // Exit code 10 is for findings.
            failure.cause = failure.cause.max(Cause::Converge);
            return Err(failure);
        }
        self.condition.set(Condition::New);
        Ok(())
    }

    /// Runs the steps of a reproducer. They may end with a fault in force.
    pub async fn run_on_new_machines(
        &self,
        writer: &Writer<'_>,
        name: &str,
        lines: &[Line],
    ) -> Result<Observation, Failure> {
        if needs_memory_volumes(lines) {
            self.has_memory_volumes.set(false);
        } else {
            self.renew(writer).await?;
        }
        let seen = self.run_and_await_ports(writer, name, lines).await;
        self.condition.set(Condition::Broken);
        seen
    }

    pub async fn run_and_await_ports(
        &self,
        writer: &Writer<'_>,
        name: &str,
        lines: &[Line],
    ) -> Result<Observation, Failure> {
        let mut seen = self.run_lines(writer, name, lines).await?;
        self.await_ports(writer, &mut seen).await?;
        Ok(seen)
    }

    /// A service without `ready` can die unnoticed by the steps. That fails the run of `seen`, unless it returns in time.
    pub async fn await_ports(
        &self,
        writer: &Writer<'_>,
        seen: &mut Observation,
    ) -> Result<(), Failure> {
        let settings = &writer.stack.settings;
        let trace = &mut seen.trace;
        if !settings.is_on(&RETURNS)
            || trace.failure().is_some()
            || trace.last_phase() < Phase::Recovery
        {
            return Ok(());
        }
        let Some(lost) = trace.find_closed_port() else {
            return Ok(());
        };
        let wait = Step::WaitForPort {
            member: lost.suite.clone(),
            port: lost.port,
            timeout: settings.patience(&RETURNS, settings.limit(&RETURNS)),
        };
        let name = format!("port {} of {}", lost.port, lost.suite);
        let lines = [Line::new(Phase::Return, "", wait)];
        let later = self.run_lines(writer, &name, &lines).await?;
        if later.trace.failure().is_some() {
            trace.fail_with_port(lost);
        }
        Ok(())
    }

    /// Fails only if the exploration ends meanwhile.
    pub async fn run(&self, name: &str, test: Prepared) -> Result<Observation, Failure> {
        let ending = &self.shared.ending;
        if !ending.is_cancelled() {
            self.condition.set(Condition::Broken);
            self.has_memory_volumes.set(test.has_memory_volumes);
            if test.has_setup {
                self.history.take();
            }
            let seen = self.execute(name, test, ending).await;
            if !ending.is_cancelled() {
                if seen.trace.failure().is_none() {
                    self.condition.set(Condition::Used);
                }
                return Ok(seen);
            }
        }
        Err(Failure::interrupted())
    }

    pub async fn destroy(&self) -> Result<(), Failure> {
        if self.condition.get() == Condition::Absent {
            return Ok(());
        }
        // It has the members of both releases.
        let stack = self.shared.stack.old();
        let options = self.shared.options;
        let plan = stack
            .plan(Command::Destroy)
            .map_err(|error| Failure::new(Cause::Config, error.to_string()))?;
        let test = Prepared {
            session: stack.session.clone(),
            plan,
            trace: Trace::default(),
            has_setup: false,
            has_memory_volumes: false,
            search_cache: None,
        };
        let seen = self.execute("cleanup", test, &options.stop.now).await;
        let interruption = options.stop.now.is_cancelled().then(Failure::interrupted);
        if let Some(failure) = seen.trace.failure().cloned().or(interruption) {
            return Err(failure.hint("Machines may remain. `kitchen destroy` removes them."));
        }
        self.condition.set(Condition::Absent);
        self.has_memory_volumes.set(false);
        Ok(())
    }

    async fn execute(&self, name: &str, test: Prepared, cancel: &CancellationToken) -> Observation {
        let shared = self.shared;
        let Prepared {
            session,
            mut plan,
            trace,
            search_cache,
            ..
        } = test;
        if self.number > 0 {
            for task in &mut plan.tasks {
                *task = task.with_name_suffix(&format!("{COPY_SUFFIX}{}", self.number));
            }
        }
        let subject = shared.record.borrow_mut().new_subject(name);
        let checks = shared.stack.check.iter().chain(&shared.stack.work);
        let mut seen = Observation {
            subject,
            trace,
            output: Output::new(checks.map(ToString::to_string).collect()),
            load: LoadMeter::default(),
        };
        let (sender, entries) = std::sync::mpsc::channel();
        let mut control = shared.options.control.clone();
        control.timeline_listener = Some(Arc::new(move |entry| drop(sender.send(entry.clone()))));
        control.has_private_ports = shared.has_private_ports.get();
        control.expects_upgrade_command = shared.stack.settings.upgrade_command.is_some();
        control.search_cache = search_cache;
        let options = run::Options {
            seed: shared.stack.settings.seed(),
            ..run::Options::default()
        };
        let RunHandle {
            mut events,
            stop,
            mut run,
        } = session.start_controlled(plan, options, control);
        let started = Instant::now();
        let mut activity = Activity::default();
        let mut has_ended = false;
        let mut reminders = interval_at(started + REMINDER, REMINDER);
        let mut load_samples = interval(SAMPLE_TIME);
        while !has_ended || !events.is_empty() {
            tokio::select! {
                biased;
                () = cancel.cancelled(), if !stop.soon.is_cancelled() => stop.soon.cancel(),
                () = shared.options.stop.now.cancelled(), if !stop.now.is_cancelled() => stop.now.cancel(),
                Some(event) = events.recv() => {
                    seen.trace.add_event(&event.kind);
                    seen.output.add_event(&event, &seen.trace);
                    self.follow(&event.kind, &seen.trace, &mut activity, name);
                    shared.record.borrow_mut().add_event(&seen.subject, event);
                }
                _ = &mut run, if !has_ended => has_ended = true,
                _ = reminders.tick() => shared.remind(name, started.elapsed(), &activity.describe()),
                _ = load_samples.tick() => seen.load.sample(started.elapsed()),
            }
        }
        seen.load.sample(started.elapsed());
        seen.trace.entries = entries.try_iter().collect();
        seen.output.add_outages(&seen.trace);
        for (_, report) in seen.trace.work_reports() {
            shared.add_read_sizes(&report.most_lines);
        }
        shared
            .record
            .borrow()
            .add_entries(&seen.subject, &seen.trace.entries);
        seen
    }

    fn warn_once(&self, message: &str) {
        if self.warnings.borrow_mut().insert(message.into()) {
            self.shared.note(message);
        }
    }

    fn follow(&self, event: &EventKind, trace: &Trace, activity: &mut Activity, name: &str) {
        match event {
            EventKind::StepStarted { title, place, .. } if place.step == trace.last_step => {
                *activity = Activity {
                    step: title.clone(),
                    check_error: None,
                };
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
            } if place.step == trace.last_step && self.shared.stack.work.is_some() => {
                activity.step.clone_from(text);
            }
            EventKind::HeartbeatSampled { samples, place } if !trace.is_writers(&place.step) => {
                activity.check_error = samples.last().and_then(|sample| sample.error.clone());
            }
            // Its advice is for a step that the user has written.
            EventKind::Warned { .. } if trace.last_phase() == Phase::Ports => {}
            EventKind::Warned { message, .. } if [FIRST_SETUP, FIRST_CHECK].contains(&name) => {
                self.warn_once(message);
            }
            EventKind::Warned { message, .. } if activity.step.is_empty() => {
                activity.step.clone_from(message);
            }
            _ => {}
        }
    }
}

impl Activity {
    fn describe(&self) -> String {
        match &self.check_error {
            Some(error) => format!("the check fails with: {error}"),
            None => self.step.clone(),
        }
    }
}
