//! Assigns the addresses of a cluster, so that no other cluster on the workstation has them.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use banquet_sdk::{Context, Peers, Result};

use crate::environment::Environment;
use crate::leases::{Lease, Leases};
use crate::network::Network;
use crate::settings::{ClusterNetwork, Settings};
use crate::vagrantfile;

/// Gives this member and its peers addresses in the cluster's network, if it has one. The caller
/// holds `environment` alone.
pub async fn assign(
    cx: &Context,
    settings: &Settings,
    environment: &Environment,
    peers: &Peers,
) -> Result<()> {
    let known = environment.network()?;
    let unleased = BTreeSet::new();
    let choose = |leased| Network::choose(settings, &cx.identity, leased);
    let Some(mut network) = known.clone().or_else(|| choose(&unleased)) else {
        return Ok(());
    };
    let host_name = settings.host_name(cx);
    // Docker refuses a network that overlaps with another, so it needs no leases.
    if settings.is_docker() {
        network.seat(peers, cx, host_name.as_deref(), &unleased)?;
        return environment.save_network(&network);
    }

    let leases = Leases::lock(cx, settings).await?;
    let others = leases.others(&network.name, environment)?;
    let leased = others.iter().flat_map(|it| &it.addresses);
    let leased: BTreeSet<Ipv4Addr> = leased.copied().collect();
    if known.is_none() {
        network = choose(&leased).unwrap_or(network);
    }
    network.seat(peers, cx, host_name.as_deref(), &leased)?;
    let mut lease = leases.get(&network.name)?;
    lease.environment.clone_from(&environment.root);
    lease.addresses.extend(network.addresses());
    let fixed = vagrantfile::fixed_addresses(settings);
    lease.addresses.extend(&fixed);
    leases.save(&network.name, &lease)?;
    environment.save_network(&network)?;
    drop(leases);

    let is_given = matches!(settings.cluster_network, ClusterNetwork::Given(_));
    let neighbour = holder(&others, |address| network.subnet.contains(address));
    if let Some(other) = neighbour.filter(|_| is_given && known.is_none()) {
        let subnet = network.subnet;
        let note = format!("{subnet} is shared with {other}: the members get other addresses");
        cx.note(note).await;
    }
    for address in fixed {
        if let Some(other) = holder(&others, |it| it == address) {
            cx.note(format!("{address} of `network` is also used by {other}"))
                .await;
        }
    }
    Ok(())
}

/// Describes the first cluster that has a matching address.
fn holder(leases: &[Lease], matches: impl Fn(Ipv4Addr) -> bool) -> Option<String> {
    let has_match = |lease: &&Lease| lease.addresses.iter().copied().any(&matches);
    let lease = leases.iter().find(has_match)?;
    Some(format!("the cluster in {}", lease.environment.display()))
}
