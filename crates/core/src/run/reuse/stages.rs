//! `test --reuse`: goes on from the machines of an earlier run, and keeps those of this one.

use std::time::Duration;

use banquet_sdk::{CaseStatus, Snapshots, Status};
use banquet_system::private;
use banquet_system::tasks::try_join_all;
use jiff::Timestamp;
use tokio::time::{Instant, sleep};

use super::running::running;
use crate::event::{Cause, EventKind, Failure, Outcome};
use crate::matrix::{StepNode, TimeLimit};
use crate::plan::title::title;
use crate::reuse::{Assessment, Done, Files, Inputs, Marks, Point, Reader, Running, Stage, Start};
use crate::run::actions::snapshot;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::status;
use crate::run::members::member::Member;
use crate::run::members::service;

/// How long services may take to come up, where nothing else waits for them.
const LISTEN_WITHIN: Duration = Duration::from_secs(3);

pub(crate) struct Reuse<'a> {
    reader: Reader<'a>,
    marks: Marks,
    pub stages: Vec<Stage>,
    /// The stages so far, up to the last checkpoint.
    pub point: Point,
    /// The number of stages up to the last checkpoint.
    kept: usize,
    /// When the running stage began and with which inputs, if a checkpoint follows it.
    begun: Option<(Timestamp, Inputs)>,
}

impl<'a> Reuse<'a> {
    /// Brings the machines to the furthest valid point, and says why the rest runs.
    pub async fn begin(job: &Job<'a>, scope: &Scope) -> Result<Self, Failure> {
        let marks = job.marks();
        let mut reader = job.inputs(Files::new(marks.new_key()?));
        private::write(&marks.building, b"")?;
        let mut found = scope
            .limit("reading the inputs", async {
                Ok(Assessment::of(&mut reader, &job.run.id).await)
            })
            .await?;
        while let Some(start) = found.starts.first()
            && let Err(failure) = reach(job, start, scope).await
        {
            if failure.cause == Cause::Interrupted {
                return Err(failure);
            }
            let what = start
                .snapshot
                .as_ref()
                .map_or("the living cluster", |_| "the checkpoint");
            job.warn(
                format!(
                    "{what} is not reused: {}. {}",
                    failure.message,
                    failure.hints.join(" ")
                )
                .trim_end(),
            )
            .await;
            found.give_up(failure.message);
        }
        // The limits remove outdated checkpoints, and not those that are still valid.
        job.snapshots.lock().await.extend(
            found
                .starts
                .iter()
                .filter_map(|it| Some(it.snapshot.as_ref()?.name.clone())),
        );
        let point = found
            .starts
            .first()
            .map(|it| it.point.clone())
            .unwrap_or_default();
        let (reused, kept) = (point.stages.len(), found.kept());
        if reused > 0 {
            job.note(
                scope,
                format!(
                    "reusing all up to `{}`, key {}",
                    found.stages[reused - 1].title,
                    point.key()
                ),
            )
            .await;
        }
        for (index, stage) in found.stages.iter().enumerate().skip(reused) {
            if index < kept || (index <= kept.max(1) && found.inputs[index].refusal.is_some()) {
                job.note(scope, format!("`{}` {}", stage.title, found.reason(index)))
                    .await;
            }
        }
        Ok(Self {
            reader,
            marks,
            stages: found.stages,
            point,
            kept,
            begun: None,
        })
    }

    /// Call it before the stage at `index` runs.
    pub async fn before(&mut self, job: &Job<'_>, index: usize) -> Result<(), Failure> {
        let stage = &self.stages[index];
        if !stage.only_looks(false) {
            Marks::remove(&self.marks.current)?;
        }
        if !stage.only_looks(true) && index >= self.kept {
            self.marks.touch()?;
        }
        if index < self.kept {
            self.begun = Some((Timestamp::now(), self.reader.read(stage, &job.run.id).await));
            job.journal.begin();
        }
        Ok(())
    }

