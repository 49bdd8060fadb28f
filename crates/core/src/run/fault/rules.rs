//! Turns the faults in force and the addresses of all members into the [`Links`] of one member.
//! These are pure functions.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::net::{IpAddr, Ipv4Addr};

use banquet_sdk::{Delay, Error, Filter, Links};

use super::link_effect::{LinkEffect, PeerSet};
use crate::run::fault::address_book::Addresses;
use crate::state::Broken;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    Running,
    Paused,
    Off,
}

/// A living member.
#[derive(Debug)]
pub(super) struct Host<'a> {
    pub name: &'a str,
    pub addresses: Addresses,
    pub presence: Presence,
    pub is_workstation: bool,
}

impl Host<'_> {
    /// The addresses that another machine could use, the primary ones first. They may repeat.
    fn external_addresses(&self) -> impl Iterator<Item = IpAddr> {
        let all = self.addresses.primary.iter().chain(&self.addresses.listed);
        all.copied()
            .filter(|it| !it.is_loopback() && !it.is_unspecified() && !it.is_multicast())
    }

    /// Whether `address` may be a virtual one, which a failover moves to another member.
    fn may_lose(&self, address: IpAddr) -> bool {
        let is_link_local = matches!(address, IpAddr::V6(it) if it.is_unicast_link_local());
        !is_link_local && !self.addresses.primary.contains(&address)
    }
}

/// The rules of one member.
#[derive(Debug, Default)]
pub(super) struct Rules {
    pub links: Links,
    /// The addresses in `links`, by peer.
    pub peer_addresses: Vec<Vec<IpAddr>>,
    /// Why the rules leave traffic with some peers untouched.
    pub gaps: Vec<Error>,
}

/// The faults that apply to packets between a member and one peer.
#[derive(Debug, Default, PartialEq)]
struct Treatment {
    is_cut: bool,
    /// Whether delays and losses apply.
    is_degraded: bool,
    /// The filters for this peer, with a placeholder for its address.
    filters: Vec<SidedFilter>,
}

/// With the groups of the peer and of the member, if the fault has sides.
type SidedFilter = (Filter, Option<(usize, usize)>);

/// All living members, and who has which address.
pub(super) struct Network<'a> {
    hosts: Vec<Host<'a>>,
    /// Indices of hosts. The former address of a member that is off belongs to whoever has it now.
    owners: HashMap<IpAddr, BTreeSet<usize>>,
}

impl<'a> Network<'a> {
    pub fn new(hosts: Vec<Host<'a>>) -> Self {
        let mut owners: HashMap<IpAddr, BTreeSet<usize>> = HashMap::new();
        let is_off = |index: &usize| hosts[*index].presence == Presence::Off;
        let (off, on): (Vec<_>, Vec<_>) = (0..hosts.len()).partition(is_off);
        for index in on.into_iter().chain(off) {
            for address in hosts[index].external_addresses() {
                let owners = owners.entry(address).or_default();
                if !is_off(&index) || owners.iter().all(is_off) {
                    owners.insert(index);
                }
            }
        }
        Self { hosts, owners }
    }

    /// The rules that `faults` give to `instance`.
    pub fn rules_of(&self, instance: &str, faults: &[Broken]) -> Rules {
        let mut rules = Rules::default();
        let Some(own) = self.hosts.iter().position(|it| it.name == instance) else {
            return rules;
        };
        let effects = effects_on(instance, faults);
        let wanted = combine_effects(instance, &effects);
        let filters = effects.iter().filter_map(|it| it.0.filter);
        rules.links.filters = filters.collect();
        (rules.links.delay, rules.links.drop) = (wanted.delay, wanted.drop);
        let treat = |peer: &Host<'_>| treatment(instance, peer.name, &wanted, &effects);
        let treatments: Vec<Treatment> = self.hosts.iter().map(treat).collect();
        // An address that is listed twice would lose twice as many packets.
        let mut seen = HashSet::new();
        for (peer, treatment) in treatments.iter().enumerate() {
            if *treatment == Treatment::default() {
                continue;
            }
            let mut addresses = self.addresses_for(own, peer, &treatments);
            rules.gaps.extend(self.gap(own, peer, &addresses));
            if treatment.is_cut {
                self.leave_to_peer(own, peer, &mut addresses);
            }
            if !self.hosts[own].addresses.is_pretended {
                addresses.retain(|address| seen.insert(*address));
            }
            for effect in &effects {
                let filter = |it: &IpAddr| {
                    Some(peer_filter(effect, instance, self.hosts[peer].name, *it)?.0)
                };
                rules
                    .links
                    .filters
                    .extend(addresses.iter().filter_map(filter));
            }
            if treatment.is_cut {
                rules.links.cut.extend(&addresses);
            } else if treatment.is_degraded {
                rules.links.peers.extend(&addresses);
            }
            rules.peer_addresses.push(addresses);
        }
        rules
    }

