//! What is between members: cuts, delays, losses. Every member's links are set as a whole, to what
//! all faults on the record together make of them.

use std::slice;
use std::sync::atomic::Ordering;

use banquet_network::links;
use banquet_sdk::{RelayPlace, Shell};
use banquet_system::tasks::join_all;
use tokio::time::Instant;

use super::addresses::{is_involved, known_hosts, refresh, refresh_or_warn};
use super::container_starts::{expect_addresses, unless_restarting, warn_of_late_rules};
use super::flushes::{list_flushed, report_restored};
use super::holders::inspect_holder;
use super::link_effect::PeerSet;
use super::report::{report_healed, report_set};
use super::rules::{Network, Rules};
use crate::event::Failure;
use crate::run::api::handles::{FaultTarget, Machine};
use crate::run::api::traits::Fault;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::member::{Member, names};
use crate::run::services::faults::lacks_network;
use crate::state::{Broken, Impact, StoredFault};

/// Breaks links; gives the number of what is broken by it.
pub(super) async fn break_links(
    job: &Job<'_>,
    text: &str,
    fault: &dyn Fault,
    groups: &[Vec<&Member>],
    scope: &Scope,
) -> Result<u64, Failure> {
    let started = Instant::now();
    let planned = LedgerEntry::new(Broken {
        id: 0,
        step: text.into(),
        fault: StoredFault::new(fault, ""),
        groups: names(groups),
        since: jiff::Timestamp::now(),
    });
    let has_changed = check_coverage(job, &planned, scope).await;
    let has_changed = has_changed.map_err(|it| it.prefixed(text))?;
    let broken = job
        .ledger
        .note(text, planned.stored.fault, planned.stored.groups)?;
    let members = job
        .members
        .iter()
        .filter(|it| has_rules_on(job, &broken, it));
    let setting = Vec::from_iter(members.map(|member| async move {
        fault
            .set(&FaultTarget::new(
                Machine::new(job, member, scope),
                text,
                "",
            ))
            .await
    }));
    // The rules of other faults may have an outdated address.
    let others = job
        .members
        .iter()
        .filter(|it| has_changed && !has_rules_on(job, &broken, it) && is_cut_off(job, it));
    let updating = Vec::from_iter(others.map(|member| put(job, member, scope)));
    let (set, updated) = tokio::join!(join_all(setting), join_all(updating));
    set.into_iter().chain(updated).collect::<Result<(), _>>()?;
    report_set(job, &broken, started, scope).await;
    if let Some((reason, help)) = fault.link_effect().and_then(|it| it.explain_futility())
        && let Some(member) = groups.iter().flatten().next()
    {
        let target = FaultTarget::new(Machine::new(job, member, scope), text, "");
        target.report_miss(reason, help).await;
    }
    Ok(broken.id)
}

/// Lists the addresses that a new fault needs, and fails if its rules would miss a peer. Returns
/// whether any address has changed.
async fn check_coverage(
    job: &Job<'_>,
    fault: &LedgerEntry,
    scope: &Scope,
) -> Result<bool, Failure> {
    let faults = slice::from_ref(fault);
    let has_changed = refresh(job, &involved(job, faults), scope).await?;
    // A fault with sides can move an earlier one from netem to receivers that cannot hold packets.
    let mut together = link_faults(job);
    let disturbs = fault.link_effect().is_some_and(|effect| effect.disturbs());
    together.retain(|earlier| disturbs && disturbs_all_peers(earlier));
    together.push(fault.clone());
    let faults = &together;
    let network = Network::new(known_hosts(job, faults));
    let mut gaps = involved(job, faults)
        .into_iter()
        .flat_map(|it| network.rules_of(&it.instance.name, faults).gaps);
    match gaps.next() {
        Some(gap) => Err(gap.into()),
        None => Ok(has_changed),
    }
}

/// The network faults in force.
fn link_faults(job: &Job<'_>) -> Vec<LedgerEntry> {
    let mut faults = job.ledger.in_force();
    faults.retain(|it| it.impact().is_links());
    faults
}

fn involved<'a>(job: &'a Job<'_>, faults: &[LedgerEntry]) -> Vec<&'a Member> {
    let living = job.members.living();
    living.filter(|it| is_involved(it, faults)).collect()
}

