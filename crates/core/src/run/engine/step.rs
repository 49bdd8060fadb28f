//! What each step does, by its action.

use futures::FutureExt;

use super::infrastructure::{until_hypervisor_fails, until_interruption};
use super::job::Job;
use super::scope::Scope;
use super::work::Work;
use crate::event::{Cause, Failure};
use crate::matrix::{Action, Step};
use crate::run::actions::action::action;
use crate::run::actions::command::{exec, run_step};
use crate::run::actions::gossip::{gossip, late_gossip};
use crate::run::actions::snapshot;
use crate::run::actions::step_runner::StepRunner;
use crate::run::fault::{
    chaos, cover_new_addresses, fault_step, heal_step, lost, none_outlives, relink_all,
};
use crate::run::members::member::Member;
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::run::members::ports::plugins::local_tool;
use crate::run::mutex::locked;
use crate::run::observers::heartbeat::heartbeat;
use crate::run::observers::log_marking::mark_before_restart;
use crate::run::observers::observe::{blame_timeout, can_lose_data};
use crate::run::observers::wait::wait;
use crate::run::observers::workload::workload;
use crate::run::requests::serve::with_requests;
use crate::run::services::health::{explain_failure, is_service};

/// One step, within its limits. An action of an instance limits itself, so that its hooks and
/// its state have the last word.
///
/// Each action is boxed by itself: ten thousand steps at once must not each have the size of the
/// largest.
pub(crate) async fn perform(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    job.services.check_exits()?;
    let is_change = can_lose_data(step);
    if is_change {
        job.recorder.record_change(&step.text);
    }
    let is_upgrade = step.action == Action::Converge && !step.options.idempotent;
    // A line of a log that an earlier wait may have seen says nothing about this converge.
    if is_upgrade
        && let Ok(member) = job.living(step)
        && job.recorder.has_waited_for(&member.instance.name)
    {
        mark_before_restart(job, member, scope).boxed().await;
    }
    let span = is_upgrade.then(|| job.recorder.converge_began(&scope.step, &step.text));
    let result = match LocalCommand::of_step(job, step) {
        Some(command) => {
            perform_on_workstation(job, step, command, scope)
                .boxed()
                .await
        }
        None => perform_action(job, step, scope).await,
    };
    if let Some(span) = span {
        job.recorder.converge_ended(span);
    }
    // A step that is cut off ends at the same time as the workload beside it.
    if is_change && !scope.cancel.is_cancelled() {
        job.recorder.record_change(&step.text);
    }
    if let Err(failure) = result {
        let failure = blame_timeout(failure, &step.action, job.of_step(step).ok());
        return Err(explain_failure(job, step.suite.as_deref(), failure)
            .boxed()
            .await);
    }
    if matches!(step.action, Action::Converge | Action::Exec { .. }) {
        let covered = cover_new_addresses(job, job.of_step(step)?, scope);
        covered.boxed().await.map_err(|it| it.of_driver(step))?;
    }
    Ok(())
}

async fn perform_on_workstation(
    job: &Job<'_>,
    step: &Step,
    command: LocalCommand<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    let access = Access::open(job, command, scope).await?;
    let result = perform_action(job, step, &access.scope).await;
    access.close(job, result).await
}

async fn perform_action(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let limited = |work| scope.limit(&step.text, work);
    let watched = |work| until_interruption(job, job.of_step(step).ok(), work).boxed();
    let of_driver = |failure: Failure| failure.of_driver(step);
    match &step.action {
        Action::Run {
            command,
            cwd,
            environment,
        } => {
            let run = |scope: Scope| async move {
                let work = run_step(job, step, command, cwd.as_deref(), environment, &scope);
                scope.limit(&step.text, work.boxed()).await
            };
            with_requests(job, scope, run).boxed().await
        }
        Action::Exec {
            command,
            environment,
            expect,
        } => {
            let member = job.living(step)?;
            let work = exec(job, member, step, (command, environment), expect, scope);
            limited(until_hypervisor_fails(job, member, work.boxed()).boxed()).await
        }
        Action::Wait {
            condition,
            interval,
        } => watched(wait(job, step, condition, *interval, scope).boxed()).await,
        Action::Create => create(job, step, scope).boxed().await,
        Action::Destroy => destroy(job, step, scope).boxed().await,
        Action::Fault { fault, lasts } => {
            let set = fault_step(job, step, fault, *lasts, scope);
            set.boxed().await.map_err(of_driver)
        }
        Action::Snapshot(name) => snapshot::save(job, name, scope).boxed().await.map(drop),
        Action::Restore(name) => snapshot::restore_step(job, name, scope).boxed().await,
        Action::Heal => heal_step(job, step, scope).boxed().await.map_err(of_driver),
        Action::Chaos(plan) => chaos(job, step, plan, scope).boxed().await,
        Action::Heartbeat(beat) => watched(heartbeat(job, step, beat, scope).boxed()).await,
        Action::Workload(client) => limited(workload(job, step, client, scope).boxed()).await,
        Action::Converge | Action::Setup | Action::Verify => {
            act(job, job.living(step)?, step, scope).boxed().await
        }
        defined => {
            if step.suite.is_some() {
                job.living(step)?;
            }
            let runner = StepRunner { job, step, scope };
            let undefined =
                || Failure::new(Cause::Internal, format!("{}: no code runs it", step.text));
            scope
                .limit(&step.text, defined.run(&runner).ok_or_else(undefined)?)
                .await
        }
    }
}

async fn act(job: &Job<'_>, member: &Member, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let work = Work::step(step, &member.instance, job.task);
    action_with_requests(job, member, &work, scope).await
}

/// Does `work`. The tests of a verifier on the workstation can request steps meanwhile.
pub(super) async fn action_with_requests(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    scope: &Scope,
) -> Result<(), Failure> {
    if work.action != Action::Verify || local_tool(job, work).is_none() {
        return action(job, member, work, scope).await;
    }
    let name = &member.instance.name;
    let verify = |scope: Scope| async move {
        locked(&job.local_verifies).push(name.clone());
        let result = action(job, member, work, &scope).await;
        let mut names = locked(&job.local_verifies);
        if let Some(index) = names.iter().position(|it| it == name) {
            names.swap_remove(index);
        }
        result
    };
    with_requests(job, scope, verify).boxed().await
}

async fn create(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let member = job.of_step(step)?;
    let made = async {
        let _changing = wait_for(job.membership.read(), step, scope).await?;
        gossip(job, std::slice::from_ref(&member.instance), scope).await?;
        act(job, member, step, scope).await
    };
    made.await.map_err(|it| it.of_driver(step))?;
    let _settled = wait_for(job.membership.write(), step, scope).await?;
    job.services
        .addresses
        .hold(&member.instance.suite, is_service(job, member));
    relink_all(job, scope).await?;
    late_gossip(job, scope).await
}

async fn destroy(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let member = job.of_step(step)?;
    job.ledger.begins(&step.text);
    if is_service(job, member) {
        job.services.addresses.release(&member.instance.suite);
    }
    let changing = wait_for(job.membership.read(), step, scope).await?;
    let removed = act(job, member, step, scope).await;
    drop(changing);
    removed.map_err(|it| it.of_driver(step))?;
    let _settled = wait_for(job.membership.write(), step, scope).await?;
    lost(job, member, scope).await?;
    late_gossip(job, scope).await?;
    none_outlives(job, std::slice::from_ref(&member.instance))
}

async fn wait_for<T>(
    lock: impl Future<Output = T>,
    step: &Step,
    scope: &Scope,
) -> Result<T, Failure> {
    scope.limit(&step.text, lock.map(Ok)).await
}