    /// Call it after that stage has passed. What cannot be kept is a warning.
    pub async fn after(
        &mut self,
        job: &Job<'_>,
        index: usize,
        scope: &Scope,
    ) -> Result<(), Failure> {
        let kept = match self.begun.take() {
            Some(begun) => self.keep(job, index, begun, scope).await,
            // A converge has proved that it changes nothing.
            None if !self.stages[index].only_looks(false) => stand(&self.marks, &self.point),
            None => Ok(()),
        };
        let Err(failure) = kept else { return Ok(()) };
        if failure.cause == Cause::Interrupted {
            return Err(failure);
        }
        job.warn(&format!(
            "from `{}` on, nothing is kept for the next run: {}",
            self.stages[index].title, failure.message
        ))
        .await;
        self.kept = 0;
        Ok(self.marks.touch()?)
    }

    async fn keep(
        &mut self,
        job: &Job<'_>,
        index: usize,
        (at, before): (Timestamp, Inputs),
        scope: &Scope,
    ) -> Result<(), Failure> {
        let stage = &self.stages[index];
        let steps = job
            .journal
            .end()
            .ok_or_else(|| unusable("a step in it did not pass"))?;
        let inputs = self.reader.read(stage, &job.run.id).await;
        if let Some(why) = inputs
            .touched(&before)
            .map(|name| format!("{name} changed while it ran"))
            .or(inputs.refusal.clone())
        {
            return Err(unusable(why));
        }
        self.point.stages.push(Done { inputs, at, steps });
        if !stage.is_checkpoint {
            return Ok(());
        }
        if !job.ledger.broken().is_empty() {
            return Err(unusable("a fault is in force"));
        }

        self.point.files.clone_from(&self.reader.files.seen);
        let asking: Vec<_> = job
            .members
            .living()
            .map(|member| services(job, member, scope))
            .collect();
        self.point.members = try_join_all(asking).await?.into_iter().collect();
        let untouched = || {
            self.marks
                .building
                .exists()
                .then_some(())
                .ok_or_else(|| unusable("`kitchen exec`, `login` or `step` was used meanwhile"))
        };
        untouched()?;
        if job.members.living().all(|it| {
            job.driver_of(it)
                .is_ok_and(|it| it.snapshot_kind() == Snapshots::Quick)
        }) {
            match snapshot::save(job, &format!("reuse:{}", self.point.key()), scope).await {
                Ok(snapshot) => {
                    untouched().and_then(|()| Ok(self.point.write(&snapshot.point_file())?))?;
                }
                Err(failure) if failure.cause == Cause::Interrupted => return Err(failure),
                Err(failure) => {
                    job.warn(&format!("no checkpoint is saved: {}", failure.message))
                        .await;
                }
            }
        }
        stand(&self.marks, &self.point)
    }
}

/// Notes that the machines stand at `point`, unless somebody has touched them.
fn stand(marks: &Marks, point: &Point) -> Result<(), Failure> {
    if marks.building.exists() {
        point.write(&marks.current)?;
    }
    // Somebody may have come in between.
    if !marks.building.exists() {
        marks.touch()?;
    }
    Ok(())
}

fn unusable(why: impl Into<String>) -> Failure {
    Failure::new(Cause::Infrastructure, why)
}

