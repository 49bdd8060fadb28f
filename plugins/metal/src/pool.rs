//! Gives each member a host that suits it and that nobody else has.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result, State};
use banquet_sdk_tools::provider::lease::{Lease, Leases};
use banquet_system::tasks::try_join_all;
use futures::FutureExt;
use tokio::time::Instant;

use crate::bmc::{Controller, RefusedLogins};
use crate::host::Host;
use crate::inventory::Inventory;
use crate::settings::Settings;

const POLL: Duration = Duration::from_secs(2);

/// The key of the state that has the file of the lease.
pub const LEASE: &str = "lease";

/// What one member asks for.
struct Wish<'a> {
    cx: &'a Context,
    settings: Settings,
    leases: Leases,
    /// Those with few labels first, which leaves the special ones to other runs.
    suitable: Vec<Arc<Host>>,
}

/// Why a host cannot be taken now, by its MAC address.
type Busy = HashMap<String, String>;

impl<'a> Wish<'a> {
    fn read(cx: &'a Context, inventory: &Inventory) -> Result<Self> {
        let settings: Settings = cx.config()?;
        let (suitable, leases) = (suitable(cx, &settings, inventory)?, settings.leases(cx)?);
        Ok(Self {
            cx,
            settings,
            leases,
            suitable,
        })
    }
}

/// The hosts with the name and the labels that `settings` ask for. Fails if there is none.
pub fn suitable(
    cx: &Context,
    settings: &Settings,
    inventory: &Inventory,
) -> Result<Vec<Arc<Host>>> {
    let mut hosts = inventory.hosts(cx, settings)?.to_vec();
    if let Some(name) = &settings.host {
        hosts.retain(|it| it.name == *name);
        if hosts.is_empty() {
            return Err(Error::config(
                "/host",
                format!("`hosts` has no host {name}"),
            ));
        }
    }
    hosts.retain(|host| {
        settings
            .labels
            .0
            .iter()
            .all(|it| host.labels.0.contains(it))
    });
    if hosts.is_empty() {
        let labels = settings.labels.0.join(", ");
        return Err(Error::config(
            "/labels",
            format!("no host has the labels {labels}"),
        ));
    }
    hosts.sort_by_key(|it| it.labels.0.len());
    Ok(hosts)
}

/// The host that the instance has. The lease says so, even if the state is lost.
pub fn leased_host(
    cx: &Context,
    settings: &Settings,
    inventory: &Inventory,
) -> Result<Option<Arc<Host>>> {
    let leases = settings.leases(cx)?;
    let Some(lease) = leases.of(&cx.identity)? else {
        return Ok(None);
    };
    let hosts = inventory.hosts(cx, settings)?;
    let host = hosts.iter().find(|it| it.mac == lease.host).cloned();
    host.map(Some).ok_or_else(|| {
        let file = leases.file(&lease.host);
        Error::config(
            "/hosts",
            format!("the leased host {} is no longer among them", lease.host),
        )
        .hint(format!(
            "List it again, or switch it off and remove {}.",
            file.display()
        ))
    })
}

/// Chooses a different one of its `candidates` for each member, if that is possible at all.
fn assign<'a>(candidates: &[Vec<&'a str>]) -> Option<Vec<&'a str>> {
    /// Gives `member` a host, and for that may move an earlier member to another one.
    fn place<'a>(
        member: usize,
        all: &[Vec<&'a str>],
        owners: &mut HashMap<&'a str, usize>,
        tried: &mut HashSet<&'a str>,
    ) -> bool {
        let free = all[member].iter().find(|it| !owners.contains_key(*it));
        let found = free.or_else(|| {
            all[member]
                .iter()
                .find(|it| tried.insert(it) && place(owners[*it], all, owners, tried))
        });
        found.map(|host| owners.insert(host, member)).is_some()
    }
    let mut owners = HashMap::new();
    if !(0..candidates.len())
        .all(|member| place(member, candidates, &mut owners, &mut HashSet::new()))
    {
        return None;
    }
    let mut hosts = vec![""; candidates.len()];
    for (host, member) in owners {
        hosts[member] = host;
    }
    Some(hosts)
}

