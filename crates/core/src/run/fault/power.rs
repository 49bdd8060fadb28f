//! Machines off and on, frozen and thawed.

use banquet_sdk::power_control::Switch;
use banquet_sdk::{Power, SERVICE_ADDRESSES, State, Status};
use futures::FutureExt;
use tokio::time::Instant;

use super::links::{cover_new_addresses, cover_start, relink, relink_all, report_late_rules};
use super::report::report_healed;
use super::{recreation, sites, switch};
use crate::event::{Cause, Failure};
use crate::run::actions::gossip::{late_gossip, remind};
use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::connect::connect_member;
use crate::run::members::fault_keys::START_IS_DUE;
use crate::run::members::member::Member;
use crate::run::members::service;
use crate::run::services::health::{check_services, is_service};
use crate::state;
use crate::state::{Impact, Site};
use crate::timeline::Observed;

/// Faults of processes end with the processes.
pub(super) async fn ended_with_power(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    for broken in sites::at(job, member, &[Site::Processes, Site::Load]) {
        job.ledger.strike_off(&[broken.id])?;
        report_healed(job, &broken, Instant::now(), scope).await;
    }
    Ok(())
}

/// Undoes what `broken` says of a member's power, as far as it still is so.
pub(super) async fn undo_power(
    job: &Job<'_>,
    broken: &LedgerEntry,
    scope: &Scope,
) -> Result<(), Failure> {
    let started = Instant::now();
    for name in broken.instances() {
        let Some(member) = job.members.named(name) else {
            continue;
        };
        switch::finish_shutdown(job, member, scope).boxed().await;
        let found = status(job, member, scope).await?;
        if found == Status::Absent && !recreation::needs_machine(member) {
            let message = format!("{name} is gone: nothing is left to mend");
            job.warn(&message).await;
            return Ok(job.ledger.strike_off_instance(name)?);
        }
        let mut target =
            FaultTarget::new(Machine::new(job, member, scope), &broken.step, broken.tag());
        target.known_status = Some(found);
        broken.fault.undo(&target).await?;
    }
    // A member that was switched off while it was paused runs again too.
    let mut ended = job.ledger.broken();
    ended.retain(|it| {
        broken.impact() == Impact::Off
            && it.impact() == Impact::Paused
            && it.id < broken.id
            && it.groups == broken.groups
    });
    ended.push(broken.clone());
    struck(job, &ended, started, scope).await
}

/// What was undone is struck off the record and reported. Who could not be informed of the others
/// while it was off hears of them now.
pub(super) async fn struck(
    job: &Job<'_>,
    broken: &[LedgerEntry],
    started: Instant,
    scope: &Scope,
) -> Result<(), Failure> {
    let ids: Vec<u64> = broken.iter().map(|it| it.id).collect();
    let off = broken
        .iter()
        .filter(|it| it.impact() == Impact::Off)
        .flat_map(|entry| entry.instances());
    let off: std::collections::BTreeSet<_> = off.collect();
    let off = Vec::from_iter(off.into_iter().filter_map(|name| job.members.named(name)));
    for member in &off {
        let has_work = !member.instance.service.start.is_empty() || !job.ledger.all_heard();
        store_due_start(member, has_work && !recreation::needs_setup(member))?;
    }
    job.ledger.strike_off(&ids)?;
    // Only a member that is back can be given its network faults again.
    for name in broken.iter().flat_map(|entry| entry.instances()) {
        if let Some(member) = job.members.named(name) {
            relink(job, member, scope).await?;
            let waiting = if job.ledger.silenced(name).is_none() {
                job.ledger.deferred(name)
            } else {
                Vec::new()
            };
            for fault in waiting {
                Box::pin(sites::undo(job, &fault, true, scope)).await?;
            }
        }
    }
    for broken in broken {
        report_healed(job, broken, started, scope).await;
    }
    if !job.ledger.all_heard() {
        late_gossip(job, scope).await?;
    }
    for member in off {
        if job.ledger.silenced(&member.instance.name).is_some() {
            continue;
        }
        report_late_rules(job, member, true).await;
        if recreation::needs_setup(member) {
            recreation::set_up(job, member, scope).boxed().await?;
        } else {
            sites::notify_of_boot(job, member, scope).await?;
            finish_due_start(member, service::start(job, member, scope).await)?;
            if !member.instance.service.start.is_empty() {
                cover_new_addresses(job, member, scope).boxed().await?;
            }
        }
    }
    Ok(())
}

