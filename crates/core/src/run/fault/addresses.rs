//! Finds the addresses of members for network faults, and keeps them in the job's address book.
//!
//! There are three sources: the state, the driver, and the member's own kernel. Only the kernel knows
//! an address that a converge has added, and only the driver knows one that is translated outside.

use std::net::IpAddr;
use std::time::Duration;

use banquet_network::addresses::{self, STATE_KEY, parse_address};
use banquet_sdk::{Error, State};
use banquet_system::tasks::join_all;
use futures::FutureExt;

use super::container_starts::unless_restarting;
use super::rules::{Host, Presence, involves};
use crate::event::{Cause, Failure};
use crate::matrix::TimeLimit;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::address_book::Addresses;
use crate::run::fault::entry::LedgerEntry;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::run::services::faults::lacks_network;
use crate::state::Impact;

/// How long a member may take to list its addresses.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// How often the ledger is checked for a member that was silenced while it is being asked.
const SILENCE_POLL: Duration = Duration::from_millis(200);

/// Whether one of `faults` needs the addresses of `member`.
pub(super) fn is_involved(member: &Member, faults: &[LedgerEntry]) -> bool {
    faults.iter().any(|it| involves(it, &member.instance.name))
}

/// The living members with their last known addresses. It asks nobody.
pub(super) fn known_hosts<'a>(job: &'a Job<'_>, faults: &[LedgerEntry]) -> Vec<Host<'a>> {
    let host = |member: &'a Member| {
        let mut addresses = job.addresses.get(&member.instance.name);
        if let Some(address) = member.state().address().and_then(parse_address) {
            addresses.primary = vec![address];
        }
        // Nobody keeps the list of an uninvolved member up to date.
        if !is_involved(member, faults) {
            addresses.listed.clear();
            (addresses.interfaces, addresses.is_starting) = (None, false);
        }
        Host {
            name: &member.instance.name,
            presence: if addresses.is_starting {
                Presence::Off
            } else {
                presence(job, member)
            },
            addresses,
            is_workstation: job.is_workstation(&member.instance),
            is_windows: member.instance.shell() == banquet_sdk::Shell::PowerShell,
        }
    };
    job.members.living().map(host).collect()
}

fn presence(job: &Job<'_>, member: &Member) -> Presence {
    let silences = job.ledger.silences(&member.instance.name);
    if silences.iter().any(|it| it.impact() == Impact::Off) || lacks_network(job, member) {
        Presence::Off
    } else if silences.is_empty() {
        Presence::Running
    } else {
        Presence::Paused
    }
}

/// Asks each of `members` once. Returns whether any address has changed.
pub(super) async fn refresh(
    job: &Job<'_>,
    members: &[&Member],
    scope: &Scope,
) -> Result<bool, Failure> {
    let work = members.iter().map(|it| refresh_member(job, it, scope));
    let results = join_all(work).await.into_iter();
    Ok(results.collect::<Result<Vec<_>, _>>()?.contains(&true))
}

/// Like [`refresh`], but a member that does not answer keeps its last known addresses.
pub(super) async fn refresh_or_warn(job: &Job<'_>, members: &[&Member], scope: &Scope) -> bool {
    let work = members.iter().map(|it| refresh_member(job, it, scope));
    let mut has_changed = false;
    for result in join_all(work).await {
        match result {
            Ok(is_new) => has_changed |= is_new,
            Err(failure) if failure.cause == Cause::Interrupted => {}
            Err(Failure { message, .. }) => {
                let warning = format!("network faults may miss an address: {message}");
                job.warn(&warning).await;
            }
        }
    }
    has_changed
}

async fn refresh_member(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<bool, Failure> {
    let (name, before) = (&member.instance.name, presence(job, member));
    if before == Presence::Off || job.is_workstation(&member.instance) {
        return Ok(false);
    }
    let limit = TimeLimit::new(LIST_TIMEOUT, "that of listing addresses");
    let scope = scope.within(Some(&limit));
    let is_silenced = || ![before, Presence::Running].contains(&presence(job, member));
    let silenced = async {
        while !is_silenced() {
            tokio::time::sleep(SILENCE_POLL).await;
        }
    };
    let listing = unless_restarting(job, member, list(job, member, before, &scope).boxed());
    let result = tokio::select! {
        biased;
        result = scope.limit("the request", listing.boxed()) => result,
        () = silenced => return Ok(false),
    };
    match result {
        Ok(Some(addresses)) => Ok(job.addresses.update(name, &addresses)),
        Ok(None) => {
            job.addresses.expect_start(name, &[]);
            Ok(true)
        }
        // It is asked again when it is back.
        Err(_) if is_silenced() => Ok(false),
        Err(failure) => Err(failure.prefixed(format!("list the addresses of {name}"))),
    }
}

async fn list(
    job: &Job<'_>,
    member: &Member,
    presence: Presence,
    scope: &Scope,
) -> Result<Addresses, Failure> {
    let driver = job.driver_of(member)?;
    let (state, cx) = driver_context(job, member, scope).await?;
    let failure = |error| Failure::driver(error, &cx);
    let network = driver.network();
    let mut interfaces = network.interfaces(&cx, &state).await.map_err(failure)?;
    // It changes with each fault, which is not a change of addresses.
    if let Some(interfaces) = &mut interfaces {
        interfaces.lacks_filter = false;
    }
    let listed = match interfaces.as_mut().filter(|it| !it.listed.is_empty()) {
        Some(it) => [std::mem::take(&mut it.listed), it.assigned.clone()].concat(),
        None => network.addresses(&cx, &state).await.map_err(failure)?,
    };
    let mut found = Addresses {
        primary: resolve(&state).await.map_err(failure)?,
        listed,
        interfaces,
        ..Addresses::default()
    };
    // A driver that lists loopback has read the kernel's own lists.
    if !found.listed.iter().any(IpAddr::is_loopback) {
        if let Some(prefix) = network.command_prefix(&cx, &state).await.map_err(failure)? {
            let listed = addresses::list_behind(&prefix).await;
            found.listed.extend(listed.map_err(failure)?);
        } else if presence == Presence::Paused {
            let known = job.addresses.get(&member.instance.name);
            found.listed.extend(known.listed);
            (found.kitchen, found.is_pretended) = (known.kitchen, known.is_pretended);
        } else {
            let connection = connect_member(job, member, scope).await?;
            let listing = addresses::list_on(&*connection, cx.shell()).await;
            let listing = listing.map_err(failure)?;
            found.is_pretended = listing.is_none();
            let listing = listing.unwrap_or_default();
            found.listed.extend(listing.addresses);
            found.kitchen = listing.client;
        }
    }
    let stored = state.get(STATE_KEY).and_then(|it| it.as_array());
    let stored = stored.into_iter().flatten().filter_map(|it| it.as_str());
    found.listed.extend(stored.filter_map(parse_address));
    found.listed.sort();
    found.listed.dedup();
    Ok(found)
}

/// The `address` of the state, or all records of that name.
async fn resolve(state: &State) -> Result<Vec<IpAddr>, Error> {
    let Some(host) = state.address().filter(|it| !it.is_empty()) else {
        return Ok(Vec::new());
    };
    if let Some(address) = parse_address(host) {
        return Ok(vec![address]);
    }
    let records = tokio::net::lookup_host((host, 0)).await;
    let records = records.map_err(|error| Error::machine(format!("resolve {host}: {error}")))?;
    let mut addresses: Vec<IpAddr> = records.map(|it| it.ip()).collect();
    addresses.sort();
    addresses.dedup();
    Ok(addresses)
}
