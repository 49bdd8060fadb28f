//! Ends the faults that act on a part of a running machine, or on the workstation.

use std::sync::Arc;

use tokio::time::Instant;

use super::report::report_healed;
use crate::event::{Cause, Failure};
use crate::matrix::Instance;
use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::{LedgerEntry, describe_in_force};
use crate::run::members::member::Member;
use crate::state::Site;

/// With `may_restart`, a service that the fault has ended is started again.
pub(super) async fn undo(
    job: &Job<'_>,
    broken: &LedgerEntry,
    may_restart: bool,
    scope: &Scope,
) -> Result<(), Failure> {
    let started = Instant::now();
    if let Some(member) = broken.instances().find_map(|name| job.members.named(name)) {
        let mut target =
            FaultTarget::new(Machine::new(job, member, scope), &broken.step, broken.tag());
        target.may_restart = may_restart;
        let uses_commands = broken.fault.uses_commands();
        // A driver gets the combination of the faults in force, which must not include this one.
        let _undoing = (!uses_commands).then(|| job.ledger.undoing(&[broken.id]));
        broken.fault.undo(&target).await.map_err(|mut failure| {
            // A process may have crashed. Any other fault that stays leaves the machine unusable.
            if uses_commands && broken.impact().site() != Some(Site::Processes) {
                failure.cause = failure.cause.max(Cause::Infrastructure);
            }
            failure
        })?;
    }
    job.ledger.strike_off(&[broken.id])?;
    report_healed(job, broken, started, scope).await;
    Ok(())
}

/// Tells the faults in force on `member` that it has booted.
pub(super) async fn notify_of_boot(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    for broken in job.ledger.in_force() {
        if broken.concerns(&member.instance.name) {
            let target =
                FaultTarget::new(Machine::new(job, member, scope), &broken.step, broken.tag());
            broken.fault.after_boot(&target).await?;
        }
    }
    Ok(())
}

/// The faults of `member` at these sites, the latest first.
pub(super) fn at(job: &Job<'_>, member: &Member, sites: &[Site]) -> Vec<LedgerEntry> {
    job.ledger
        .broken()
        .into_iter()
        .rev()
        .filter(|it| {
            it.concerns(&member.instance.name)
                && it.impact().site().is_some_and(|site| sites.contains(&site))
        })
        .collect()
}

/// Before a member is removed: its faults may outlive it, on the workstation or on a host of `proxy`.
pub(in crate::run) async fn abandon(job: &Job<'_>, member: &Member, scope: &Scope) {
    let all = [
        Site::Workstation,
        Site::Member,
        Site::Processes,
        Site::Load,
        Site::System,
    ];
    let answers = member.lives() && job.ledger.silenced(&member.instance.name).is_none();
    for broken in at(job, member, if answers { &all } else { &all[..1] }) {
        if let Err(failure) = Box::pin(undo(job, &broken, false, scope)).await
            && broken.fault.uses_commands()
        {
            let undo = broken.fault.undo_command();
            let undo = undo
                .map(|command| format!(" Its undo is `{command}`."))
                .unwrap_or_default();
            let consequence = if broken.outlives_members() {
                "stays on the record"
            } else {
                "is forgotten with the member"
            };
            job.warn(&format!(
                "`{}` could not be undone, and {consequence}.{undo} {}",
                broken.step, failure.message
            ))
            .await;
        }
    }
}

/// After [`abandon`]: fails if the workstation still has a fault of one of `members`.
pub(in crate::run) fn none_outlives(
    job: &Job<'_>,
    members: &[Arc<Instance>],
) -> Result<(), Failure> {
    let mut broken = job.ledger.broken();
    broken.retain(|it| it.outlives_members() && members.iter().any(|one| it.concerns(&one.name)));
    let (Some(left), Some(cluster)) = (describe_in_force(&broken), &job.task.cluster) else {
        return Ok(());
    };
    Err(Failure::new(Cause::Infrastructure, "a fault on the workstation could not be undone")
        .hint(left)
        .hint(format!(
            "`kitchen heal {0}` tries again. If you undo it by hand, remove it from .kitchen/clusters/{0}.yml.",
            cluster.name
        )))
}
