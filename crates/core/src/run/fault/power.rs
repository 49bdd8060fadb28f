//! Machines off and on, frozen and thawed.

use banquet_sdk::{Power, SERVICE_ADDRESSES, State, Status};
use tokio::time::Instant;

use super::command;
use super::links::{relink, relink_all};
use super::report::{report_healed, report_set};
use crate::event::{Cause, Failure};
use crate::matrix::Fault;
use crate::run::actions::gossip::{late_gossip, remind};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::hypervisor::has_hypervisor;
use crate::run::members::member::{Member, names};
use crate::run::members::service;
use crate::run::observers::log_marking::mark_before_restart;
use crate::run::services::health::{check_services, is_service};
use crate::state::{Broken, Damage, Site};

/// Switches a member; gives the number of what is broken by it.
pub(super) async fn switch(
    job: &Job<'_>,
    text: &str,
    member: &Member,
    power: Power,
    scope: &Scope,
) -> Result<Option<u64>, Failure> {
    let (started, signalled) = (Instant::now(), command::at(job, member, &[Site::Processes]));
    match power {
        Power::Stop | Power::Kill | Power::Reboot => mark_before_restart(job, member, scope).await,
        Power::Start | Power::Resume => {
            job.recorder
                .undo_began(&job.ledger.silences(&member.instance.name));
            job.recorder.undo_began(&signalled);
        }
        Power::Pause => {}
    }
    match power {
        Power::Start | Power::Resume
            if !signalled.is_empty() && job.ledger.silenced(&member.instance.name).is_none() =>
        {
            for broken in &signalled {
                command::undo(job, broken, true, scope).await?;
            }
        }
        Power::Stop | Power::Kill | Power::Pause => {
            let damage = match power {
                Power::Pause => Damage::Frozen,
                _ => Damage::Off,
            };
            let broken = job.ledger.note(text, damage, names(&[vec![member]]))?;
            powered(job, member, power, scope).await?;
            report_set(job, &broken, started, scope).await;
            if power != Power::Pause {
                ended_with_power(job, member, scope).await?;
            }
            return Ok(Some(broken.id));
        }
        Power::Reboot => {
            let broken = job.ledger.note(text, Damage::Off, names(&[vec![member]]))?;
            job.recorder.fault_set(&broken, &scope.step);
            on(job, member, Power::Reboot, scope).await?;
            ended_with_power(job, member, scope).await?;
            struck(job, &[broken], started, scope).await?;
        }
        Power::Start => {
            on(job, member, Power::Start, scope).await?;
            let broken = job.ledger.silences(&member.instance.name);
            struck(job, &broken, started, scope).await?;
        }
        Power::Resume => {
            if status(job, member, scope).await? != Status::Paused {
                return Err(Failure::new(
                    Cause::Verify,
                    format!("{text}: {} is not paused", member.instance.name),
                )
                .hint("Only what a step `pause` froze can be resumed."));
            }
            powered(job, member, Power::Resume, scope).await?;
            let mut broken = job.ledger.silences(&member.instance.name);
            broken.retain(|it| it.what == Damage::Frozen);
            struck(job, &broken, started, scope).await?;
        }
    }
    service::ready(job, member, scope).await.map(|()| None)
}

/// Faults of processes end with the processes.
async fn ended_with_power(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    for broken in command::at(job, member, &[Site::Processes, Site::Load]) {
        job.ledger.strike_off(&[broken.id])?;
        report_healed(job, &broken, Instant::now(), scope).await;
    }
    Ok(())
}

/// Undoes what `broken` says of a member's power, as far as it still is so.
pub(super) async fn undo_power(
    job: &Job<'_>,
    broken: &Broken,
    scope: &Scope,
) -> Result<(), Failure> {
    let started = Instant::now();
    for name in broken.instances() {
        let Some(member) = job.members.named(name) else {
            continue;
        };
        let found = status(job, member, scope).await?;
        match (&broken.what, found) {
            (_, Status::Absent) => {
                let message = format!("{name} is gone: nothing is left to mend");
                job.warn(&message).await;
                return Ok(job.ledger.strike_off_instance(name)?);
            }
            (Damage::Off, Status::Stopped | Status::Running) => {
                on(job, member, Power::Start, scope).await?;
            }
            (_, Status::Paused) => {
                powered(job, member, Power::Resume, scope).await?;
            }
            (_, Status::Running | Status::Stopped) => {}
        }
    }
    struck(job, std::slice::from_ref(broken), started, scope).await
}

/// What was undone is struck off the record and reported. Who could not be informed of the others
/// while it was off hears of them now.
async fn struck(
    job: &Job<'_>,
    broken: &[Broken],
    started: Instant,
    scope: &Scope,
) -> Result<(), Failure> {
    let ids: Vec<u64> = broken.iter().map(|it| it.id).collect();
    job.ledger.strike_off(&ids)?;
    // Only a member that is back can be given its network faults again.
    for name in broken.iter().flat_map(Broken::instances) {
        if let Some(member) = job.members.named(name) {
            relink(job, member, scope).await?;
            let waiting = if job.ledger.silenced(name).is_none() {
                job.ledger.deferred(name)
            } else {
                Vec::new()
            };
            for fault in waiting {
                Box::pin(command::undo(job, &fault, true, scope)).await?;
            }
        }
    }
    for broken in broken {
        report_healed(job, broken, started, scope).await;
    }
    let off = broken
        .iter()
        .filter(|it| it.what == Damage::Off)
        .flat_map(Broken::instances);
    let off: std::collections::BTreeSet<_> = off.collect();
    if !off.is_empty() && !job.ledger.all_heard() {
        late_gossip(job, scope).await?;
    }
    for member in off.into_iter().filter_map(|name| job.members.named(name)) {
        if job.ledger.silenced(&member.instance.name).is_none() {
            if has_hypervisor(job, member) {
                command::repeat_clock_faults(job, member, scope).await?;
            }
            service::start(job, member, scope).await?;
        }
    }
    Ok(())
}

/// On again, reachable, and with the links that it should have. Its address may have changed.
async fn on(job: &Job<'_>, member: &Member, power: Power, scope: &Scope) -> Result<(), Failure> {
    let before = member.state();
    // What runs on it may change its state until it has ended.
    let _busy = job.exclude_actions(member).await;
    job.services.addresses.contest(&member.instance.suite);
    powered(job, member, power, scope).await?;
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

/// A member has a new system. It gets its peers and its network faults back; its other faults end.
pub(in crate::run) async fn rejoin_after_reinstall(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let lost = command::at(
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
async fn rejoin(
    job: &Job<'_>,
    member: &Member,
    before: &State,
    scope: &Scope,
) -> Result<(), Failure> {
    let now = member.state();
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
    let driver = job.driver_of(member)?;
    let (mut state, cx) = driver_context(job, member, scope).await?;
    let word = Fault::Power(power).kind().word();
    if matches!(power, Power::Stop | Power::Kill | Power::Reboot) && is_service(job, member) {
        job.services.addresses.release(&member.instance.suite);
    }
    let switched = driver.power(&cx, &mut state, power).await;
    // A way to a machine that was off leads nowhere. One that is being made finds that out.
    if power != Power::Pause && power != Power::Resume {
        member.connection.forget_unless_opening();
    }
    switched.map_err(|error| {
        let error = error.while_doing(format!("{word} {}", member.instance.name));
        Failure::driver(error, &cx)
    })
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