pub(super) async fn undo_links(
    job: &Job<'_>,
    broken: &[LedgerEntry],
    scope: &Scope,
) -> Result<(), Failure> {
    if broken.is_empty() {
        return Ok(());
    }
    let started = Instant::now();
    let ids: Vec<u64> = broken.iter().map(|it| it.id).collect();
    let _undoing = job.ledger.undoing(&ids);
    // The links of a member are written as a whole, so one call ends all of these faults there.
    let work = job.members.iter().map(|member| async move {
        let Some(first) = broken.iter().find(|it| has_rules_on(job, it, member)) else {
            return Ok(());
        };
        let target = FaultTarget::new(Machine::new(job, member, scope), &first.step, "");
        first.fault.undo(&target).await
    });
    join_all(work)
        .await
        .into_iter()
        .collect::<Result<(), _>>()?;
    job.ledger.strike_off(&ids)?;
    for broken in broken {
        report_healed(job, broken, started, scope).await;
    }
    Ok(())
}

/// The links of all that `broken` concerns become what the record says.
pub(super) async fn put_those(
    job: &Job<'_>,
    broken: &[LedgerEntry],
    scope: &Scope,
) -> Result<(), Failure> {
    let concerned = job.members.iter().filter(|member| {
        broken
            .iter()
            .any(|it| it.concerns(&member.instance.name) || has_rules_on(job, it, member))
    });
    let work = concerned.map(|member| put(job, member, scope));
    join_all(work).await.into_iter().collect()
}

/// Lists the addresses that the network faults in force cover.
pub(super) async fn list_covered_addresses(job: &Job<'_>, scope: &Scope) {
    refresh_or_warn(job, &involved(job, &link_faults(job)), scope).await;
}

/// The links of every member become what the record says: an address has changed.
pub(in crate::run) async fn relink_all(job: &Job<'_>, scope: &Scope) -> Result<(), Failure> {
    list_covered_addresses(job, scope).await;
    let work = job.members.iter().map(|it| put_if_affected(job, it, scope));
    join_all(work).await.into_iter().collect()
}

/// A member is back: it gets its rules again, and its peers get its present addresses.
pub(super) async fn relink(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let has_changed = has_new_addresses(job, member, scope).await;
    // Until then, its peers may have rules in its place.
    put_if_affected(job, member, scope).await?;
    if has_changed {
        put_peers(job, member, scope).await?;
    }
    Ok(())
}

async fn put_peers(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let peers = job.members.iter().filter(|it| !std::ptr::eq(*it, member));
    let work = Vec::from_iter(peers.map(|it| put_if_affected(job, it, scope)));
    join_all(work).await.into_iter().collect()
}

/// Lets the peers of a container uphold its network faults while it starts.
pub(super) async fn cover_start(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let is_off = job.ledger.silenced(&member.instance.name).is_some();
    if is_off && is_involved(member, &link_faults(job)) && expect_addresses(job, member).await? {
        put_peers(job, member, scope).await?;
    }
    Ok(())
}

/// Call it when a member has started and has its rules. `was_covered` refers to [`cover_start`].
pub(super) async fn report_late_rules(job: &Job<'_>, member: &Member, was_covered: bool) {
    let faults = link_faults(job);
    if is_involved(member, &faults) {
        let network = Network::new(known_hosts(job, &faults));
        warn_of_late_rules(job, member, &network, &faults, was_covered).await;
    }
}

/// Extends the faults in force to the addresses that a command has given to `member`, and restores
/// the rules that it has deleted.
pub(in crate::run) async fn cover_new_addresses(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    // The command has ended, so its time limit does not apply.
    let scope = Scope::new(&job.run.stop.soon).at_step(&scope.step);
    let is_pretended = job.addresses.get(&member.instance.name).is_pretended;
    if !is_pretended && is_cut_off(job, member) {
        Box::pin(restore_rules(job, member, &scope)).await?;
    }
    if is_pretended || !has_new_addresses(job, member, &scope).await {
        return Ok(());
    }
    put_those(job, &link_faults(job), &scope).await
}

async fn restore_rules(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let flushed = list_flushed(job, member, scope).await;
    if !flushed.is_empty() {
        put(job, member, scope).await?;
        report_restored(job, member, &flushed, scope).await;
    }
    Ok(())
}

