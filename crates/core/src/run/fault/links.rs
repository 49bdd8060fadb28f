//! What is between members: cuts, delays, losses. Every member's links are set as a whole, to what
//! all faults on the record together make of them.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::atomic::Ordering;
use std::time::Duration;

use banquet_sdk::{Delay, Filter, Links, RelayPlace};
use futures::future::join_all;
use tokio::time::Instant;

use super::report::{report_healed, report_set};
use crate::event::{Cause, Failure};
use crate::matrix::{Action, Kind, Packets};
use crate::run::context::context;
use crate::run::job::Job;
use crate::run::member::{Member, names};
use crate::run::scope::Scope;
use crate::run::work::Work;
use crate::state::{Broken, Damage};

/// Breaks links; gives the number of what is broken by it.
pub(super) async fn break_links(
    job: &Job<'_>,
    text: &str,
    damage: Damage,
    groups: &[Vec<&Member>],
    scope: &Scope,
) -> Result<u64, Failure> {
    let started = Instant::now();
    let broken = job.ledger.note(text, damage, names(groups))?;
    put_those(job, std::slice::from_ref(&broken), scope).await?;
    report_set(job, &broken, started, scope).await;
    Ok(broken.id)
}

pub(super) async fn undo_links(
    job: &Job<'_>,
    broken: &[Broken],
    scope: &Scope,
) -> Result<(), Failure> {
    if broken.is_empty() {
        return Ok(());
    }
    let started = Instant::now();
    let ids: Vec<u64> = broken.iter().map(|it| it.id).collect();
    let _undoing = job.ledger.undoing(&ids);
    put_those(job, broken, scope).await?;
    job.ledger.strike_off(&ids)?;
    for broken in broken {
        report_healed(job, broken, started, scope).await;
    }
    Ok(())
}

/// The links of all that `broken` concerns become what the record says.
pub(super) async fn put_those(
    job: &Job<'_>,
    broken: &[Broken],
    scope: &Scope,
) -> Result<(), Failure> {
    let concerned = job.members.iter().filter(|member| {
        let name = &member.instance.name;
        broken.iter().any(|it| it.concerns(name))
    });
    let work = concerned.map(|member| put(job, member, scope));
    join_all(work).await.into_iter().collect()
}

/// The links of every member become what the record says: an address has changed.
pub(in crate::run) async fn relink_all(job: &Job<'_>, scope: &Scope) -> Result<(), Failure> {
    join_all(job.members.iter().map(|member| relink(job, member, scope)))
        .await
        .into_iter()
        .collect()
}

/// The member's links become what the record says, where that is anything.
pub(super) async fn relink(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    if member.missed_links.swap(false, Ordering::Relaxed) || is_cut_off(job, member) {
        put(job, member, scope).await
    } else {
        Ok(())
    }
}

/// Whether the record has faults of the member's links.
pub(super) fn is_cut_off(job: &Job<'_>, member: &Member) -> bool {
    let name = &member.instance.name;
    let concerned = |it: &Broken| it.what.is_of_links() && it.concerns(name);
    job.ledger.broken().iter().any(concerned)
}

/// Sets a member's links to what the record makes of them. Whoever changes the record does so
/// before, and waits for its turn: the last one sees all changes.
async fn put(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let _turn = member.links.lock().await;
    let links = links_of(job, member, &job.ledger.in_force()).await?;
    set_links(job, member, &links, scope).await
}

/// Sets the links of a member that lives. One that is off gets them when it is on again.
pub(super) async fn set_links(
    job: &Job<'_>,
    member: &Member,
    links: &Links,
    scope: &Scope,
) -> Result<(), Failure> {
    if !member.lives() {
        return Ok(());
    }
    let driver = job.driver_of(member)?;
    let work = Work::of(Action::Create, &member.instance, job.task);
    let mut state = member.state();
    let cx = context(job, &work, Kind::Driver, &state, scope).await?;
    let error = |error: banquet_sdk::Error| {
        let error = error.while_doing(&member.instance.name);
        Failure::plugin(Cause::Infrastructure, error, &cx, Kind::Driver)
    };
    if let Some(silenced) = job.ledger.silenced(&member.instance.name) {
        let reached = silenced.what == Damage::Frozen
            && (driver.network_prefix(&cx, &state).await.map_err(error)?.is_some()
                // Podman starts no helper beside a paused container.
                || matches!(driver.relay(&cx, &state, RelayPlace::Machine).await, Ok(Some(_))));
        if !reached {
            member.missed_links.store(true, Ordering::Relaxed);
            return Ok(());
        }
    }
    let set = banquet_sdk_tools::links::set(&*driver, &cx, &mut state, links);
    set.await.map_err(error)
}

async fn links_of(job: &Job<'_>, member: &Member, broken: &[Broken]) -> Result<Links, Failure> {
    let mut links = wanted(&member.instance.name, broken);
    let names = job.members.iter().map(|it| it.instance.name.as_str());
    let peers: Vec<&str> = names.filter(|name| *name != member.instance.name).collect();
    let packets: Vec<_> = broken
        .iter()
        .filter(|it| it.concerns(&member.instance.name))
        .filter_map(|it| match it.what {
            Damage::Packets { fault } => Some((fault, &it.groups)),
            _ => None,
        })
        .collect();
    let mut found = Links {
        filters: packets.iter().filter_map(|it| for_all(it.0)).collect(),
        delay: links.delay.take(),
        drop: links.drop.take(),
        ..Links::default()
    };
    for name in peers {
        let is_cut = links.cut.contains(name);
        if !is_cut && found.delay.is_none() && found.drop.is_none() && packets.is_empty() {
            continue;
        }
        let Some(address) = address_of(job, name).await? else {
            continue;
        };
        for (fault, groups) in &packets {
            let side = |name: &str| {
                groups
                    .iter()
                    .position(|group| group.iter().any(|it| it == name))
            };
            found.filters.extend(for_peer(
                *fault,
                address,
                side(name).zip(side(&member.instance.name)),
            ));
        }
        if is_cut {
            found.cut.push(address);
        } else {
            found.peers.push(address);
        }
    }
    Ok(found)
}

