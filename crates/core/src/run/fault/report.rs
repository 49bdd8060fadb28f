//! The events of faults.

use tokio::time::Instant;

use crate::event::{EventKind, Place};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::monitor::checkpoints;

pub(super) async fn report_set(
    job: &Job<'_>,
    broken: &LedgerEntry,
    started: Instant,
    scope: &Scope,
) {
    let took = started.elapsed();
    let members = broken
        .instances()
        .filter_map(|name| job.members.named(name));
    let suites = members
        .map(|member| member.instance.suite.clone())
        .collect();
    job.logs.book().add_strike(suites, job.clock.now(), took);
    checkpoints::delimit_fault(job).await;
    checkpoints::fault_set(job, broken, &scope.step);
    job.send(EventKind::FaultSet {
        place: place_of(job, broken, scope),
        fault: broken.id,
        what: broken.step.clone(),
        members: broken.instances().cloned().collect(),
        took,
    })
    .await;
}

pub(super) async fn report_healed(
    job: &Job<'_>,
    broken: &LedgerEntry,
    started: Instant,
    scope: &Scope,
) {
    checkpoints::fault_undone(job, broken);
    job.send(EventKind::FaultHealed {
        place: place_of(job, broken, scope),
        fault: broken.id,
        what: broken.step.clone(),
        members: broken.instances().cloned().collect(),
        took: started.elapsed(),
    })
    .await;
}

fn place_of(job: &Job<'_>, broken: &LedgerEntry, scope: &Scope) -> Place {
    let mut instances = broken.instances().cloned();
    let instance = instances.next().filter(|_| instances.next().is_none());
    Place {
        instance,
        ..job.place_of_subject(scope)
    }
}