async fn has_new_addresses(job: &Job<'_>, member: &Member, scope: &Scope) -> bool {
    is_involved(member, &link_faults(job)) && refresh_or_warn(job, &[member], scope).await
}

/// The member's links become what the record says, where that is anything.
async fn put_if_affected(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    if member.missed_links.swap(false, Ordering::Relaxed) || is_cut_off(job, member) {
        put(job, member, scope).await
    } else {
        Ok(())
    }
}

/// Whether the record has faults of the member's links.
pub(super) fn is_cut_off(job: &Job<'_>, member: &Member) -> bool {
    job.ledger
        .broken()
        .iter()
        .any(|it| has_rules_on(job, it, member))
}

/// A member that `fault` does not name may have to hold the packets of one that it does. A fault
/// with sides can move another one from netem to the receivers. The peers of Windows act in its place.
fn has_rules_on(job: &Job<'_>, fault: &LedgerEntry, member: &Member) -> bool {
    let takes_peer_rules = || {
        job.driver_of(member)
            .is_ok_and(|it| it.network().takes_peer_rules())
    };
    let names_windows = || {
        let mut instances = job.members.iter().map(|member| &member.instance);
        instances
            .any(|instance| instance.shell() == Shell::PowerShell && fault.concerns(&instance.name))
    };
    fault.link_effect().is_some_and(|effect| {
        fault.concerns(&member.instance.name)
            || (effect.peers == PeerSet::All && takes_peer_rules() && names_windows())
            || (effect.disturbs()
                && takes_peer_rules()
                && (disturbs_all_peers(fault)
                    || job.ledger.broken().iter().any(disturbs_all_peers)))
    })
}

pub(super) fn disturbs_all_peers(fault: &LedgerEntry) -> bool {
    fault
        .link_effect()
        .is_some_and(|it| it.disturbs() && it.peers == PeerSet::All)
}

/// Sets a member's links to what the record makes of them. Whoever changes the record does so
/// before, and waits for its turn: the last one sees all changes.
pub(in crate::run) async fn put(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let _turn = member.links.lock().await;
    inspect_holder(job, member).await;
    let (name, faults) = (&member.instance.name, link_faults(job));
    let rules = if faults.iter().any(|it| has_rules_on(job, it, member)) {
        Network::new(known_hosts(job, &faults)).rules_of(name, &faults)
    } else {
        Rules::default()
    };
    let setting = Box::pin(set_links(job, member, &rules, scope));
    unless_restarting(job, member, setting).await.map(drop)
}

/// Sets the links of a member that lives. One that is off gets them when it is on again.
pub(super) async fn set_links(
    job: &Job<'_>,
    member: &Member,
    rules: &Rules,
    scope: &Scope,
) -> Result<(), Failure> {
    if !member.lives() || lacks_network(job, member) {
        return Ok(());
    }
    let driver = job.driver_of(member)?;
    let (_, mut cx) = driver_context(job, member, scope).await?;
    let mut state = member.state_for_fault();
    links::share_limits(&mut cx, &rules.links, &rules.peer_addresses);
    let error = |error: banquet_sdk::Error| {
        let error = error.while_doing(&member.instance.name);
        Failure::driver(error, &cx)
    };
    if driver.hypervisor().is_none()
        && let Some(silenced) = job.ledger.silenced(&member.instance.name)
    {
        let reached = silenced.impact() == Impact::Paused
            && (driver.network().command_prefix(&cx, &state).await.map_err(error)?.is_some()
                // Podman starts no helper beside a paused container.
                || matches!(driver.routes().relay(&cx, &state, RelayPlace::Machine).await, Ok(Some(_))));
        if !reached {
            member.missed_links.store(true, Ordering::Relaxed);
            // It still serves requests, but its network can end at any moment.
            if member.is_shutting_down.load(Ordering::Relaxed)
                && driver.network().takes_peer_rules()
            {
                let _ =
                    links::set(&*driver, &cx, &mut state, &rules.links, &rules.peer_rules).await;
            }
            return Ok(());
        }
    }
    let set = links::set(&*driver, &cx, &mut state, &rules.links, &rules.peer_rules);
    set.await.map_err(error)
}
