//! Turns the faults in force and the addresses of all members into the rules of one member: here its
//! `Links`, and in `peers` what those cannot express. These are pure functions.

mod network;
mod peers;

use std::collections::{BTreeSet, HashSet};
use std::net::{IpAddr, Ipv4Addr};

use banquet_sdk::{Delay, Filter};

use super::link_effect::{LinkEffect, PeerSet};
use crate::run::fault::entry::LedgerEntry;
use network::Effects;
pub(super) use network::{Host, Network, Presence, Rules};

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

impl Network<'_> {
    /// The rules that `faults` give to `instance`.
    pub(crate) fn rules_of(&self, instance: &str, faults: &[LedgerEntry]) -> Rules {
        let mut rules = Rules::default();
        let Some(own) = self.hosts.iter().position(|it| it.name == instance) else {
            return rules;
        };
        let (all, mut effects) = (list_effects(faults), list_effects(faults));
        self.add_peer_rules(own, &all, &mut rules);
        effects
            .retain(|(it, fault)| fault.concerns(instance) && !self.uses_peer_rules(own, it, &all));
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
        if !self.macs_of(own, peer).is_empty() {
            // The link itself is cut.
            return addresses.retain(|it| !host.may_lose(*it));
        }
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
}

/// Whether `fault` needs the addresses of `instance`.
pub(super) fn involves(fault: &LedgerEntry, instance: &str) -> bool {
    fault
        .link_effect()
        .is_some_and(|it| it.peers == PeerSet::All || fault.concerns(instance))
}

fn list_effects(faults: &[LedgerEntry]) -> Vec<(LinkEffect, &LedgerEntry)> {
    faults
        .iter()
        .filter_map(|it| Some((it.link_effect()?, it)))
        .collect()
}

