//! The fault `disk`, which the hypervisor of a member sets.

use banquet_sdk::DiskFault;
use tokio::time::Instant;

use super::report::report_set;
use crate::event::{Cause, Failure};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::{Member, names};
use crate::state::{Broken, Damage};

/// Sets the fault, and returns its number.
pub(super) async fn set(
    job: &Job<'_>,
    text: &str,
    member: &Member,
    fault: DiskFault,
    scope: &Scope,
) -> Result<u64, Failure> {
    let (started, name) = (Instant::now(), &member.instance.name);
    if let Some(silenced) = job.ledger.silenced(name) {
        let message = format!("{text}: {name} does not run since `{}`", silenced.step);
        return Err(Failure::new(Cause::Verify, message));
    }
    let damage = Damage::Disk { fault };
    let broken = job.ledger.note(text, damage, names(&[vec![member]]))?;
    let applied = apply(job, member, scope).await;
    applied.map_err(|failure| failure.prefixed(text))?;
    report_set(job, &broken, started, scope).await;
    Ok(broken.id)
}

/// Ends `broken`, and leaves the other faults of the same disk in force.
pub(super) async fn undo(
    job: &Job<'_>,
    broken: &Broken,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let _undoing = job.ledger.undoing(&[broken.id]);
    apply(job, member, scope).await
}

/// Gives the disk the combination of its faults in force.
async fn apply(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    // The last of several concurrent changes must see them all.
    let _turn = member.links.lock().await;
    let in_force = job.ledger.in_force();
    let faults = in_force.iter().filter_map(|broken| match broken.what {
        Damage::Disk { fault } if broken.concerns(&member.instance.name) => Some(fault),
        _ => None,
    });
    let combined = faults.fold(DiskFault::default(), DiskFault::combine);
    let driver = job.driver_of(member)?;
    let hypervisor = driver.as_hypervisor().ok_or_else(|| {
        let driver = &member.instance.driver.name;
        Failure::new(Cause::Config, format!("driver {driver} has no disk faults"))
    })?;
    let (state, cx) = driver_context(job, member, scope).await?;
    let applied = hypervisor.set_disk_fault(&cx, &state, combined).await;
    applied.map_err(|error| Failure::driver(error, &cx))
}
