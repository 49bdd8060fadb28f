//! Stores a fault, sets it, and reports it.

use std::sync::OnceLock;

use banquet_system::tasks::join_all;
use tokio::time::Instant;

use super::links::break_links;
use super::power::{ended_with_power, struck};
use super::report::report_set;
use super::{restarts, sites};
use crate::event::Failure;
use crate::plan::Persistence;
use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::api::traits::Fault;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::member::{Member, names};
use crate::run::members::service;
use crate::run::monitor::checkpoints;
use crate::run::monitor::checkpoints::Intervention;
use crate::run::releases::updates::sort_into_waves;
use crate::run::services::faults::affected_groups;
use crate::state::{Impact, Site, StoredFault};
use crate::timeline::members::Means;

/// Returns the numbers of the entries that stay in the ledger.
pub(in crate::run) async fn set_fault<'a>(
    job: &'a Job<'_>,
    text: &str,
    fault: &dyn Fault,
    groups: &[Vec<&'a Member>],
    late_failure: &OnceLock<Failure>,
    scope: &Scope,
) -> Result<Vec<u64>, Failure> {
    let Some(groups) = &Box::pin(affected_groups(job, text, fault, groups, scope)).await? else {
        return Ok(Vec::new());
    };
    let text = &fault.label(text);
    if fault.persistence() == Persistence::Repair {
        checkpoints::delimit_fault(job).await;
    } else {
        Box::pin(checkpoints::before_fault(job, fault, groups)).await;
    }
    if fault.impact().is_links() {
        return Ok(vec![break_links(job, text, fault, groups, scope).await?]);
    }
    let _changing = Intervention::begin(job, groups.concat(), Means::Fault(fault.harm()));
    let mut work = Vec::new();
    for member in groups.iter().flatten() {
        let machine = Machine::new(job, member, scope);
        let bound = fault.bind(&machine)?;
        work.push((*member, async move {
            let tag = format!("kitchen-fault-{:08x}", rand::random::<u32>());
            let mut target = FaultTarget::new(machine, text, &tag);
            target.late_failure = Some(late_failure);
            set_on_member(bound.as_deref().unwrap_or(fault), &target).await
        }));
    }
    let ordered = |(member, _): &(&'a Member, _)| fault.follows_dependencies().then_some(*member);
    let mut entries = Vec::new();
    for wave in sort_into_waves(job, work, ordered) {
        let settings: Vec<_> = wave.into_iter().map(|(_, setting)| setting).collect();
        for result in join_all(settings).await {
            entries.extend(result?);
        }
    }
    Ok(entries)
}

async fn set_on_member(
    fault: &dyn Fault,
    target: &FaultTarget<'_>,
) -> Result<Option<u64>, Failure> {
    let Machine {
        job, member, scope, ..
    } = target.machine;
    let started = Instant::now();
    fault
        .prepare(target)
        .await
        .map_err(|it| it.prefixed(target.text))?;
    if fault.persistence() == Persistence::Repair {
        let repairing = Box::pin(repair(fault, target, started));
        if fault.awaits_ready() {
            repairing.await?;
            service::ready(job, member, scope).await?;
        } else {
            Box::pin(restarts::with_policy(job, member, scope, repairing)).await?;
            checkpoints::started_without_waiting(job, member);
        }
        return Ok(None);
    }
    if fault.impact() == Impact::Off {
        Box::pin(restarts::end_before_power_off(job, member, scope)).await;
    }
    let broken = store(fault, target).await?;
    if fault.lasts() {
        set_or_roll_back(fault, target, &broken).await?;
        report_set(job, &broken, started, scope).await;
    } else {
        checkpoints::fault_set(job, &broken, &scope.step);
        set_or_roll_back(fault, target, &broken).await?;
    }
    if fault.impact() == Impact::Off {
        ended_with_power(job, member, scope).await?;
    }
    if fault.lasts() {
        return Ok(Some(broken.id));
    }
    // The member runs, even if it was off or paused before.
    let mut ended = job.ledger.silences(&member.instance.name);
    ended.retain(|it| it.id < broken.id && fault.ends_fault(it.impact()));
    ended.push(broken);
    struck(job, &ended, started, scope).await?;
    service::ready(job, member, scope).await?;
    Box::pin(restarts::end_when_healthy(job, member, scope)).await?;
    Ok(None)
}

async fn store(fault: &dyn Fault, target: &FaultTarget<'_>) -> Result<LedgerEntry, Failure> {
    let Machine { job, member, .. } = target.machine;
    let _settled = if fault.impact().is_power() {
        Some(job.gossiping.lock().await)
    } else {
        None
    };
    let stored = StoredFault::new(fault, target.tag);
    Ok(job
        .ledger
        .note(target.text, stored, names(&[vec![member]]))?)
}

async fn set_or_roll_back(
    fault: &dyn Fault,
    target: &FaultTarget<'_>,
    broken: &LedgerEntry,
) -> Result<(), Failure> {
    let Err(failure) = fault.set(target).await else {
        return Ok(());
    };
    // A service that has failed to take the fault is left as it is, for the user to inspect.
    let target = FaultTarget {
        machine: target.machine.clone(),
        may_restart: false,
        ..*target
    };
    if fault.uses_commands() && fault.undo(&target).await.is_ok() {
        target.machine.job.ledger.strike_off(&[broken.id])?;
    }
    // The failure of a switch already begins with the action and the member.
    Err(if fault.impact().is_power() {
        failure
    } else {
        failure.prefixed(target.text)
    })
}

/// Ends the member's faults of power. If it has none, it ends those of its processes instead.
async fn repair(
    fault: &dyn Fault,
    target: &FaultTarget<'_>,
    started: Instant,
) -> Result<(), Failure> {
    let Machine {
        job, member, scope, ..
    } = target.machine;
    let silences = || job.ledger.silences(&member.instance.name);
    let signalled = sites::at(job, member, &[Site::Processes]);
    job.recorder.undo_began(&silences());
    job.recorder.undo_began(&signalled);
    if !signalled.is_empty() && silences().is_empty() {
        for broken in &signalled {
            sites::undo(job, broken, true, scope).await?;
        }
        return Ok(());
    }
    fault.set(target).await?;
    let mut ended = silences();
    ended.retain(|it| fault.ends_fault(it.impact()));
    struck(job, &ended, started, scope).await
}