/// The filter of one fault on `instance` for an address of `peer`.
fn peer_filter(
    (effect, fault): &(LinkEffect, &LedgerEntry),
    instance: &str,
    peer: &str,
    address: IpAddr,
) -> Option<SidedFilter> {
    let make_filter = effect.peer_filter.as_ref()?;
    let sides = || fault.group_of(peer).zip(fault.group_of(instance));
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

    use banquet_sdk::link_control::{Effect, Interfaces};

    use super::*;
    use crate::run::fault::address_book::Addresses;
    use crate::steps::tests::stored_fault;

    fn wanted(instance: &str, faults: &[LedgerEntry]) -> Wanted {
        let mut effects = list_effects(faults);
        effects.retain(|it| it.1.concerns(instance));
        combine_effects(instance, &effects)
    }

    fn broken(step: &str, groups: &[&[&str]]) -> LedgerEntry {
        let group = |group: &&[&str]| group.iter().map(|it| (*it).to_owned()).collect();
        LedgerEntry::new(crate::state::Broken {
            id: 1,
            step: String::new(),
            fault: stored_fault(step),
            groups: groups.iter().map(group).collect(),
            since: jiff::Timestamp::UNIX_EPOCH,
        })
    }

    #[test]
    fn a_cut_is_between_groups_and_not_within() {
        let cuts = [
            broken("partition a | b", &[&["a"], &["b", "c"]]),
            broken("partition a | b", &[&["b"], &["d", "a"]]),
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
        let delay = |by| broken(&format!("delay a, by: {by}us"), &[&["a"]]);
        let drop = |percent| broken(&format!("drop a, percent: {percent}"), &[&["a"]]);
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
            is_windows: false,
        }
    }

    fn cut_a_from_b(hosts: Vec<Host<'_>>) -> Rules {
        Network::new(hosts).rules_of("a", &[broken("partition a | b", &[&["a"], &["b"]])])
    }

    fn drop_a(hosts: Vec<Host<'_>>) -> Rules {
        let fault = broken("drop a, percent: 5", &[&["a"]]);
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
        let faults = [broken("partition a | b", &[&["a"], &["b"]])];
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

    /// A member of a driver that takes peer rules. Each of `macs` is one byte, six times.
    fn linked<'a>(name: &'a str, listed: &str, macs: &[u8]) -> Host<'a> {
        let (mut host, mut interfaces) = (host(name, listed), Interfaces::default());
        interfaces.macs = macs.iter().map(|it| [*it; 6]).collect();
        host.addresses.interfaces = Some(interfaces);
        host
    }

    #[test]
    fn cut_of_a_link_leaves_out_floating_and_virtual_addresses() {
        let rules = cut_a_from_b(vec![
            linked("a", "10.0.0.1 10.1.0.1", &[1, 9]),
            linked("b", "10.0.0.2 10.1.0.2", &[2, 9]),
            linked("c", "10.0.0.3", &[3]),
        ]);
        assert_eq!(rules.links.cut, addresses("10.0.0.2"));
        let cuts = Vec::from_iter(rules.peer_rules.into_iter().map(|it| (it.effect, it.macs)));
        assert_eq!(cuts, vec![(Effect::Cut, vec![[2; 6]]); 2]);
    }

    #[test]
    fn delay_avoids_netem_if_all_members_can_hold_packets() {
        let holding = |name, address, mac| {
            let mut host = linked(name, address, &[mac]);
            let interfaces = host.addresses.interfaces.as_mut().unwrap();
            interfaces.can_disturb_outgoing = true;
            interfaces.prefers_disturbing_incoming = true;
            host
        };
        let stopped = || Host {
            presence: Presence::Off,
            ..host("c", "10.0.0.3")
        };
        let mut never_listed = stopped();
        never_listed.addresses.listed.clear();
        let faults = [broken("delay a, by: 5us", &[&["a"]])];
        for (third, is_held) in [
            (holding("c", "10.0.0.3", 3), true),
            (host("c", "127.0.0.1"), true),
            (never_listed, true),
            (linked("c", "10.0.0.3", &[3]), false),
            (host("c", "10.0.0.3"), false),
            (stopped(), false),
        ] {
            let case = format!("{third:?}");
            let network = Network::new(vec![
                holding("a", "10.0.0.1", 1),
                holding("b", "10.0.0.2", 2),
                third,
            ]);
            let [a, b, c] = ["a", "b", "c"].map(|name| network.rules_of(name, &faults));
            assert_eq!(a.links.delay.is_none(), is_held, "{case}");
            assert_eq!(b.peer_rules.len(), usize::from(is_held), "{case}");
            assert!(c.gaps.is_empty(), "{case}");
        }
    }

    #[test]
    fn delay_towards_another_driver_needs_netem() {
        let faults = [5, 9].map(|by| broken(&format!("delay a, by: {by}us"), &[&["a"]]));
        for has_netem in [true, false] {
            let mut sender = linked("a", "10.0.0.1", &[1]);
            sender
                .addresses
                .interfaces
                .as_mut()
                .unwrap()
                .can_disturb_outgoing = has_netem;
            let network = Network::new(vec![
                sender,
                linked("b", "10.0.0.2", &[2]),
                host("c", "10.0.0.3"),
            ]);
            let [a, b, c] = ["a", "b", "c"].map(|it| network.rules_of(it, &faults));
            assert_eq!(a.links.delay.is_some(), has_netem);
            let is_held = matches!(&b.peer_rules[..], [rule] if matches!(rule.effect, Effect::Disturb { delay, .. } if delay.by.as_micros() == 9));
            assert_eq!(is_held, !has_netem);
            assert_eq!(c.gaps.is_empty(), has_netem);
        }
    }

    #[test]
    fn linux_sets_faults_for_its_windows_peer() {
        let windows = Host {
            is_windows: true,
            ..host("a", "10.0.0.1")
        };
        let network = Network::new(vec![windows, linked("b", "10.0.0.2", &[2])]);
        let alone: &[&[&str]] = &[&["a"]];
        let a_first: &[&[&str]] = &[&["a"], &["b"]];
        let b_first: &[&[&str]] = &[&["b"], &["a"]];
        for (step, groups, are_outgoing) in [
            ("partition a > b", a_first, &[false][..]),
            ("partition b > a", b_first, &[true]),
            ("partition a | b, port: 80", a_first, &[false, true]),
            ("drop a, percent: 5", alone, &[false, true]),
            ("limit a | b, rate: 1KB", a_first, &[false, true]),
            ("reset b > a", b_first, &[true]),
            ("delay a, by: 1s", alone, &[false]),
            ("delay a > b, by: 1s", a_first, &[false]),
        ] {
            let faults = [broken(step, groups)];
            let [a, b] = ["a", "b"].map(|name| network.rules_of(name, &faults));
            assert!(a.links.is_empty() && a.peer_rules.is_empty(), "{step}");
            assert!(a.gaps.is_empty() && b.gaps.is_empty(), "{step}");
            let directions = b.peer_rules.iter().map(|rule| rule.is_outgoing);
            assert_eq!(directions.collect::<Vec<_>>(), are_outgoing, "{step}");
            assert_eq!(b.peer_rules[0].addresses, addresses("10.0.0.1"), "{step}");
        }
    }

    #[test]
    fn one_way_cut_filters_every_address_of_the_sender() {
        let network = Network::new(vec![host("a", "10.0.0.1 fd00::1"), host("b", "10.0.0.2")]);
        let faults = [broken("partition a > b", &[&["a"], &["b"]])];
        let senders = addresses("10.0.0.1 fd00::1").into_iter();
        let expected: Vec<_> = senders.map(|it| Filter::Lose(it, 100.0)).collect();
        assert_eq!(network.rules_of("b", &faults).links.filters, expected);
        assert!(network.rules_of("a", &faults).links.is_empty());
    }
}
