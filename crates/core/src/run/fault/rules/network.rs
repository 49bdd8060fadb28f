//! The members as network faults see them, and who has which address.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::net::IpAddr;

use banquet_sdk::link_control::{Mac, PeerRule};
use banquet_sdk::{Error, Links};

use crate::run::fault::address_book::Addresses;
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::link_effect::LinkEffect;

pub(super) type Effects<'a> = [(LinkEffect, &'a LedgerEntry)];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::run::fault) enum Presence {
    Running,
    Paused,
    Off,
}

/// A living member.
#[derive(Debug)]
pub(in crate::run::fault) struct Host<'a> {
    pub name: &'a str,
    pub addresses: Addresses,
    pub presence: Presence,
    pub is_workstation: bool,
    /// Its firewall only cuts whole links. Its peers have the rules of all other faults.
    pub is_windows: bool,
}

impl Host<'_> {
    /// The addresses that another machine could use, the primary ones first. They may repeat.
    pub(super) fn external_addresses(&self) -> impl Iterator<Item = IpAddr> {
        let all = self.addresses.primary.iter().chain(&self.addresses.listed);
        all.copied()
            .filter(|it| !it.is_loopback() && !it.is_unspecified() && !it.is_multicast())
    }

    /// Whether `address` may be a virtual one, which a failover moves to another member.
    pub(super) fn may_lose(&self, address: IpAddr) -> bool {
        let is_link_local = matches!(address, IpAddr::V6(it) if it.is_unicast_link_local());
        let is_assigned = self
            .addresses
            .interfaces
            .iter()
            .any(|it| it.assigned.contains(&address));
        !is_link_local && !is_assigned && !self.addresses.primary.contains(&address)
    }

    /// Whether the packets to it are better delayed by their senders. A member that is switched off must keep
    /// its answer, because the rules of the others are not set again then.
    fn prefers_disturbing_senders(&self) -> bool {
        if let Some(interfaces) = &self.addresses.interfaces {
            return !interfaces.prefers_disturbing_incoming;
        }
        let is_unknown = self.addresses.is_starting || self.addresses.listed.is_empty();
        self.is_workstation || (!is_unknown && self.external_addresses().next().is_some())
    }

    pub(super) fn macs(&self) -> impl Iterator<Item = Mac> {
        self.addresses
            .interfaces
            .iter()
            .flat_map(|it| it.macs.iter().copied())
    }
}

/// The rules of one member.
#[derive(Debug, Default)]
pub(in crate::run::fault) struct Rules {
    pub links: Links,
    pub peer_rules: Vec<PeerRule>,
    /// The addresses in `links`, by peer.
    pub peer_addresses: Vec<Vec<IpAddr>>,
    /// Why the rules leave traffic with some peers untouched.
    pub gaps: Vec<Error>,
}

/// All living members.
pub(in crate::run::fault) struct Network<'a> {
    pub(super) hosts: Vec<Host<'a>>,
    /// Indices of hosts.
    pub(super) owners: HashMap<IpAddr, BTreeSet<usize>>,
    pub(super) mac_owners: HashMap<Mac, BTreeSet<usize>>,
    /// Whether the receivers delay packets even if their sender could.
    pub(super) disturbs_at_receivers: bool,
}

impl<'a> Network<'a> {
    pub fn new(hosts: Vec<Host<'a>>) -> Self {
        Self {
            owners: find_owners(&hosts, |it| it.external_addresses().collect()),
            mac_owners: find_owners(&hosts, |it| it.macs().collect()),
            disturbs_at_receivers: !hosts.iter().any(Host::prefers_disturbing_senders),
            hosts,
        }
    }

    /// Why rules on `own` for `addresses` do not cover the traffic with `peer`.
    pub(super) fn gap(&self, own: usize, peer: usize, addresses: &[IpAddr]) -> Option<Error> {
        let (member, host) = (&self.hosts[own], &self.hosts[peer]);
        let (own, peer) = (member.name, host.name);
        if member.addresses.is_pretended || host.presence == Presence::Off {
            return None;
        }
        let is_kitchen = |address: &IpAddr| member.addresses.kitchen == Some(*address);
        let message = if host.is_workstation {
            format!("{peer} is the workstation, which must still reach {own}")
        } else if let Some(address) = host.external_addresses().find(is_kitchen) {
            format!("the kitchen reaches {own} from {address}, which is an address of {peer}")
        } else {
            let shared = host.external_addresses().next();
            let shared = shared.filter(|_| addresses.is_empty())?;
            format!("{peer} has no address of its own: another member has {shared} too")
        };
        let hint = format!(
            "Give {peer} a machine and an address of its own, or use `partition` or `drop A | B` without it."
        );
        Some(Error::unsupported(message).hint(hint))
    }
}

/// The former address of a member that is off belongs to whoever has it now.
fn find_owners<T: Eq + Hash>(
    hosts: &[Host<'_>],
    list: fn(&Host<'_>) -> Vec<T>,
) -> HashMap<T, BTreeSet<usize>> {
    let mut owners: HashMap<T, BTreeSet<usize>> = HashMap::new();
    let is_off = |index: &usize| hosts[*index].presence == Presence::Off;
    let (off, on): (Vec<_>, Vec<_>) = (0..hosts.len()).partition(is_off);
    for index in on.into_iter().chain(off) {
        for address in list(&hosts[index]) {
            let owners = owners.entry(address).or_default();
            if !is_off(&index) || owners.iter().all(is_off) {
                owners.insert(index);
            }
        }
    }
    owners
}