/// The filter of a fault that treats all peers alike.
fn for_all(fault: Packets) -> Option<Filter> {
    match fault {
        Packets::Dns => Some(Filter::Dns),
        Packets::Duplicate(percent) => Some(Filter::Duplicate(percent)),
        Packets::Reorder(percent) => Some(Filter::Reorder(percent)),
        Packets::Corrupt(percent) => Some(Filter::Corrupt(percent)),
        _ => None,
    }
}

/// The filter for one peer. `sides` are the groups of the peer and of the member.
fn for_peer(fault: Packets, peer: IpAddr, sides: Option<(usize, usize)>) -> Option<Filter> {
    match (fault, sides) {
        (Packets::OneWay(percent), Some((0, 1))) => Some(Filter::Lose(peer, percent)),
        (Packets::Between(percent), Some((from, to))) if from != to => {
            Some(Filter::Lose(peer, percent))
        }
        (Packets::Reset, _) => Some(Filter::Reset(peer)),
        (Packets::Limit(rate), _) => Some(Filter::Limit(peer, rate)),
        _ => None,
    }
}

/// The address of a living member, as its peers reach it.
async fn address_of(job: &Job<'_>, instance: &str) -> Result<Option<IpAddr>, Failure> {
    let Some(address) = job
        .members
        .named(instance)
        .filter(|it| it.lives())
        .and_then(|it| it.peer().address)
    else {
        return Ok(None);
    };
    if let Ok(address) = address.parse() {
        return Ok(Some(address));
    }
    let mut found = tokio::net::lookup_host((address.as_str(), 0))
        .await
        .map_err(|error| {
            Failure::new(
                Cause::Infrastructure,
                format!("find the address {address} of {instance}: {error}"),
            )
        })?;
    Ok(found.next().map(|found| found.ip()))
}

/// What is wrong with links, members by name.
#[derive(Debug, Default, PartialEq)]
struct Wanted {
    cut: BTreeSet<String>,
    delay: Option<Delay>,
    drop: Option<f64>,
}

/// What all of `broken` makes of the links of `instance`: of several delays and losses the largest.
fn wanted(instance: &str, broken: &[Broken]) -> Wanted {
    let mut wanted = Wanted::default();
    for broken in broken.iter().filter(|it| it.concerns(instance)) {
        match broken.what {
            Damage::Off | Damage::Frozen | Damage::Command { .. } | Damage::Packets { .. } => {}
            Damage::Cut => {
                let others = broken.groups.iter();
                let others = others.filter(|group| !group.iter().any(|it| it == instance));
                wanted.cut.extend(others.flatten().cloned());
            }
            Damage::Delay { by, jitter } => {
                let delay = Delay {
                    by: Duration::from_micros(by),
                    jitter: Duration::from_micros(jitter),
                };
                let longer = wanted.delay.is_none_or(|it| it.by < delay.by);
                wanted.delay = if longer { Some(delay) } else { wanted.delay };
            }
            Damage::Drop { percent } => {
                wanted.drop = Some(wanted.drop.map_or(percent, |it| it.max(percent)));
            }
        }
    }
    wanted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broken(what: Damage, groups: &[&[&str]]) -> Broken {
        let group = |group: &&[&str]| group.iter().map(|it| (*it).to_owned()).collect();
        Broken {
            id: 1,
            step: String::new(),
            what,
            groups: groups.iter().map(group).collect(),
            since: jiff::Timestamp::UNIX_EPOCH,
        }
    }

    #[test]
    fn a_cut_is_between_groups_and_not_within() {
        let cuts = [
            broken(Damage::Cut, &[&["a"], &["b", "c"]]),
            broken(Damage::Cut, &[&["b"], &["d", "a"]]),
        ];
        assert_eq!(
            wanted("a", &cuts).cut,
            BTreeSet::from(["b", "c"].map(String::from))
        );
        assert_eq!(
            wanted("b", &cuts).cut,
            BTreeSet::from(["a", "d"].map(String::from))
        );
        assert_eq!(
            wanted("c", &cuts).cut,
            BTreeSet::from(["a"].map(String::from))
        );
        assert_eq!(wanted("e", &cuts), Wanted::default());
    }

    #[test]
    fn the_worst_of_several_faults_counts() {
        let delay = |by| broken(Damage::Delay { by, jitter: 0 }, &[&["a"]]);
        let drop = |percent| broken(Damage::Drop { percent }, &[&["a"]]);
        let all = [delay(5), delay(9), delay(2), drop(10.0), drop(3.0)];
        let wanted = wanted("a", &all);
        assert_eq!(wanted.delay.map(|it| it.by), Some(Duration::from_micros(9)));
        assert_eq!(wanted.drop, Some(10.0));
    }
}