fn store_due_start(member: &Member, is_due: bool) -> Result<(), Failure> {
    let mut state = member.state_for_fault();
    if is_due {
        state.set(START_IS_DUE, true);
    } else if state.remove(START_IS_DUE).is_none() {
        return Ok(());
    }
    Ok(state.checkpoint()?)
}

/// A `start` that has failed must not fail every later command.
fn finish_due_start(member: &Member, result: Result<(), Failure>) -> Result<(), Failure> {
    let is_interrupted = result
        .as_ref()
        .is_err_and(|it| it.cause == Cause::Interrupted);
    result.and(store_due_start(member, is_interrupted))
}

/// Tells the peers of members that an earlier run switched on just before it was killed, and runs their
/// `start`. Returns whether there were any.
pub(super) async fn run_due_starts(job: &Job<'_>) -> Result<bool, Failure> {
    let (scope, mut has_started) = (&Scope::new(&job.run.stop.soon), false);
    for member in job.members.living() {
        let name = &member.instance.name;
        if member.state().get(START_IS_DUE).is_none()
            || job.ledger.silenced(name).is_some()
            || status(job, member, scope).await? != Status::Running
        {
            continue;
        }
        job.warn(&format!(
            "an earlier run did not finish the `start` of {name}: it runs first"
        ))
        .await;
        if !job.ledger.all_heard() {
            late_gossip(job, scope).await?;
        }
        finish_due_start(
            member,
            service::start_unless_running(job, member, scope).await,
        )?;
        service::ready(job, member, scope).await?;
        has_started = true;
    }
    Ok(has_started)
}

/// Puts the selected members back into the ledger if their new machine is set up only in part.
/// Undoing that replaces them once more, because a converge need not work twice on one machine.
pub(super) async fn reopen_recreations(
    job: &Job<'_>,
    is_selected: impl Fn(&str) -> bool,
) -> Result<(), Failure> {
    let scope = &Scope::new(&job.run.stop.soon);
    for member in job.members.iter() {
        let instance = &member.instance;
        if is_selected(&instance.name)
            && recreation::needs_setup(member)
            && job.ledger.silenced(&instance.name).is_none()
            && status(job, member, scope).await? != Status::Absent
        {
            let (text, groups) = (
                format!("recreate {}", instance.suite),
                vec![vec![instance.name.clone()]],
            );
            job.ledger.note(&text, state::StoredFault::off(), groups)?;
            powered(job, member, Power::Stop, scope).await?;
            recreation::begin(job, member, true, false)?;
        }
    }
    Ok(())
}

/// On again, reachable, and with the links that it should have. Its address may have changed.
/// The caller excludes the member's actions.
pub(in crate::run) async fn on(
    job: &Job<'_>,
    member: &Member,
    switch: Switch,
    scope: &Scope,
) -> Result<(), Failure> {
    let before = member.state();
    if matches!(switch, Switch::StartAtNewAddress | Switch::Recreate { .. }) {
        // Stored first, so that the peers are also told after a crash.
        job.ledger.set_all_heard(false)?;
    }
    cover_start(job, member, scope).boxed().await?;
    job.services.addresses.contest(&member.instance.suite);
    switch::apply(job, member, switch, scope).await?;
    if let (Switch::StartAtNewAddress, Some(old), Some(new)) =
        (switch, before.address(), member.state().address())
    {
        let suite = &member.instance.suite;
        job.note(scope, format!("{suite} has moved from {old} to {new}"))
            .await;
    }
    if is_service(job, member) {
        job.services.set_ended(&member.instance.suite, false);
    } else {
        connect_member(job, member, scope).await?;
    }
    rejoin(job, member, &before, scope).await
}

