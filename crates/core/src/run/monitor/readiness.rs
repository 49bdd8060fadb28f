//! Asks again the `ready` of the members for which it has held.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::wording;
use futures::FutureExt;
use tokio::time::{Instant, sleep};

use crate::matrix::{Step, TimeLimit};
use crate::run::api::handles::StepContext;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::timeline::Observed;
use crate::timeline::members::Change;
use crate::timeline::traffic::FaultClass;

/// The time limit of a probe that must not hold up the test.
const QUICK_LIMIT: Duration = Duration::from_secs(2);
/// At the end, a member gets this long to recover. After a fault, it gets the `timeout` of its `ready`.
const RECOVERY_LIMIT: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(250);

pub(super) fn record_ready(job: &Job<'_>, member: &Member) {
    let member = member.instance.name.clone();
    let tracks = &mut *job.monitor.tracks();
    let track = tracks.members.entry(member.clone()).or_default();
    track.is_unawaited = false;
    if track.ready.replace(true) != Some(true) {
        job.record(
            &tracks.step,
            Observed::Member(track.describe(&member, Change::Ready)),
        );
    }
    job.record(&tracks.step, Observed::ReadyHeld { member });
}

fn record_not_ready(job: &Job<'_>, member: &Member, is_final: bool) {
    let name = &member.instance.name;
    let tracks = &mut *job.monitor.tracks();
    let track = tracks.members.entry(name.clone()).or_default();
    if track.ready.replace(false) == Some(true) || is_final {
        let is_overdue = is_final && track.is_unawaited;
        let state = track.describe(
            name,
            Change::NotReady {
                is_final,
                is_overdue,
            },
        );
        job.record(&tracks.step, Observed::Member(state));
    }
}

/// The running members whose `ready` has held, and can stop holding: a line stays in its log.
fn list_candidates<'a>(job: &'a Job<'_>) -> Vec<(&'a Member, &'a Arc<Step>)> {
    // After the exit of a service, each wait fails with that exit.
    if job.services.check_exits().is_err() {
        return Vec::new();
    }
    let tracks = job.monitor.tracks();
    let candidates = job.members.living().filter_map(|member| {
        let (name, ready) = (
            &member.instance.name,
            member.instance.service.ready.as_ref()?,
        );
        let track = tracks.members.get(name)?;
        let can_answer = track.is_running() && !job.ledger.is_down(name);
        let is_due = track.is_unawaited && !job.ledger.is_down(name);
        ((is_due || (track.ready.is_some() && can_answer))
            && ready.behavior().awaited_log().is_none())
        .then_some((member, ready))
    });
    candidates.collect()
}

/// The candidates to probe after a step. An experiment ends with a wait for all members, and each further
/// probe would start a process in every container.
fn list_unconfirmed<'a>(job: &'a Job<'_>) -> Vec<(&'a Member, &'a Arc<Step>)> {
    let mut candidates = list_candidates(job);
    let last_start = job.monitor.tracks().step_starts.last().copied();
    if let Some((step_began, _)) = last_start.filter(|_| job.run.control.is_exploration()) {
        job.recorder.read(|evidence| {
            candidates.retain(|(member, _)| {
                evidence.members.member(&member.instance.name).ready_at <= step_began
            });
        });
    }
    candidates
}

/// One probe. It is no evidence for the verdict.
async fn holds(job: &Job<'_>, step: &Arc<Step>, limit: Duration) -> bool {
    let mut scope =
        Scope::new(&job.run.stop.soon).within(Some(&TimeLimit::new(limit, "that of one probe")));
    scope.is_single_probe = true;
    step.behavior()
        .run(StepContext {
            job,
            step,
            scope: &scope,
        })
        .await
        .is_ok()
}

async fn probe(job: &Job<'_>, (member, ready): (&Member, &Arc<Step>)) {
    let began = job.clock.now();
    if !holds(job, ready, QUICK_LIMIT).await {
        return record_not_ready(job, member, false);
    }
    // A service that a step has just told to stop may still answer.
    let is_settled = !job.recorder.read(|evidence| {
        evidence
            .members
            .member(&member.instance.name)
            .is_changed_since(began)
    });
    if is_settled {
        record_ready(job, member);
    }
}

/// Probes each member once, without waiting for it to recover.
pub(super) async fn probe_all(job: &Job<'_>) {
    let _ = job
        .for_each(list_unconfirmed(job), |it| probe(job, it).map(Ok))
        .boxed()
        .await;
}

/// Probes a member once after steps have changed it, so that they do not excuse a later crash. Never returns.
pub(super) async fn keep_confirming(job: &Job<'_>) {
    if job
        .members
        .iter()
        .all(|it| it.instance.service.ready.is_none())
    {
        return std::future::pending().await;
    }
    loop {
        sleep(PAUSE).await;
        let mut due = list_candidates(job);
        due.retain(|(member, _)| {
            let name = &member.instance.name;
            let was_ready = job.monitor.tracks().member(name).ready == Some(true);
            was_ready
                && job.recorder.read(|evidence| {
                    let track = evidence.members.member(name);
                    track.is_changed_since(track.ready_at)
                        && !track.is_changed_since(job.clock.now())
                })
        });
        // Under a fault, the packets of a probe could be taken for those of a check.
        if job.ledger.broken().is_empty() {
            let _ = job.for_each(due, |it| probe(job, it).map(Ok)).boxed().await;
        }
    }
}

/// After the last step: finds the members that should be ready, and do not recover.
pub(super) async fn probe_at_end(job: &Job<'_>) {
    let _ = job
        .for_each(list_unconfirmed(job), |it| await_recovery(job, it).map(Ok))
        .boxed()
        .await;
}

async fn await_recovery(job: &Job<'_>, (member, ready): (&Member, &Arc<Step>)) {
    let timeout = ready
        .options
        .limit
        .as_ref()
        .map_or(RECOVERY_LIMIT, |it| it.length);
    let name = &member.instance.name;
    let is_unawaited = job.monitor.tracks().member(name).is_unawaited;
    let is_excused = job
        .recorder
        .read(|evidence| evidence.members.excuses_unready(name));
    // No result could change the verdict, so the run does not wait.
    if is_excused && !job.ledger.broken().is_empty() {
        return;
    }
    if is_excused && !is_unawaited {
        return probe(job, (member, ready)).await;
    }
    let has_faults = job.recorder.read(|evidence| {
        evidence
            .faults
            .iter()
            .any(|span| span.class != FaultClass::Converge)
    });
    let patience = if has_faults {
        timeout
    } else {
        timeout.min(RECOVERY_LIMIT)
    };
    let mut is_announced = false;
    let started = Instant::now();
    while !job.run.stop.soon.is_cancelled() {
        // The last probe begins after the limit, so that a stall of the kitchen cannot use up the time.
        let is_last = started.elapsed() >= patience;
        if holds(job, ready, if is_last { timeout } else { patience }).await {
            return record_ready(job, member);
        }
        if is_last {
            return record_not_ready(job, member, true);
        }
        if !std::mem::replace(&mut is_announced, true) {
            let text = format!(
                "{} is no longer `ready`; waiting up to {}",
                member.instance.suite,
                wording::time(patience)
            );
            job.note(&Scope::new(&job.run.stop.soon), text).await;
        }
        sleep(PAUSE).await;
    }
}