/// The name of `member` and what runs on it, for a checkpoint.
async fn services(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(String, Running), Failure> {
    // The converge may have ended before its service listens. One that never does is noted as absent.
    let soon = scope.within(Some(&TimeLimit::new(LISTEN_WITHIN, "that of `--reuse`")));
    let _ = service::ready(job, member, &soon).await;
    let name = member.instance.name.clone();
    Ok((name, running(job, member, scope).await?))
}

/// Makes sure that the machines are what `start` says, with all their services and no others.
async fn reach(
    job: &Job<'_>,
    Start { point, snapshot }: &Start,
    scope: &Scope,
) -> Result<(), Failure> {
    if let Some(saved) = snapshot {
        Marks::remove(&job.marks().current)?;
        let resumed = snapshot::restore(job, saved, Vec::new(), scope).await?;
        let has_moved = saved.members.iter().any(|it| {
            job.members
                .named(&it.peer.instance)
                .is_none_or(|now| now.peer().address != it.peer.address)
        });
        if has_moved && point.stages.iter().any(|it| it.inputs.reads_addresses) {
            return Err(unusable(
                "the members have other addresses, and a step may have stored the old ones",
            ));
        }
        snapshot::start_all(job, &resumed, scope).await?;
    }
    let checks: Vec<_> = point
        .members
        .iter()
        .map(|(name, then)| serves(job, name, then, snapshot.is_some(), scope))
        .collect();
    try_join_all(checks).await?;
    stand(&job.marks(), point)
}

async fn serves(
    job: &Job<'_>,
    name: &str,
    then: &Running,
    is_restored: bool,
    scope: &Scope,
) -> Result<(), Failure> {
    let member = match job.members.named(name) {
        Some(member) if member.lives() && status(job, member, scope).await? == Status::Running => {
            member
        }
        _ => return Err(unusable(format!("{name} does not run"))),
    };
    if !is_restored && then.ports.is_empty() {
        return Ok(());
    }
    let until = Instant::now() + LISTEN_WITHIN;
    loop {
        let is_last_look = !is_restored || Instant::now() >= until;
        let now = running(job, member, scope).await?;
        let failure = if let Some(port) = then.ports.difference(&now.ports).next() {
            unusable(format!("{name} no longer listens on port {port}")).hint(
                "A snapshot has no processes: `start` and `ready` of the suite bring them back.",
            )
        } else if let Some(more) = now.more_than(then).filter(|_| is_restored) {
            unusable(format!(
                "{name} {more} after the restore, but not after its converge"
            ))
            .hint("The converge must start all that `start` of the suite starts.")
        } else if let Some(lost) = now.lost_since(then).filter(|_| is_restored) {
            unusable(format!("{name} {lost} after the restore")).hint(
                "A restore is like a reboot: let `start` of the suite bring it back, or let the \
                 converge remove it.",
            )
        } else {
            return Ok(());
        };
        if is_last_look {
            return Err(failure);
        }
        sleep(Duration::from_millis(50)).await;
    }
}

/// Reports `node` and all in it as they passed in `done`. Returns its duration.
pub(crate) async fn replay(job: &Job<'_>, node: &StepNode, done: &Done, scope: &Scope) -> Duration {
    let found = done.steps.binary_search_by_key(&&scope.step, |it| &it.path);
    let Ok(passed) = found.map(|at| &done.steps[at]) else {
        return Duration::ZERO;
    };
    let (outcome, duration, title) = (Outcome::Reused(done.at), passed.duration, title(node));
    let place = job.place_of_node(node, scope);
    if let StepNode::Step(step) = node {
        if scope.step.is_empty() {
            job.send(EventKind::ActionFinished {
                place,
                action: step.action.form.word.into(),
                outcome,
                duration,
            })
            .await;
            return duration;
        }
        if (step.checks() && !step.form().runs_tests)
            || passed
                .cases
                .iter()
                .any(|it| it.status != CaseStatus::Skipped)
        {
            job.tested();
        }
    }
    job.report_step_start(&place, &title, 1).await;
    if let StepNode::Block(block) = node {
        for (inner, number) in block.children.iter().zip(1..) {
            Box::pin(replay(job, inner, done, &scope.at(number))).await;
        }
    }
    for case in &passed.cases {
        job.send(EventKind::TestFinished {
            place: place.clone(),
            case: case.clone(),
        })
        .await;
    }
    job.send(EventKind::StepFinished {
        place,
        title,
        attempts: 1,
        outcome,
        duration,
    })
    .await;
    duration
}
