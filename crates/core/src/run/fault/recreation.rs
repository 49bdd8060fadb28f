//! Sets up the machine that replaces a member. The member's state has the work that remains, so the
//! next command finishes it after a crash.

use std::sync::Arc;

use tokio::time::Instant;

use super::links::cover_new_addresses;
use super::report::report_healed;
use super::requested::RequestedFaults;
use super::sites;
use crate::event::{Cause, Failure};
use crate::matrix::{Action, Form};
use crate::run::actions::action::action_of_fault;
use crate::run::actions::hooks;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::member::Member;
use crate::run::members::service;
use crate::run::services::health::{is_service, wait_while_starting};
use crate::state::{Site, made_with};

/// Key of the state: the driver has yet to replace the machine.
const NEEDS_MACHINE: &str = "recreate_machine";
/// A value of that key, in place of `true`.
const WITHOUT_ANONYMOUS_VOLUMES: &str = "without_anonymous_volumes";
/// Key of the state: the new machine is not set up yet. The value is the last action of the old one.
const NEEDS_SETUP: &str = "recreate_setup";

pub(in crate::run) fn needs_machine(member: &Member) -> bool {
    member.state().get(NEEDS_MACHINE).is_some()
}

pub(in crate::run) fn drops_anonymous_volumes(member: &Member) -> bool {
    member.state().str(NEEDS_MACHINE) == Some(WITHOUT_ANONYMOUS_VOLUMES)
}

pub(super) fn needs_setup(member: &Member) -> bool {
    member.state().get(NEEDS_SETUP).is_some() && !needs_machine(member)
}

/// Call it when the old machine is off.
pub(in crate::run) fn begin(
    job: &Job<'_>,
    member: &Member,
    converges: bool,
    drops_anonymous_volumes: bool,
) -> Result<(), Failure> {
    if let Some(requested) = RequestedFaults::current() {
        requested.add_recreated(&member.instance.name);
    }
    let mut state = member.state();
    let created = Action::create().form.word;
    if drops_anonymous_volumes {
        state.set(NEEDS_MACHINE, WITHOUT_ANONYMOUS_VOLUMES);
    } else {
        state.set(NEEDS_MACHINE, true);
    }
    if !converges {
        job.converges.forget(&member.instance.suite);
        state.set(NEEDS_SETUP, created);
    } else if state.get(NEEDS_SETUP).is_none() {
        state.set(NEEDS_SETUP, member.last_action());
    }
    if !is_service(job, member) {
        state.set("last_action", created);
    }
    Ok(state.checkpoint()?)
}

pub(in crate::run) fn mark_replaced(job: &Job<'_>, member: &Member) -> Result<(), Failure> {
    let mut state = member.state_for_fault();
    state.remove(NEEDS_MACHINE);
    if state.get(made_with::KEY).is_some() {
        let root = &job.run.kitchen.project.root;
        state.set(made_with::KEY, made_with::digests(&member.instance, root));
    }
    Ok(state.checkpoint()?)
}

fn remove_key(member: &Member, key: &str) -> Result<(), Failure> {
    let mut state = member.state_for_fault();
    state.remove(key);
    Ok(state.checkpoint()?)
}

/// Call it when the new machine runs and knows its peers. It does not wait for `ready`.
pub(super) async fn set_up(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    end_old_faults(job, member, scope).await?;
    // The cleanup after an interruption does not wait for a converge.
    if job.run.stop.soon.is_cancelled() {
        return Ok(());
    }
    let result = provision(job, member, scope).await;
    // A converge that has failed must not fail every later command.
    if !result
        .as_ref()
        .is_err_and(|it| it.cause == Cause::Interrupted)
    {
        remove_key(member, NEEDS_SETUP)?;
    }
    result
}

/// Faults inside the old machine are gone, except for what they have left in a volume.
async fn end_old_faults(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    for broken in sites::at(job, member, &[Site::System, Site::Member]) {
        if let Err(failure) = sites::undo(job, &broken, false, scope).await {
            let (fault, reason) = (&broken.step, failure.message);
            let message = format!(
                "`{fault}` ends with the old machine, but may remain in a volume: {reason}"
            );
            job.warn(&message).await;
            job.ledger.strike_off(&[broken.id])?;
            report_healed(job, &broken, Instant::now(), scope).await;
        }
    }
    Ok(())
}

async fn provision(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let creation = Work::of(Action::create(), &member.instance, job.task);
    hooks::run(job, member, &creation, "post", scope).await?;
    let last_action = member.state().str(NEEDS_SETUP).and_then(Form::named);
    let converges = list_converges(job, member, last_action);
    if converges.is_empty() {
        return service::start(job, member, scope).await;
    }
    wait_while_starting(job, member).await?;
    for work in converges {
        action_of_fault(job, member, &Arc::new(work), scope).await?;
    }
    cover_new_addresses(job, member, scope).await?;
    service::start_unless_running(job, member, scope).await
}

/// The converges that have led `member` to its `last_action`.
pub(in crate::run) fn list_converges(
    job: &Job<'_>,
    member: &Member,
    last_action: Option<&Form>,
) -> Vec<Work> {
    let (Some(cluster), Some(last_action)) = (&job.task.cluster, last_action) else {
        return Vec::new();
    };
    let instance = &member.instance;
    let earlier = (!last_action.adds_member).then(|| job.ledger.steps());
    let steps = job
        .converges
        .list(cluster, &instance.suite, earlier.as_deref());
    let mut converges = Vec::from_iter(steps.iter().map(|step| Work {
        idempotent: false,
        files_except: None,
        ..Work::step(step, instance, job.task)
    }));
    if converges.is_empty() && last_action.provisions {
        converges.push(Work::of(Action::converge(), instance, job.task));
    }
    // The driver of a service has already applied its own updates.
    converges.retain(|it| {
        !is_service(job, member) || it.instance.provisioner.name != instance.driver.name
    });
    converges
}
