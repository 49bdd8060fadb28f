//! What is done next on one subject: item after item, then the cleanup.

use std::ops::Range;
use std::sync::Arc;

use banquet_sdk_tools::shell::login::NOT_PREPARED;
use futures::{FutureExt, StreamExt};
use tokio::time::Instant;

use super::cancellation::confirm_pass;
use super::hold::gate::HoldGate;
use super::hold::wait::with_hold;
use super::infrastructure::{blame_infrastructure, check_infrastructure};
use super::job::Job;
use super::node::RunNode;
use super::notices;
use super::port_access::check_port_access;
use super::scope::Scope;
use super::stalled::record_stalls;
use super::work::Work;
use crate::event::{Cause, Failure, Outcome};
use crate::matrix::{Action, Instance, StepNode};
use crate::plan::fingerprint::hash_settings;
use crate::plan::title::title;
use crate::plan::{Command, DestroyPolicy, Item, Subject};
use crate::run::actions::destroy::dissolve;
use crate::run::actions::gossip::{gossip, late_gossip};
use crate::run::actions::{collect, modules, snapshot};
use crate::run::api::handles::Machine;
use crate::run::events::summary::StepSummary;
use crate::run::fault::proof::confirm_faults;
use crate::run::fault::{none_outlives, nothing_to_heal, undo_all, undo_earlier, warn_of_held};
use crate::run::members::hypervisor::with_consoles;
use crate::run::monitor::{cause, checkpoints, conclusion};
use crate::run::releases::updates::sort_into_waves;
use crate::run::reuse::freshness;
use crate::run::reuse::stages::{Reuse, replay};
use crate::run::services::health::check_services;
use crate::run::services::output::with_service_output;
use crate::run::services::project_copy::refresh_files;
use crate::run::services::uptime::observe_recent_updates;
use crate::state::Ended;
use crate::timeline::Observed;
use crate::verdict::rules;

/// Does the work of one job.
pub(crate) struct Executor<'a> {
    job: Arc<Job<'a>>,
    /// Those that have ended, in order.
    steps: Vec<StepSummary>,
    /// The index of the item of the task that began last.
    last_item: usize,
    hold: HoldGate,
}

impl<'a> Executor<'a> {
    pub fn new(job: Arc<Job<'a>>) -> Self {
        Self {
            hold: HoldGate::new(job.run.control.hold.as_ref()),
            job,
            steps: Vec::new(),
            last_item: 0,
        }
    }

    /// What an earlier run broke is undone, then all items are done, then what they broke is
    /// undone, or all is destroyed.
    pub async fn run(mut self) -> (Outcome, Vec<StepSummary>) {
        let (run, task) = (self.job.run, self.job.task);
        if let Err(failure) = snapshot::recover(&self.job).await {
            self.job
                .warn(&format!("half a snapshot stays: {}", failure.message))
                .await;
        }
        notices::warn_of_changed_settings(&self.job).await;
        let undone = if task.begins_anew() || run.command == Command::Restore {
            Ok(false)
        } else {
            undo_earlier(&self.job).await
        };
        let heals = undone.is_ok();
        let job = self.job.clone();
        let hold = self.hold.clone();
        let work = checkpoints::with_monitor(&job, self.run_and_judge(undone).boxed());
        let ended = with_hold(&job, &hold, work.boxed()).boxed().await;
        self.remember_inputs(&ended).await;
        let ended = self.clean_up(ended, heals).await;
        record_stalls(&self.job, &[]);
        if let Some(error) = run.timeline.take_error() {
            self.job
                .warn(&format!("the timeline of the run is incomplete: {error}"))
                .await;
        }
        notices::warn_of_untested_cluster(&self.job).await;
        let outcome = match ended {
            Ok(()) => Outcome::Passed,
            Err(failure) => Outcome::Failed(failure),
        };
        (outcome, self.steps)
    }

    /// `undone` is the result of undoing the faults of earlier runs.
    async fn run_and_judge(&mut self, undone: Result<bool, Failure>) -> Result<(), Failure> {
        let (run, task) = (self.job.run, self.job.task);
        let mut ended = match undone {
            Ok(_) if task.omits_all_checks => Err(notices::all_checks_omitted(&self.job)),
            Ok(_) if self.needs_test() && !task.checks() => Err(self.no_test()),
            Ok(undone) => {
                let job = self.job.clone();
                let scope = Scope {
                    hold: self.hold.clone(),
                    ..Scope::new(&run.stop.soon)
                };
                let items = with_consoles(&job, self.items(&scope, undone).boxed());
                with_service_output(&job, items.boxed()).await
            }
            Err(failure) => Err(failure),
        };
        if ended.is_ok() {
            ended = conclusion::after_last_step(&self.job).boxed().await;
        }
        if ended.is_ok() {
            ended = confirm_pass(&self.job).boxed().await;
        }
        // Steps can pass because a machine is gone, so a pass needs intact infrastructure too.
        ended = match ended {
            _ if run.command == Command::Destroy => ended,
            Ok(()) => check_infrastructure(&self.job, None).boxed().await,
            failed => blame_infrastructure(&self.job, None, failed).await,
        };
        if ended.is_ok() {
            ended = check_services(&self.job).boxed().await;
        }
        if ended.is_ok() && self.lacks_verdict() {
            ended = self.without_test().await;
        }
        if ended.is_ok() && task.is_single_step {
            ended = self.hold_faults().await;
        } else if ended.is_ok() {
            ended = self.judge().await;
        }
        match ended {
            Ok(()) => Ok(()),
            Err(failure) => Err(cause::explain_once(&self.job, failure).boxed().await),
        }
    }