fn choose<'a>(wishes: &'a [Wish<'_>], busy: &Busy) -> Option<Vec<&'a Host>> {
    let free = |wish: &'a Wish<'_>| {
        let macs = wish.suitable.iter().map(|it| it.mac.as_str());
        macs.filter(|it| !busy.contains_key(*it)).collect()
    };
    let macs = assign(&wishes.iter().map(free).collect::<Vec<_>>())?;
    let hosts = wishes.iter().zip(macs).map(|(wish, mac)| {
        wish.suitable
            .iter()
            .map(Arc::as_ref)
            .find(|it| it.mac == mac)
    });
    hosts.collect()
}

/// The hosts that others than the members of `wishes` have.
fn leased(wishes: &[Wish<'_>]) -> Result<Busy> {
    let mut busy = Busy::new();
    for directory in wishes.iter().map(|it| &it.leases.0).collect::<HashSet<_>>() {
        let mut leases = Leases(directory.clone()).all()?;
        leases.retain(|lease| !wishes.iter().any(|it| lease.is_of(&it.cx.identity)));
        busy.extend(
            leases
                .iter()
                .map(|it| (it.host.clone(), format!("is leased by {}", it.holder()))),
        );
    }
    Ok(busy)
}

fn shortage(wishes: &[Wish<'_>], busy: &Busy) -> Error {
    let names = |hosts: &[Arc<Host>]| {
        hosts
            .iter()
            .map(|it| it.name.as_str())
            .collect::<Vec<_>>()
            .join(" or ")
    };
    let needs = wishes
        .iter()
        .map(|it| format!("{} needs {}", it.cx.identity.instance, names(&it.suitable)));
    let hosts = wishes.iter().flat_map(|it| &it.suitable);
    let mut reasons: Vec<_> = hosts
        .filter_map(|it| Some(format!("{} {}", it.name, busy.get(&it.mac)?)))
        .collect();
    reasons.sort();
    reasons.dedup();
    Error::machine(format!(
        "too few free hosts: {}",
        needs.chain(reasons).collect::<Vec<_>>().join("; ")
    ))
}

pub fn preview(members: &[Context], inventory: &Inventory) -> Result<Vec<String>> {
    let wishes = members
        .iter()
        .map(|cx| Wish::read(cx, inventory))
        .collect::<Result<Vec<_>>>()?;
    let possible = choose(&wishes, &Busy::new());
    let possible = possible.ok_or_else(|| {
        shortage(&wishes, &Busy::new()).hint("Add hosts, or ask for fewer labels.")
    })?;
    let busy = leased(&wishes)?;
    let chosen = choose(&wishes, &busy).unwrap_or(possible);
    let line = |(wish, host): (&Wish<'_>, &&Host)| {
        let mut line = format!(
            "{}: {} ({}, {})",
            wish.cx.identity.instance, host.name, host.address, host.mac
        );
        line.extend(busy.get(&host.mac).map(|it| format!(", which {it}")));
        line.extend(host.take_over.then_some(", even if it is on"));
        let spare = wish.suitable.iter().filter(|it| it.mac != host.mac);
        let spare: Vec<&str> = spare.map(|it| it.name.as_str()).collect();
        line.extend(
            (!spare.is_empty())
                .then(|| format!("; if that is not free, one of {}", spare.join(", "))),
        );
        line
    };
    Ok(wishes.iter().zip(&chosen).map(line).collect())
}

/// Leases a host for each member that has none, and waits up to `lease_timeout` for them all.
pub async fn reserve(
    members: Vec<(&mut State, &Context)>,
    inventory: &Inventory,
    refused: &RefusedLogins,
) -> Result<()> {
    let (mut states, mut wishes) = (Vec::new(), Vec::new());
    for (state, cx) in members {
        let wish = Wish::read(cx, inventory)?;
        match leased_host(cx, &wish.settings, inventory)? {
            Some(host) => note(state, &wish, &host)?,
            None => {
                states.push(state);
                wishes.push(wish);
            }
        }
    }
    let Some(first) = wishes.first() else {
        return Ok(());
    };
    let (started, limit) = (
        Instant::now(),
        first.cx.within(first.settings.lease_timeout.0),
    );
    for attempt in 0.. {
        let Some(shortage) = try_to_lease(&wishes, &mut states, refused).await? else {
            break;
        };
        if started.elapsed() + POLL > limit {
            return Err(shortage.hint(
                "Destroy what has a lease, or raise `lease_timeout`. Switch off a host that is on, or allow it with `take_over: true`.",
            ));
        }
        if attempt == 0 {
            first
                .cx
                .note(format!("{}; waiting", shortage.message))
                .await;
        }
        let pause = tokio::time::sleep(POLL).map(Ok);
        first.cx.bounded("waiting for hosts", pause).await?;
    }
    Ok(())
}

/// Leases all hosts, or none and returns the reason.
async fn try_to_lease(
    wishes: &[Wish<'_>],
    states: &mut [&mut State],
    refused: &RefusedLogins,
) -> Result<Option<Error>> {
    let mut busy = leased(wishes)?;
    'choice: while let Some(hosts) = choose(wishes, &busy) {
        // This comes before the lease, because `destroy` switches a leased host off.
        let checks = wishes.iter().zip(&hosts).map(|(wish, host)| async move {
            let is_on = Controller::new(wish.cx, &wish.settings, host, refused)?
                .is_on()
                .await?;
            Ok::<_, Error>((is_on && !host.take_over).then(|| host.mac.clone()))
        });
        let in_use: Vec<String> = try_join_all(checks).await?.into_iter().flatten().collect();
        if !in_use.is_empty() {
            busy.extend(
                in_use
                    .into_iter()
                    .map(|it| (it, "is switched on, and has no lease".into())),
            );
            continue;
        }
        for (index, (wish, host)) in wishes.iter().zip(&hosts).enumerate() {
            states[index].set(LEASE, wish.leases.file(&host.mac).display().to_string());
            states[index].checkpoint()?;
            if let Some(held) =
                wish.leases
                    .take(&Lease::new(&host.mac, &wish.cx.identity, &wish.cx.root))?
            {
                busy.insert(held.host.clone(), format!("is leased by {}", held.holder()));
                for (wish, state) in wishes.iter().zip(&mut *states) {
                    wish.leases.release(&wish.cx.identity)?;
                    state.remove(LEASE);
                    state.checkpoint()?;
                }
                continue 'choice;
            }
        }
        for ((wish, host), state) in wishes.iter().zip(hosts).zip(states) {
            note(state, wish, host)?;
        }
        return Ok(None);
    }
    Ok(Some(shortage(wishes, &busy)))
}

fn note(state: &mut State, wish: &Wish<'_>, host: &Host) -> Result<()> {
    state.set(LEASE, wish.leases.file(&host.mac).display().to_string());
    state.set("resource_id", host.name.as_str());
    state.set("hostname", host.address.to_string());
    state.set("address", host.address.to_string());
    state.checkpoint()
}

#[cfg(test)]
mod tests {
    use super::assign;

    #[test]
    fn a_member_gives_way_to_one_that_has_no_other_choice() {
        assert_eq!(
            assign(&[vec!["a", "b"], vec!["a", "b"]]).unwrap(),
            ["a", "b"]
        );
        assert_eq!(
            assign(&[vec!["a", "b"], vec!["b", "c"], vec!["a"]]).unwrap(),
            ["b", "c", "a"]
        );
        assert_eq!(assign(&[vec!["a", "b"], vec!["a"], vec!["b"]]), None);
        assert_eq!(assign(&[vec![]]), None);
    }
}
