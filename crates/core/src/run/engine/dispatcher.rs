//! Dispatches a run: it owns the channel of events and the locks, starts one job for each task of
//! the plan, and hears how each ends.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use banquet_sdk::names::RunId;
use banquet_system::Owner;
use banquet_system::tasks::spawn_blocking;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::executor::Executor;
use super::job::Job;
use crate::event::{Cause, Event, EventKind, Failure, Outcome, RunVerdict};
use crate::plan::{Plan, Task};
use crate::run::control::Control;
use crate::run::events::described;
use crate::run::events::secrets::secrets;
use crate::run::events::sink::Sink;
use crate::run::events::summary::{StepSummary, SubjectSummary, Summary};
use crate::run::fault::entry::describe_in_force;
use crate::run::kitchen::{Kitchen, Options, Run, Stop};
use crate::run::members::member::Member;
use crate::run::members::own;
use crate::run::members::ports::host::claim_host_ports_if_needed;
use crate::run::members::ports::serve::with_forwards;
use crate::run::services::project_copy::{describe_services, review_shared_data};
use crate::state::{ClusterRecord, HoldMarker, Lock, unique_id};
use crate::timeline::Timeline;

/// A run. Nothing happens before [`RunHandle::run`] is awaited or spawned; dropping that ends it at
/// once.
pub struct RunHandle {
    /// What happens, in order. The run waits for a slow reader; one that is gone stops nothing.
    pub events: mpsc::Receiver<Event>,
    /// Ends it before its time.
    pub stop: Stop,
    /// The run itself; it has ended when all work has.
    pub run: BoxFuture<'static, Summary>,
}

/// Events that may wait for their reader; then the run waits.
const WAITING: usize = 1024;

/// A run of `plan` that has not begun yet.
pub(crate) fn start(plan: Plan, kitchen: Kitchen, options: Options, control: Control) -> RunHandle {
    let (sender, events) = mpsc::channel(WAITING);
    let stop = Stop::default();
    let stopped = stop.clone();
    let run = async move {
        kitchen.project.keep();
        let programs = own::directory_of_own(&kitchen);
        let other = programs.as_ref().err().map(ToString::to_string);
        let owner = Owner::new(&kitchen.project.kitchen(), programs.ok().flatten());
        let run = run(&plan, &kitchen, &options, &control, &stopped, sender, other);
        owner.own(run).await
    };
    RunHandle {
        events,
        stop,
        run: run.boxed(),
    }
}

/// `other`: why commands may find another kitchen than this one.
async fn run(
    plan: &Plan,
    kitchen: &Kitchen,
    options: &Options,
    control: &Control,
    stop: &Stop,
    events: mpsc::Sender<Event>,
    other: Option<String>,
) -> Summary {
    let started = Instant::now();
    let new_id = || RunId::parse(unique_id()).expect("a UUID has only digits, letters and hyphens");
    let (id, secrets) = (
        control.id.clone().unwrap_or_else(new_id),
        secrets(&plan.tasks, kitchen),
    );
    let dispatcher = Dispatcher {
        run: Run {
            timeline: Timeline::new(
                kitchen.record_directory(&id, options, control),
                secrets.clone(),
            )
            .with_listener(control.timeline_listener.clone())
            .into(),
            id,
            started: Instant::now(),
            command: plan.command,
            kitchen,
            options,
            control,
            approval_count: 0.into(),
            signal_deadline: OnceLock::new(),
            stop,
            sink: Sink::new(events, secrets, options.log_debug),
        },
        tasks: &plan.tasks,
        locks: tokio::sync::Mutex::default(),
    };
    let sink = &dispatcher.run.sink;
    dispatcher.started().await;
    dispatcher.tidy().await;
    if let Some(error) = other {
        let message = format!("commands may find another kitchen than this one: {error}");
        sink.warn("", &message).await;
    }
    let mut subjects: Vec<Option<SubjectSummary>> = plan.tasks.iter().map(|_| None).collect();
    tokio::select! {
        biased;
        () = stop.now.cancelled() => {}
        () = dispatcher.interruption() => {}
        () = dispatcher.work(&mut subjects) => {}
    }
    let mut ended = Vec::with_capacity(subjects.len());
    for (task, summary) in plan.tasks.iter().zip(subjects) {
        let summary = match summary {
            Some(summary) => summary,
            None => {
                dispatcher.left_in_force(task).await;
                let outcome = Outcome::Failed(Failure::interrupted());
                dispatcher
                    .finished(task, outcome, started.elapsed(), Vec::new())
                    .await
            }
        };
        ended.push(summary);
    }
    let duration = started.elapsed();
    let verdict = RunVerdict::of(&ended);
    sink.send(EventKind::RunFinished { duration, verdict })
        .await;
    Summary {
        run: dispatcher.run.id,
        subjects: ended,
        duration,
    }
}