    /// The addresses of `peer` whose rules on `own` hit neither the kitchen, nor `own` itself, nor
    /// a member that is to be treated differently.
    fn addresses_for(&self, own: usize, peer: usize, treatments: &[Treatment]) -> Vec<IpAddr> {
        let (member, host) = (&self.hosts[own].addresses, &self.hosts[peer]);
        let is_distinct = |address: &IpAddr| {
            self.owners.get(address).is_some_and(|owners| {
                let is_alike = |owner: &usize| treatments[*owner] == treatments[peer];
                owners.contains(&peer) && owners.iter().all(is_alike)
            })
        };
        if member.is_pretended {
            let listed = host.addresses.listed.iter();
            let more = listed.filter(|it| !host.addresses.primary.contains(it) && is_distinct(it));
            return host.addresses.primary.iter().chain(more).copied().collect();
        }
        host.external_addresses()
            .filter(|address| is_distinct(address) && member.kitchen != Some(*address))
            .collect()
    }

    /// In a partition both members have rules, and one complete list blocks everything. So an
    /// address that may move is left to the rules of its owner if those are complete without such
    /// addresses. After a failover, the members on its new side then reach it.
    fn leave_to_peer(&self, own: usize, peer: usize, addresses: &mut Vec<IpAddr>) {
        let (member, host) = (&self.hosts[own], &self.hosts[peer]);
        if host.presence != Presence::Running {
            return;
        }
        let is_shared = |it: &IpAddr| self.owners.get(it).is_some_and(|it| it.contains(&peer));
        let movable: Vec<IpAddr> = member
            .external_addresses()
            .filter(|it| member.may_lose(*it) && !is_shared(it))
            .collect();
        let is_needed = |it: &IpAddr| movable.iter().any(|own| own.is_ipv4() == it.is_ipv4());
        let has_fixed = addresses.iter().any(|it| !host.may_lose(*it));
        addresses.retain(|it| !has_fixed || !host.may_lose(*it) || is_needed(it));
    }

    /// Why rules on `own` for `addresses` do not cover the traffic with `peer`.
    fn gap(&self, own: usize, peer: usize, addresses: &[IpAddr]) -> Option<Error> {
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

/// Whether `fault` needs the addresses of `instance`.
pub(super) fn involves(fault: &Broken, instance: &str) -> bool {
    fault
        .link_effect()
        .is_some_and(|it| it.peers == PeerSet::All || fault.concerns(instance))
}

type Effects<'a> = [(LinkEffect, &'a Broken)];

fn effects_on<'a>(instance: &str, faults: &'a [Broken]) -> Box<Effects<'a>> {
    let own = faults.iter().filter(|it| it.concerns(instance));
    own.filter_map(|it| Some((it.link_effect()?, it))).collect()
}

/// The filter of one fault on `instance` for an address of `peer`.
fn peer_filter(
    (effect, fault): &(LinkEffect, &Broken),
    instance: &str,
    peer: &str,
    address: IpAddr,
) -> Option<SidedFilter> {
    let make_filter = effect.peer_filter.as_ref()?;
    let side = |name: &str| {
        fault
            .groups
            .iter()
            .position(|group| group.iter().any(|it| it == name))
    };
    let sides = || side(peer).zip(side(instance));
    let sides = match effect.peers {
        PeerSet::All => None,
        PeerSet::OtherGroups => Some(sides().filter(|(from, to)| from != to)?),
        PeerSet::FirstGroup => Some(sides().filter(|it| *it == (0, 1))?),
        PeerSet::NameServers => return None,
    };
    Some((make_filter(address), sides))
}

fn treatment(instance: &str, peer: &str, wanted: &Wanted, effects: &Effects<'_>) -> Treatment {
    let mut treatment = Treatment::default();
    if peer == instance {
        return treatment;
    }
    treatment.is_cut = wanted.cut.contains(peer);
    treatment.is_degraded = wanted.delay.is_some() || wanted.drop.is_some();
    for effect in effects {
        let filter = peer_filter(effect, instance, peer, Ipv4Addr::UNSPECIFIED.into());
        treatment.filters.extend(filter);
        treatment.is_degraded |= effect.0.filter.is_some() && effect.0.peers == PeerSet::All;
    }
    treatment
}

/// What is wrong with links, members by name.
#[derive(Debug, Default, PartialEq)]
struct Wanted {
    cut: BTreeSet<String>,
    delay: Option<Delay>,
    drop: Option<f64>,
}