    /// Leaves the faults of `kitchen step` in force, also for later commands.
    async fn hold_faults(&self) -> Result<(), Failure> {
        self.job.ledger.hold_all()?;
        warn_of_held(&self.job).await;
        Ok(())
    }

    /// Reports the weak passes that the observations show, which can fail the task.
    async fn judge(&self) -> Result<(), Failure> {
        let (job, run) = (&self.job, self.job.run);
        confirm_faults(job).boxed().await;
        observe_recent_updates(job).boxed().await?;
        if matches!(run.command, Command::Test | Command::Verify) {
            self.record_unprepared_members();
        }
        let span = tracing::debug_span!("verdict", subject = job.task.subject.name());
        let decision = span.in_scope(|| {
            job.recorder
                .read(|evidence| rules::decide(evidence, run.options.gate))
        });
        let judged = Observed::Judged {
            lines: job.recorder.read(|evidence| evidence.count),
            has_failed: decision.failure.is_some(),
        };
        job.record(&[], judged);
        for note in decision.notes {
            job.note(&Scope::new(&run.stop.now), note).await;
        }
        run.sink
            .report_weak_passes(job.task.subject.name(), &decision.warnings)
            .await;
        if decision.failure.is_some()
            && run.command == Command::Test
            && job.task.whole_cluster().is_some()
        {
            // Otherwise `--resume` would find nothing left to run, and pass.
            job.ledger.begin_with(Some(1))?;
        }
        decision.failure.map_or(Ok(()), Err)
    }

    /// Reads the states, because an earlier run may have created the machines.
    fn record_unprepared_members(&self) {
        for member in self.job.members.living() {
            if let Some(reason) = member.state().str(NOT_PREPARED) {
                let (member, reason) = (member.instance.name.clone(), reason.to_owned());
                let observed = Observed::NotPrepared { member, reason };
                self.job.record(&[], observed);
            }
        }
    }

    /// Stores what a later `--resume` or `--reuse` must know about this test.
    async fn remember_inputs(&self, ended: &Result<(), Failure>) {
        let job = &self.job;
        let Some(cleanup) = job
            .task
            .cleanup
            .filter(|_| !job.run.stop.now.is_cancelled())
        else {
            return;
        };
        let keeps_machines = cleanup == DestroyPolicy::Never
            || (cleanup == DestroyPolicy::Passing && ended.is_err());
        let passed = self.steps.iter().filter(|it| {
            keeps_machines && !matches!(it.outcome, Outcome::Failed(_) | Outcome::Partly(_))
        });
        let passed: Vec<_> = passed.map(|it| it.number).collect();
        let stored = freshness::store_resume_inputs(job, &passed)
            .and_then(|()| freshness::store_result_for_reuse(job, ended, self.last_item));
        if let Err(error) = stored {
            job.warn(&format!(
                "the inputs of the steps are not stored for the next run: {error}"
            ))
            .await;
        }
    }

    /// Undoes faults, collects files, and destroys, each as far as it is asked for.
    async fn clean_up(&self, mut ended: Result<(), Failure>, heals: bool) -> Result<(), Failure> {
        let (job, run) = (&self.job, self.job.run);
        let destroys = |passed| {
            job.task.cleanup.is_some_and(|it| {
                it == DestroyPolicy::Always || (it == DestroyPolicy::Passing && passed)
            })
        };
        let collects = matches!(
            run.command,
            Command::Test | Command::Converge | Command::Verify
        ) && !run.stop.soon.is_cancelled();
        let sources = if collects {
            collect::sources(job, ended.is_ok())
        } else {
            Vec::new()
        };
        if destroys(ended.is_ok()) {
            job.ledger.release_held();
        }
        // What a command has broken may outlive `destroy`, and a member that is off gives no files.
        let has_commands = job
            .ledger
            .broken()
            .iter()
            .any(|it| it.impact().site().is_some());
        if heals && (!destroys(ended.is_ok()) || has_commands || !sources.is_empty()) {
            let undone = undo_all(job).await;
            if let (Err(_), Err(failure)) = (&ended, &undone) {
                job.warn(&format!("{}. {}", failure.message, failure.hints.join(" ")))
                    .await;
            }
            ended = ended.and(undone);
        }
        collect::collect(job, sources).boxed().await;
        if destroys(ended.is_ok()) {
            ended = ended.and(job.marks().touch().map_err(Failure::from));
            ended = ended.and(
                all(
                    job,
                    &Action::destroy(),
                    job.task.subject.members(),
                    &Scope::new(&run.stop.now),
                )
                .await,
            );
        }
        ended
    }

