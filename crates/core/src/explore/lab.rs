//! One copy of the cluster, on which scripts run as ordinary tests.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, interval_at};
use tokio_util::sync::CancellationToken;

use super::experiment::Experiment;
use super::observation::Observation;
use super::script::Line;
use super::shared::Shared;
use super::stack::plan_only_cluster;
use super::template::CURRENT_FILE;
use crate::Session;
use crate::event::{Cause, EventKind, Failure};
use crate::plan::{Command, Item, Plan};
use crate::run::{self, RunHandle};

/// The name of the first run.
pub(super) const FIRST_SETUP: &str = "setup";
/// A long run says this often what it is doing.
const REMINDER: Duration = Duration::from_secs(20);

pub(super) struct Lab<'a> {
    shared: &'a Shared<'a>,
    /// Appended to the names of this copy's machines.
    suffix: String,
    may_have_machines: Cell<bool>,
    /// Whether its last run has shown that the cluster works.
    pub is_healthy: Cell<bool>,
    /// The experiments that its machines have been through.
    pub history: RefCell<Vec<Experiment>>,
}

/// A test that nothing keeps from running.
pub(super) struct Prepared {
    session: Session,
    plan: Plan,
    seen: Observation,
}

impl<'a> Lab<'a> {
    pub fn new(shared: &'a Shared<'a>, number: usize) -> Self {
        let suffix = if number == 0 {
            String::new()
        } else {
            format!("-x{number}")
        };
        Self {
            shared,
            suffix,
            may_have_machines: false.into(),
            is_healthy: false.into(),
            history: RefCell::default(),
        }
    }

    pub fn is_first(&self) -> bool {
        self.suffix.is_empty()
    }

    /// Plans `lines` on machines that have run the steps `done`. Without such steps, the machines are new.
    pub fn prepare(&self, done: &[Line], lines: &[Line]) -> Result<Prepared, Failure> {
        let (template, all) = (&self.shared.stack.template, || done.iter().chain(lines));
        let session = template
            .open(&template.render("", all().map(|it| ("", &it.step))))
            .map_err(|error| {
                let hints = error
                    .problems
                    .iter()
                    .filter_map(|it| it.help.clone())
                    .take(1)
                    .collect();
                Failure {
                    hints,
                    ..Failure::new(
                        Cause::Config,
                        error.problems.first().map_or("", |it| &it.message),
                    )
                }
            })?;
        let mut plan = plan_only_cluster(&session, Command::Test)
            .map_err(|it| Failure::new(Cause::Config, it.to_string()))?;
        for task in &mut plan.tasks {
            if let Some(obstacle) = task.obstacles.first() {
                return Err(Failure {
                    hints: obstacle.hints.clone(),
                    ..Failure::new(Cause::Config, &obstacle.message)
                });
            }
            let is_new = |item: &Item| matches!(item, Item::Step { number, .. } if *number > template.inherited + done.len());
            task.items.retain(|it| done.is_empty() || is_new(it));
        }
        let mut seen = Observation::default();
        seen.roles = (template.inherited + 1..)
            .zip(all().map(|it| it.role))
            .collect();
        Ok(Prepared {
            session,
            plan,
            seen,
        })
    }

    /// Fails only if the exploration ends meanwhile.
    pub async fn run(&self, name: &str, test: Prepared) -> Result<Observation, Failure> {
        let ending = &self.shared.ending;
        if !ending.is_cancelled() {
            self.may_have_machines.set(true);
            let seen = self.execute(name, test, ending).await;
            self.is_healthy.set(seen.failure().is_none());
            if !ending.is_cancelled() {
                return Ok(seen);
            }
        }
        Err(Failure::interrupted())
    }

    pub async fn destroy(&self) -> Result<(), Failure> {
        if !self.may_have_machines.get() {
            return Ok(());
        }
        let Shared { stack, options, .. } = self.shared;
        let plan = stack
            .plan(Command::Destroy)
            .map_err(|it| Failure::new(Cause::Config, it.to_string()))?;
        let test = Prepared {
            session: stack.session.clone(),
            plan,
            seen: Observation::default(),
        };
        let seen = self.execute("cleanup", test, &options.stop.now).await;
        let failure = seen
            .failure()
            .cloned()
            .or_else(|| options.stop.now.is_cancelled().then(Failure::interrupted));
        failure.map_or(Ok(()), |it| {
            Err(it.hint(format!(
                "Machines may remain. `KITCHEN_YAML={CURRENT_FILE} kitchen destroy` removes them."
            )))
        })
    }

    async fn execute(&self, name: &str, test: Prepared, cancel: &CancellationToken) -> Observation {
        let (
            Prepared {
                session,
                mut plan,
                mut seen,
            },
            shared,
        ) = (test, self.shared);
        for task in &mut plan.tasks {
            *task = task.with_name_suffix(&self.suffix);
        }
        seen.subject = shared.record.borrow_mut().new_subject(name, &plan);
        let (mut control, (sender, entries)) =
            (shared.options.control.clone(), std::sync::mpsc::channel());
        control.timeline_listener = Some(Arc::new(move |entry| drop(sender.send(entry.clone()))));
        let options = run::Options {
            seed: shared.stack.settings.seed(),
            ..run::Options::default()
        };
        let RunHandle {
            mut events,
            stop,
            mut run,
        } = session.start_controlled(plan, options, control);
        let (started, mut doing, mut has_ended) = (Instant::now(), String::new(), false);
        let mut reminders = interval_at(started + REMINDER, REMINDER);
        while !has_ended || !events.is_empty() {
            tokio::select! {
                biased;
                () = cancel.cancelled(), if !stop.soon.is_cancelled() => stop.soon.cancel(),
                () = shared.options.stop.now.cancelled(), if !stop.now.is_cancelled() => stop.now.cancel(),
                Some(event) = events.recv() => {
                    self.follow(&event.kind, &seen, &mut doing, name);
                    seen.add_event(&event.kind);
                    shared.record.borrow_mut().add_event(&seen.subject, event);
                }
                _ = &mut run, if !has_ended => has_ended = true,
                _ = reminders.tick() => shared.note(format!("… {name}, {}s so far: {doing}", started.elapsed().as_secs())),
            }
        }
        seen.entries = entries.try_iter().collect();
        shared
            .record
            .borrow()
            .add_entries(&seen.subject, &seen.entries);
        seen
    }

    fn follow(&self, event: &EventKind, seen: &Observation, doing: &mut String, name: &str) {
        match event {
            EventKind::StepStarted { title, place, .. } if place.step.len() == 1 => {
                doing.clone_from(title);
            }
            EventKind::ActionStarted { action, place }
                if place.step.is_empty() && !seen.has_begun_steps() =>
            {
                *doing = action.word().into();
            }
            // Later runs would repeat them.
            EventKind::Warned { message, .. } if name == FIRST_SETUP => {
                self.shared.note(message);
            }
            EventKind::Warned { message, .. } if doing.is_empty() => doing.clone_from(message),
            _ => {}
        }
    }
}