/// A service was created again. It gets its network faults back, and is ready.
pub(in crate::run) async fn rejoin_after_update(
    job: &Job<'_>,
    member: &Member,
    before: &State,
    scope: &Scope,
) -> Result<(), Failure> {
    let has_moved = member.state().address() != before.address();
    // A one-shot service has ended again by now, and takes no faults.
    check_services(job).await?;
    rejoin(job, member, before, scope).await?;
    ended_with_power(job, member, scope).await?;
    if has_moved {
        late_gossip(job, scope).await?;
    }
    service::start(job, member, scope).await?;
    service::ready(job, member, scope).await
}

/// Services were started or replaced together. Each comes with its former state.
pub(in crate::run) async fn rejoin_after_upgrade(
    job: &Job<'_>,
    members: &[(&Member, State)],
    scope: &Scope,
) -> Result<(), Failure> {
    let started = Instant::now();
    check_services(job).await?;
    let mut ended = Vec::new();
    let mut were_on = Vec::new();
    for (member, before) in members {
        rejoin(job, member, before, scope).await?;
        ended_with_power(job, member, scope).await?;
        let silences = job.ledger.silences(&member.instance.name);
        were_on.extend(silences.is_empty().then_some(member));
        ended.extend(silences);
    }
    struck(job, &ended, started, scope).await?;
    for member in were_on {
        service::start(job, member, scope).await?;
    }
    Ok(())
}

/// A member has a new system. It gets its peers and its network faults back; its other faults end.
pub(in crate::run) async fn rejoin_after_reinstall(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let lost = sites::at(
        job,
        member,
        &[Site::Processes, Site::Load, Site::System, Site::Member],
    );
    for broken in lost {
        job.ledger.strike_off(&[broken.id])?;
        report_healed(job, &broken, Instant::now(), scope).await;
    }
    late_gossip(job, scope).await?;
    relink(job, member, scope).await?;
    member.restarted.notify_waiters();
    service::start(job, member, scope).await?;
    service::ready(job, member, scope).await
}

/// Restores the links of a member that has a new network stack. `before` is its former state.
pub(super) async fn rejoin(
    job: &Job<'_>,
    member: &Member,
    before: &State,
    scope: &Scope,
) -> Result<(), Failure> {
    let now = member.state();
    if now.address() != before.address() {
        let member = member.instance.name.clone();
        job.record(&scope.step, Observed::Moved { member });
    }
    if is_service(job, member) {
        // Heartbeats look the address up at once.
        job.look_around();
        let has_moved = now.get(SERVICE_ADDRESSES) != before.get(SERVICE_ADDRESSES);
        job.services
            .addresses
            .hold(&member.instance.suite, has_moved);
    }
    if now.address() == before.address() {
        remind(job, member, scope).await?;
        relink(job, member, scope).await?;
    } else {
        job.ledger.set_all_heard(false)?;
        job.look_around();
        relink_all(job, scope).await?;
    }
    member.restarted.notify_waiters();
    Ok(())
}

pub(in crate::run) async fn powered(
    job: &Job<'_>,
    member: &Member,
    power: Power,
    scope: &Scope,
) -> Result<(), Failure> {
    switch::apply(job, member, Switch::Plain(power), scope)
        .await
        .map(drop)
}

pub(in crate::run) async fn status(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<Status, Failure> {
    let driver = job.driver_of(member)?;
    let (state, cx) = driver_context(job, member, scope).await?;
    let error = |error| Failure::driver(error, &cx);
    driver.status(&cx, &state).await.map_err(error)
}