    /// Whether the command asks for a verdict and nothing has given one.
    fn lacks_verdict(&self) -> bool {
        let asks = matches!(self.job.run.command, Command::Test | Command::Verify);
        asks && !self.job.has_tested()
    }

    /// Whether a run without a test fails.
    fn needs_test(&self) -> bool {
        self.lacks_verdict() && self.job.run.options.require_tests
    }

    /// A run that tested nothing: a failure where a test is required, else a warning, which each
    /// verify that ran no test has given by itself.
    async fn without_test(&self) -> Result<(), Failure> {
        if self.needs_test() {
            return Err(self.no_test());
        }
        let message = self.no_test().message;
        self.job.record(&[], Observed::Tolerated { message });
        // A plan of `verify` warns of it beforehand.
        if !self.job.task.checks() && self.job.run.command == Command::Test {
            self.job.warn(&self.no_test().message).await;
        }
        Ok(())
    }

    fn no_test(&self) -> Failure {
        let why = if self.job.task.checks() {
            "every one was skipped"
        } else {
            "nothing that it does verifies, runs a command, waits or asks a heartbeat"
        };
        let name = self.job.task.subject.name();
        Failure::new(Cause::Verify, format!("{name}: no test was run: {why}"))
            .hint("`kitchen plan` shows its steps; a test is required by `--require-tests`.")
    }

    /// All items; `undone`: something was broken, and is not any more.
    async fn items(&mut self, scope: &Scope, undone: bool) -> Result<(), Failure> {
        let task = self.job.task;
        let cluster = matches!(task.subject, Subject::Cluster(_));
        if cluster && self.job.run.command == Command::Test {
            let first = task.first_step();
            if task.resumes {
                freshness::find_changed_inputs(&self.job, first.unwrap_or(usize::MAX));
            }
            self.job.ledger.begin_with(first)?;
        }
        if task.reuse {
            return self.reusing(scope).boxed().await;
        }
        let looks = matches!(self.job.run.command, Command::Heal | Command::Snapshot);
        if !looks {
            self.job.marks().touch()?;
        }
        refresh_files(&self.job, scope).boxed().await?;
        self.each(0..task.items.len(), scope, undone).await
    }

    /// Reports the stages that are still valid, and runs the others.
    async fn reusing(&mut self, scope: &Scope) -> Result<(), Failure> {
        let (task, mut reuse) = (self.job.task, Reuse::begin(&self.job, scope).await?);
        for (index, stage) in reuse.stages.clone().into_iter().enumerate() {
            let items = &task.items[stage.items.clone()];
            let Some(done) = reuse.point.stages.get(index) else {
                reuse.before(&self.job, index).await?;
                self.each(stage.items, scope, false).await?;
                // A checkpoint stops the members for a moment.
                let _saving = checkpoints::intervene(&self.job, self.job.members.iter());
                reuse.after(&self.job, index, scope).await?;
                continue;
            };
            if let [Item::Step { number, node }] = items {
                let duration = replay(&self.job, node, done, &scope.at(*number)).await;
                self.ended(*number, node, Outcome::Reused(done.at), duration)?;
            } else if let Some(node) = &stage.node {
                replay(&self.job, node, done, scope).await;
            }
        }
        Ok(())
    }

    async fn each(
        &mut self,
        items: Range<usize>,
        scope: &Scope,
        undone: bool,
    ) -> Result<(), Failure> {
        for index in items {
            let item = &self.job.task.items[index];
            self.last_item = index;
            if scope.cancel.is_cancelled() {
                return Err(Failure::interrupted());
            }
            let job = self.job.clone();
            let _changing = if matches!(item, Item::Step { .. }) {
                job.services.start();
                None
            } else {
                checkpoints::intervene(&job, job.members.iter())
            };
            match item {
                Item::Gossip(members) => {
                    check_port_access(&self.job).boxed().await?;
                    gossip(&self.job, members, scope).await?;
                }
                Item::All { action, members } if action.form.provisions => {
                    let find_member =
                        |instance: &Arc<Instance>| self.job.members.member(instance).ok();
                    for wave in sort_into_waves(&self.job, members.clone(), find_member) {
                        all(&self.job, action, &wave, scope).await?;
                    }
                }
                Item::All { action, members } => all(&self.job, action, members, scope).await?,
                Item::LateGossip => {
                    late_gossip(&self.job, scope).await?;
                    self.job.services.start();
                }
                Item::Snapshot(name) => drop(snapshot::save(&self.job, name, scope).boxed().await?),
                Item::Restore(name) => {
                    snapshot::restore_step(&self.job, name, scope)
                        .boxed()
                        .await?;
                }
                Item::Heal if undone => {}
                Item::Heal => nothing_to_heal(&self.job).await,
                Item::Step { number, node } => self.step(*number, node, scope).await?,
            }
        }
        Ok(())
    }