/// Of several delays or losses on `instance`, the largest applies.
fn combine_effects(instance: &str, effects: &Effects<'_>) -> Wanted {
    let mut wanted = Wanted::default();
    for (effect, broken) in effects {
        if effect.is_cut {
            let others = broken.groups.iter();
            let others = others.filter(|group| !group.iter().any(|it| it == instance));
            wanted.cut.extend(others.flatten().cloned());
        }
        if let Some(delay) = effect.delay
            && wanted.delay.is_none_or(|it| it.by < delay.by)
        {
            wanted.delay = Some(delay);
        }
        wanted.drop = wanted.drop.into_iter().chain(effect.loss).reduce(f64::max);
    }
    wanted
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::matrix::Packets;
    use crate::state::Damage;

    fn wanted(instance: &str, faults: &[Broken]) -> Wanted {
        combine_effects(instance, &effects_on(instance, faults))
    }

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

    fn addresses(text: &str) -> Vec<IpAddr> {
        let words = text.split_whitespace();
        words.map(|it| it.parse().unwrap()).collect()
    }

    /// A running member. The first of `listed` is its primary address.
    fn host<'a>(name: &'a str, listed: &str) -> Host<'a> {
        let listed = addresses(listed);
        Host {
            name,
            addresses: Addresses {
                primary: listed[..1].into(),
                listed,
                ..Addresses::default()
            },
            presence: Presence::Running,
            is_workstation: false,
        }
    }

    fn cut_a_from_b(hosts: Vec<Host<'_>>) -> Rules {
        Network::new(hosts).rules_of("a", &[broken(Damage::Cut, &[&["a"], &["b"]])])
    }

    fn drop_a(hosts: Vec<Host<'_>>) -> Rules {
        let fault = broken(Damage::Drop { percent: 5.0 }, &[&["a"]]);
        Network::new(hosts).rules_of("a", &[fault])
    }

    #[test]
    fn cut_covers_all_families_but_not_loopback_or_a_shared_nat_address() {
        let rules = cut_a_from_b(vec![
            host("a", "10.0.0.1 127.0.0.1 10.0.2.15 10.1.0.1 fd00::1 fe80::1"),
            host("b", "10.0.0.2 ::1 10.0.2.15 10.1.0.2 fd00::2 fe80::2"),
        ]);
        assert_eq!(
            rules.links.cut,
            addresses("10.0.0.2 10.1.0.2 fd00::2 fe80::2")
        );
        assert!(rules.gaps.is_empty());
    }

    #[test]
    fn address_of_several_peers_counts_once_and_only_if_all_are_affected() {
        let hosts = || {
            vec![
                host("a", "10.0.0.1 10.1.0.1"),
                host("b", "10.0.0.2 10.0.0.9"),
                host("c", "10.0.0.3 10.0.0.9"),
            ]
        };
        assert_eq!(cut_a_from_b(hosts()).links.cut, addresses("10.0.0.2"));
        let all = addresses("10.0.0.2 10.0.0.9 10.0.0.3");
        assert_eq!(drop_a(hosts()).links.peers, all);
    }

    #[test]
    fn virtual_address_is_blocked_by_its_owner_so_that_it_can_move() {
        let network = Network::new(vec![host("a", "10.0.0.1"), host("b", "10.0.0.2 10.0.0.9")]);
        let faults = [broken(Damage::Cut, &[&["a"], &["b"]])];
        let cut = |name| network.rules_of(name, &faults).links.cut;
        assert_eq!(cut("a"), addresses("10.0.0.2"));
        assert_eq!(cut("b"), addresses("10.0.0.1"));
    }

    #[test]
    fn former_address_of_a_stopped_member_belongs_to_its_new_owner() {
        let stopped = Host {
            presence: Presence::Off,
            ..host("b", "10.0.0.2 fd00::2")
        };
        let rules = cut_a_from_b(vec![host("a", "10.0.0.1"), stopped, host("c", "10.0.0.2")]);
        assert_eq!(rules.links.cut, addresses("fd00::2"));
        assert!(rules.gaps.is_empty());
    }

    #[test]
    fn peers_that_cannot_be_covered_are_reported() {
        let mut behind_b = host("a", "10.0.0.1");
        behind_b.addresses.kitchen = Some([10, 0, 0, 2].into());
        let workstation = Host {
            is_workstation: true,
            ..host("b", "127.0.0.1")
        };
        let nat = |name| host(name, "127.0.0.1 10.0.2.15");
        for (hosts, reason) in [
            (vec![behind_b, host("b", "10.0.0.2")], "from 10.0.0.2"),
            (vec![host("a", "10.0.0.1"), workstation], "the workstation"),
            (vec![nat("a"), nat("b")], "has 10.0.2.15 too"),
        ] {
            let rules = drop_a(hosts);
            assert!(rules.links.is_empty(), "{rules:?}");
            assert!(rules.gaps[0].message.contains(reason), "{rules:?}");
        }
    }

    #[test]
    fn peer_without_a_network_needs_no_rules() {
        let rules = drop_a(vec![host("a", "10.0.0.1"), host("b", "127.0.0.1")]);
        assert!(rules.links.is_empty() && rules.gaps.is_empty(), "{rules:?}");
    }

    #[test]
    fn one_way_cut_filters_every_address_of_the_sender() {
        let network = Network::new(vec![host("a", "10.0.0.1 fd00::1"), host("b", "10.0.0.2")]);
        let fault = Packets::OneWay(100.0);
        let faults = [broken(Damage::Packets { fault }, &[&["a"], &["b"]])];
        let senders = addresses("10.0.0.1 fd00::1").into_iter();
        let expected: Vec<_> = senders.map(|it| Filter::Lose(it, 100.0)).collect();
        assert_eq!(network.rules_of("b", &faults).links.filters, expected);
        assert!(network.rules_of("a", &faults).links.is_empty());
    }
}
