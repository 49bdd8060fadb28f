//! Runs one attempt of a step, with the bookkeeping that the properties of its form ask for.

use std::sync::Arc;

use futures::FutureExt;

use super::infrastructure::{until_hypervisor_fails, until_interruption};
use super::job::Job;
use super::scope::Scope;
use super::stalled::blame_stall;
use crate::event::Failure;
use crate::matrix::{Block, Step, each};
use crate::plan::Command;
use crate::run::api::handles::StepContext;
use crate::run::api::traits::Execute;
use crate::run::fault::cover_new_addresses;
use crate::run::fault::holders::has_disturbance;
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::run::monitor::checkpoints;
use crate::run::observers::idle_systemd::explain_idle_systemd;
use crate::run::observers::log_marking::mark_before_restart;
use crate::run::observers::observe::{blame_timeout, can_lose_data};
use crate::run::observers::pipefail::explain_pipefail;
use crate::run::services::health::explain_failure;
use crate::timeline::Observed;

/// One step, within its limits. An action of an instance limits itself, so that its hooks and
/// its state have the last word.
///
/// Each action is boxed by itself: ten thousand steps at once must not each have the size of the
/// largest.
pub(crate) async fn perform(job: &Job<'_>, step: &Arc<Step>, scope: &Scope) -> Result<(), Failure> {
    job.services.check_exits()?;
    if job.run.command == Command::Test && !job.task.is_single_step {
        job.converges.test_step_began(&scope.step);
    }
    let is_change = can_lose_data(step);
    if is_change {
        job.recorder.record_change(&step.text);
    }
    let is_upgrade =
        step.form().changes_release || (step.form().provisions && !step.options.idempotent);
    // A line of a log that an earlier wait may have seen says nothing about this converge.
    if is_upgrade
        && let Ok(member) = job.living(step)
        && job.recorder.has_waited_for(&member.instance.name)
    {
        mark_before_restart(job, member, scope).boxed().await;
    }
    let span = is_upgrade.then(|| job.recorder.converge_began(&scope.step, &step.text));
    if step.form().removes_member || step.form().stops_all_members || step.form().installs_host {
        checkpoints::before_removal(job, step).boxed().await;
    }
    let began = job.clock.now();
    let behavior = step.behavior();
    let cx = StepContext { job, step, scope };
    let changing = checkpoints::intervene_by_step(job, step);
    let result = match behavior
        .command()
        .and_then(|it| LocalCommand::of_step(job, step, &it))
    {
        Some(command) => perform_on_workstation(behavior, command, cx).boxed().await,
        None => perform_action(behavior, cx).await,
    };
    if let Err(failure) = &result {
        scope.prepare_hold(failure);
    }
    if let Some(index) = span {
        job.record(&scope.step, Observed::SpanEnded { index });
    }
    // A step that is cut off ends at the same time as the workload beside it.
    if is_change && !scope.cancel.is_cancelled() {
        job.recorder.record_change(&step.text);
    }
    if let Some(changing) = changing {
        changing.finish().await;
    }
    if let Err(failure) = result {
        let instance = cx.member().map(|it| &*it.instance);
        let failure = explain_pipefail(job, &step.action, instance, Some(step), failure);
        let failure = blame_stall(job, scope, Some(step.form()), began, failure);
        let failure = blame_timeout(failure, &step.action, job.of_step(step).ok());
        let failure = explain_idle_systemd(job, cx.member(), failure)
            .boxed()
            .await;
        return Err(explain_failure(job, failure).boxed().await);
    }
    checkpoints::step_passed(job, step);
    job.converges.step_passed(step);
    if step.form().can_add_addresses {
        let covered = cover_new_addresses(job, job.of_step(step)?, scope);
        covered.boxed().await.map_err(|it| it.of_driver(step))?;
    }
    Ok(())
}

async fn perform_on_workstation(
    behavior: &dyn Execute,
    command: LocalCommand<'_>,
    cx: StepContext<'_>,
) -> Result<(), Failure> {
    let access = Access::open(cx.job, command, cx.scope).await?;
    let result = perform_action(behavior, cx.within(&access.scope)).await;
    access.close(cx.job, result).await
}

async fn perform_action(behavior: &dyn Execute, cx: StepContext<'_>) -> Result<(), Failure> {
    let (StepContext { job, step, scope }, form) = (cx, cx.step.form());
    if step.suite.is_some() && !form.changes_members() {
        job.living(step)?;
    }
    let mut work = behavior.run(cx);
    if form.outlasts_machines || (form.is_read_only && !form.watches && has_disturbance(job)) {
        work = until_interruption(job, cx.member(), work).boxed();
    }
    if form.limits_itself {
        return work.await;
    }
    if let Some(member) = cx.member().filter(|_| !form.watches) {
        work = until_hypervisor_fails(job, member, work).boxed();
    }
    scope.limit(&step.text, work).await
}

/// Lets the steps that watch get ready before a block whose children run at the same time.
pub(super) async fn prepare_watchers(job: &Job<'_>, block: &Block, scope: &Scope) {
    if !block.form.is_parallel {
        return;
    }
    let mut watchers = Vec::new();
    for node in &block.children {
        each(node, &mut |step| {
            watchers.extend(step.form().watches.then(|| step.clone()));
        });
    }
    for step in &watchers {
        if step.suite.is_none() || job.living(step).is_ok() {
            step.behavior()
                .prepare(StepContext { job, step, scope })
                .await;
        }
    }
}