    /// A numbered step, and a note of how it ended.
    async fn step(&mut self, number: usize, node: &StepNode, scope: &Scope) -> Result<(), Failure> {
        checkpoints::before_top_level_step(&self.job, number)
            .boxed()
            .await;
        let started = Instant::now();
        record_stalls(&self.job, &[]);
        let outcome = self.job.node(node, &scope.at(number)).await;
        record_stalls(&self.job, &[number]);
        self.ended(number, node, outcome, started.elapsed())?;
        checkpoints::after_top_level_step(&self.job, node, started.elapsed())
            .boxed()
            .await;
        Ok(())
    }

    fn ended(
        &mut self,
        number: usize,
        node: &StepNode,
        outcome: Outcome,
        duration: std::time::Duration,
    ) -> Result<(), Failure> {
        self.steps.push(StepSummary {
            number,
            title: title(node),
            outcome: outcome.clone(),
            duration,
        });
        self.note(number, node, &outcome)?;
        match outcome {
            Outcome::Failed(failure) => Err(failure),
            _ => Ok(()),
        }
    }

    /// Notes how a step ended, for `--resume`. A step that ran in part has not passed by that, and
    /// what was known of it before still holds.
    fn note(&self, number: usize, node: &StepNode, outcome: &Outcome) -> Result<(), Failure> {
        let error = match outcome {
            _ if self.job.task.is_single_step => return Ok(()),
            Outcome::Partly(_) => return Ok(()),
            Outcome::Failed(failure) => Some(self.job.run.sink.masked(&failure.message)),
            _ => None,
        };
        let cluster = self.job.task.cluster.as_ref();
        Ok(self.job.ledger.step_ended(Ended {
            number,
            title: title(node),
            passed: error.is_none(),
            settings: cluster.map(|cluster| hash_settings(node, cluster)),
            error,
        })?)
    }
}

/// One action on several members at once, up to the limit; all get their turn.
async fn all(
    job: &Job<'_>,
    what: &Action,
    members: &[Arc<Instance>],
    scope: &Scope,
) -> Result<(), Failure> {
    if what.form.changes_members() {
        let noted = job.ledger.set_all_heard(false);
        // What is removed needs no note; a full disk must not keep it.
        if what.form.adds_member {
            noted?;
        }
    }
    let gathered = if what.form.changes_members() {
        modules::issue_tickets(job, members)
    } else {
        0
    };
    let work = members
        .iter()
        .enumerate()
        .map(|(index, instance)| async move {
            let ended = match job.members.member(instance) {
                Ok(member) => {
                    // A machine goes as it came.
                    let made = member.as_made(&job.run.kitchen.registry);
                    let made = made.filter(|_| what.form.removes_member);
                    let instance = made.as_ref().unwrap_or(instance);
                    let work = Arc::new(Work::of(what.clone(), instance, job.task));
                    let machine = Machine {
                        job,
                        member,
                        work,
                        scope,
                    };
                    // Boxed, so that a member that waits for its turn needs little memory.
                    let ended = Box::pin(machine.lifecycle().run_with_hooks()).await;
                    // After a failed hook, the others must not wait for it.
                    drop(member.take_ticket());
                    ended
                }
                Err(failure) => Err(failure),
            };
            (index, ended)
        });
    let work: Vec<_> = work.collect();
    let mut failures = Vec::new();
    // Members that wait for each other must all get their turn.
    let at_once = job.run.options.members.max(gathered).max(1);
    let mut running = futures::stream::iter(work).buffer_unordered(at_once);
    while let Some((index, ended)) = running.next().await {
        if let Err(failure) = ended {
            failures.push((index, failure));
        }
    }
    drop(running);
    failures.sort_by_key(|(index, _)| *index);
    job.look_around();
    match failures.into_iter().next() {
        Some((_, failure)) => Err(failure),
        None if what.form.removes_member => {
            dissolve(job, scope).await?;
            none_outlives(job, members)
        }
        None => Ok(()),
    }
}
