//! Work on members whose driver applies a module, and so changes several of them at once.

use std::sync::Arc;

use banquet_sdk::{Changes, Context, Modules, State};

use crate::event::Failure;
use crate::matrix::{Instance, Kind};
use crate::run::engine::context::{context, quiet_context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::gathering::Gathering;
use crate::run::members::member::Member;
use crate::run::monitor::checkpoints;
use crate::run::mutex::locked;

/// Makes those of `instances` that have modules wait for each other. Returns their number.
pub(crate) fn issue_tickets(job: &Job<'_>, instances: &[Arc<Instance>]) -> usize {
    let gathering = Gathering::default();
    for instance in instances.iter().filter(|it| job.modules(it).is_some()) {
        if let Ok(member) = job.members.member(instance) {
            *locked(&member.ticket) = Some(gathering.issue_ticket());
        }
    }
    gathering.expected()
}

/// The driver of `instance`, if its provisioner leaves the converge to it.
pub(crate) fn converging_driver<'a>(job: &Job<'a>, instance: &Instance) -> Option<&'a dyn Modules> {
    let name = &instance.provisioner.name;
    let is_left_to_driver =
        *name == instance.driver.name && job.registry().is_builtin(Kind::Provisioner, name);
    job.modules(instance).filter(|_| is_left_to_driver)
}

/// Applies the module with the settings in the provisioner's context. `idempotent` only plans.
pub(crate) async fn converge(
    job: &Job<'_>,
    modules: &dyn Modules,
    work: &Work,
    provisioner: &Context,
    state: &mut State,
    scope: &Scope,
) -> Result<banquet_sdk::Result<Changes>, Failure> {
    scope.leave_batch();
    let cx = context(job, work, Kind::Driver, state, scope).await?;
    if work.idempotent {
        return Ok(modules.plan(&cx, state, &provisioner.section).await);
    }
    let applying = checkpoints::intervene(job, members_with_modules(job));
    let applied = modules.apply(&cx, state, &provisioner.section).await;
    if !matches!(applied, Ok(Changes::Unchanged)) {
        refresh_members(job)?;
        // A machine may have been replaced by one with the same address.
        for member in members_with_modules(job) {
            forget_connection(member);
        }
    }
    drop(applying);
    Ok(applied)
}

fn members_with_modules<'a>(job: &'a Job<'_>) -> impl Iterator<Item = &'a Member> {
    job.members
        .living()
        .filter(|it| job.modules(&it.instance).is_some())
}

/// Also restarts the attempts to connect, such as those of the watcher of `ready`.
fn forget_connection(member: &Member) {
    member.replaced.notify_waiters();
    member.connection.forget_unless_opening();
}

/// Gives each living member the login and the outputs of the last apply.
pub(crate) fn refresh_members(job: &Job<'_>) -> Result<(), Failure> {
    for member in job.members.living() {
        let Some(modules) = job.modules(&member.instance) else {
            continue;
        };
        let (cx, mut state) = (quiet_context(job, member), member.state_for_fault());
        let target = job.target(member);
        let refreshed = modules.refresh(&cx, &mut state);
        refreshed
            .and_then(|()| state.checkpoint())
            .map_err(|error| Failure::driver(error, &cx))?;
        if job.target(member) != target {
            forget_connection(member);
        }
    }
    Ok(())
}