/// Starts the jobs of a run.
struct Dispatcher<'a> {
    run: Run<'a>,
    tasks: &'a [Task],
    /// Those that are taken, by name.
    locks: tokio::sync::Mutex<HashMap<String, Weak<Lock>>>,
}

impl Dispatcher<'_> {
    async fn started(&self) {
        let subjects = self.tasks.iter().map(|task| task.subject.name());
        let mut platforms: Vec<String> = Vec::new();
        for task in self.tasks {
            let platform = described::platform(&task.subject);
            if !platforms.iter().any(|known| known == platform) {
                platforms.push(platform.into());
            }
        }
        self.run
            .sink
            .send(EventKind::RunStarted {
                run: self.run.id.clone(),
                version: env!("CARGO_PKG_VERSION").into(),
                subjects: subjects.map(str::to_owned).collect(),
                platforms,
            })
            .await;
        if let Some(shard) = self.run.control.shard.clone() {
            self.run.sink.send(EventKind::Partitioned { shard }).await;
        }
    }

    /// Removes what killed kitchens left in the project's directory, and says so.
    async fn tidy(&self) {
        let kitchen = self.run.kitchen.project.kitchen();
        let removed = spawn_blocking(move || crate::state::tidy(&kitchen)).await;
        for notice in removed.unwrap_or_default() {
            self.run.sink.warn("", &notice).await;
        }
    }

    /// Reports once that the run was asked to stop; never ends.
    async fn interruption(&self) {
        self.run.stop.soon.cancelled().await;
        self.run.sink.send(EventKind::Interrupted).await;
        std::future::pending::<()>().await;
    }

    async fn work(&self, subjects: &mut [Option<SubjectSummary>]) {
        let refused = self.tasks.iter().any(|it| !it.obstacles.is_empty());
        let failed = AtomicBool::new(false);
        let tasks = self.tasks.iter().enumerate().map(|(index, task)| {
            let failed = &failed;
            async move {
                let skip = if self.run.stop.soon.is_cancelled() {
                    Some("the run was interrupted")
                } else if refused && task.obstacles.is_empty() {
                    Some("another part of the plan cannot run")
                } else if failed.load(Ordering::Relaxed) && self.run.options.fail_fast {
                    Some("something else failed before")
                } else {
                    None
                };
                let summary = match skip {
                    Some(reason) => {
                        let outcome = Outcome::Skipped(reason.into());
                        self.finished(task, outcome, Duration::ZERO, Vec::new())
                            .await
                    }
                    None => self.task(task).await,
                };
                if matches!(summary.outcome, Outcome::Failed(_)) {
                    failed.store(true, Ordering::Relaxed);
                }
                (index, summary)
            }
        });
        let tasks: Vec<_> = tasks.collect();
        let mut running =
            futures::stream::iter(tasks).buffer_unordered(self.run.options.concurrency);
        while let Some((index, summary)) = running.next().await {
            subjects[index] = Some(summary);
        }
        // Closed connections may still have a shell to delete.
        banquet_system::cleanup::settled().await;
    }

    /// Says what a task that was dropped in the midst of its work has left broken.
    async fn left_in_force(&self, task: &Task) {
        let Some(cluster) = &task.cluster else { return };
        let record = ClusterRecord::read(&self.run.kitchen.project.kitchen(), &cluster.name);
        if let Ok(record) = record
            && let Some(left) = describe_in_force(&record.broken)
        {
            let message = format!("{left} `kitchen heal {}` undoes it.", cluster.name);
            self.run.sink.warn(task.subject.name(), &message).await;
        }
    }

    async fn task(&self, task: &Task) -> SubjectSummary {
        let started = Instant::now();
        let began = described::subject(task, task.command_word(self.run.command));
        self.run.sink.send(began).await;
        let ended = self.job(task).await;
        let (outcome, steps) =
            ended.unwrap_or_else(|failure| (Outcome::Failed(failure), Vec::new()));
        self.finished(task, outcome, started.elapsed(), steps).await
    }

    /// Fails if the job cannot begin.
    async fn job(&self, task: &Task) -> Result<(Outcome, Vec<StepSummary>), Failure> {
        if let Some(obstacle) = task.obstacles.first() {
            let mut failure = Failure::new(Cause::Config, &obstacle.message);
            failure.hints = obstacle.hints.clone();
            for other in &task.obstacles[1..] {
                failure.message = format!("{}\n{}", failure.message, other.message);
                failure.hints.extend(other.hints.iter().cloned());
            }
            return Err(failure);
        }
        for warning in &task.warnings {
            self.run.sink.warn(task.subject.name(), warning).await;
        }
        self.run
            .sink
            .report_weak_passes(task.subject.name(), &task.weak_passes)
            .await;
        let lock = self.lock(task, task.subject.lock()).await?;
        let mut job = Job::open(&self.run, task, &lock).await?;
        describe_services(&mut job);
        let job = Arc::new(job);
        // Machines that were made for another cluster may be in use by a run of that one.
        let mut names: Vec<String> = job.members.iter().filter_map(Member::lock).collect();
        names.sort();
        names.dedup();
        let mut others = Vec::new();
        for name in names.iter().filter(|name| *name != task.subject.lock()) {
            others.push(self.lock(task, name).await?);
        }
        let preparing = async {
            review_shared_data(&job).await?;
            claim_host_ports_if_needed(&job).await
        };
        preparing.boxed().await?;
        Ok(with_forwards(&job, Executor::new(job.clone()).run().boxed()).await)
    }

    /// The lock `name` for a task; tasks of one run share it.
    async fn lock(&self, task: &Task, name: &str) -> Result<Arc<Lock>, Failure> {
        let kitchen = self.run.kitchen.project.kitchen();
        let mut locks = self.locks.lock().await;
        if let Some(lock) = locks.get(name).and_then(Weak::upgrade) {
            return Ok(lock);
        }
        let command = if self.run.control.is_exploration() {
            "explore"
        } else {
            task.command_word(self.run.command)
        };
        // Runs wait for locks in the order of their names, or two would wait for each other.
        let taken = if !(self.run.options.wait && name >= task.subject.lock()) {
            Lock::take(&kitchen, name, command, Some(&self.run.id))
        } else {
            let notice = async |held: &crate::state::Error| {
                self.run
                    .sink
                    .warn(task.subject.name(), &format!("waiting: {held}"))
                    .await;
            };
            let waiting = Lock::wait(&kitchen, name, command, Some(&self.run.id), notice);
            let waited = self.run.stop.soon.run_until_cancelled(waiting).await;
            waited.ok_or_else(Failure::interrupted)?
        };
        let lock = Arc::new(taken.map_err(|error| {
            let mut failure = Failure::from(error);
            if HoldMarker::is_set(&kitchen, name).unwrap_or_default() {
                failure.hints = vec![format!(
                    "That test holds at a failure. `kitchen heal {name}` lets it go on and clean up."
                )];
            }
            failure
        })?);
        locks.insert(name.into(), Arc::downgrade(&lock));
        Ok(lock)
    }

    async fn finished(
        &self,
        task: &Task,
        outcome: Outcome,
        duration: Duration,
        steps: Vec<StepSummary>,
    ) -> SubjectSummary {
        let name = task.subject.name().to_owned();
        self.run
            .sink
            .send(EventKind::SubjectFinished {
                subject: name.clone(),
                outcome: outcome.clone(),
                duration,
            })
            .await;
        let members = task.subject.members().iter();
        SubjectSummary {
            name,
            outcome,
            duration,
            steps,
            logs: members
                .map(|member| self.run.kitchen.project.log_file(&member.name))
                .collect(),
        }
    }
}
