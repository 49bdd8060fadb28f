//! The rules for single peers and ports, which some drivers take besides the `Links`.
//!
//! Most of them act at the receiver, which sees the link that a packet came over. A delay there also
//! leaves the sender's buffers free, so it costs no throughput.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::link_control::{Effect, Mac, PeerRule};
use banquet_sdk::{Delay, Error, Filter};

use super::network::{Effects, Network, Presence, Rules};
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::link_effect::{LinkEffect, PeerSet};

impl Network<'_> {
    /// Whether peer rules replace the part that `effect` has in the `Links` of its member `own`.
    pub(super) fn uses_peer_rules(
        &self,
        own: usize,
        effect: &LinkEffect,
        all: &Effects<'_>,
    ) -> bool {
        let host = &self.hosts[own];
        if host.is_windows {
            return !effect.cuts_link();
        }
        let Some(interfaces) = &host.addresses.interfaces else {
            return effect.needs_peer_rules();
        };
        if !effect.disturbs() {
            return effect.needs_peer_rules() || (effect.peers.has_sides() && !effect.is_cut);
        }
        // Two delays of one packet would add up, unless they are in the same place.
        self.disturbs_at_receivers
            || !interfaces.can_disturb_outgoing
            || all.iter().any(|(it, fault)| {
                it.disturbs() && it.needs_peer_rules() && fault.concerns(host.name)
            })
    }

    pub(super) fn add_peer_rules(&self, own: usize, effects: &Effects<'_>, rules: &mut Rules) {
        let member = &self.hosts[own];
        let peers = Vec::from_iter((0..self.hosts.len()).filter(|it| *it != own));
        let mut wanted = block_name_servers(member.name, effects);
        for &peer in &peers {
            let mut added = self.filter_packets(own, peer, effects);
            added.extend(self.disturb_packets(own, peer, effects));
            if !added.is_empty() {
                rules
                    .gaps
                    .extend(self.gap(own, peer, &self.own_addresses(own, peer)));
            }
            wanted.extend(
                added
                    .into_iter()
                    .filter(|it| !it.addresses.is_empty() || !it.macs.is_empty()),
            );
        }
        if member.addresses.interfaces.is_some() {
            rules.peer_rules = [self.cut_links(own, &peers, effects), wanted].concat();
        } else if !wanted.is_empty()
            && member.presence == Presence::Running
            && member.external_addresses().next().is_some()
        {
            let name = member.name;
            let message = format!("{name} cannot single out the packets of a peer or a port");
            rules.gaps.push(Error::unsupported(message).hint(
                "That needs the driver sandbox, docker, compose or qemu, and a kernel with nftables. Name both sides, as in `delay A > B`, to leave a member out.",
            ));
        }
    }

    /// The Ethernet addresses by which `own` can recognise `peer`. A virtual one has several owners.
    pub(super) fn macs_of(&self, own: usize, peer: usize) -> Vec<Mac> {
        let is_distinct = |mac: &Mac| {
            self.mac_owners
                .get(mac)
                .is_some_and(|it| it.iter().eq([&peer]))
        };
        let can_recognise = self.hosts[own].addresses.interfaces.is_some();
        self.hosts[peer]
            .macs()
            .filter(|it| can_recognise && is_distinct(it))
            .collect()
    }

    /// The addresses that only `peer` has, as `own` sees them.
    fn own_addresses(&self, own: usize, peer: usize) -> Vec<IpAddr> {
        let is_distinct = |address: &IpAddr| {
            self.hosts[own].addresses.kitchen != Some(*address)
                && self
                    .owners
                    .get(address)
                    .is_some_and(|it| it.iter().eq([&peer]))
        };
        Vec::from_iter(BTreeSet::from_iter(
            self.hosts[peer].external_addresses().filter(is_distinct),
        ))
    }

    /// A rule for the packets from `peer`. If its link is known, an address that may move is left out.
    fn rule_for_link(&self, own: usize, peer: usize, effect: Effect, ports: &[u16]) -> PeerRule {
        let mut rule = PeerRule::new(effect);
        (rule.macs, rule.ports) = (self.macs_of(own, peer), ports.into());
        rule.addresses = self.own_addresses(own, peer);
        if !rule.macs.is_empty() {
            rule.addresses.retain(|it| !self.hosts[peer].may_lose(*it));
        }
        rule
    }

    /// The `Links` have the IP addresses of these peers.
    fn cut_links(&self, own: usize, peers: &[usize], effects: &Effects<'_>) -> Vec<PeerRule> {
        let is_cut = |peer: &usize| {
            effects
                .iter()
                .any(|it| it.0.cuts_link() && self.hits(it, own, *peer))
        };
        let mut incoming = PeerRule::new(Effect::Cut);
        let cut = peers.iter().copied().filter(is_cut);
        incoming.macs = cut.flat_map(|peer| self.macs_of(own, peer)).collect();
        if incoming.macs.is_empty() {
            return Vec::new();
        }
        let mut rules = vec![incoming; 2];
        rules[1].is_outgoing = true;
        if peers
            .iter()
            .all(|it| is_cut(it) || self.hosts[*it].presence == Presence::Off)
        {
            rules.push(PeerRule::new(Effect::Isolate));
        }
        rules
    }

    fn filter_packets(&self, own: usize, peer: usize, effects: &Effects<'_>) -> Vec<PeerRule> {
        let mut rules = Vec::new();
        if self.hosts[own].is_windows {
            return rules;
        }
        for entry @ (effect, fault) in effects {
            let acts_for_peer = self.hosts[peer].is_windows
                && fault.concerns(self.hosts[peer].name)
                && !effect.cuts_link();
            let acts_for_itself = || {
                fault.concerns(self.hosts[own].name) && self.uses_peer_rules(own, effect, effects)
            };
            let Some(action) = effect
                .filter_action()
                .filter(|_| acts_for_peer || acts_for_itself())
            else {
                continue;
            };
            let mut rule = self.rule_for_link(own, peer, action, &effect.ports);
            let is_alone = effect.peers == PeerSet::All;
            if is_alone || self.hits(entry, peer, own) {
                rules.push(rule.clone());
            }
            (rule.is_outgoing, rule.macs) = (true, Vec::new());
            if is_alone {
                // The peer has no rule that would catch the packets to its other addresses.
                rule.addresses = self.own_addresses(own, peer);
                rules.push(rule);
            } else if (acts_for_peer
                || effect.acts_at_both_ends()
                || self.hosts[peer].addresses.is_starting)
                && self.hits(entry, own, peer)
            {
                // This also holds while the peer starts without its rules.
                rules.push(rule);
            }
        }
        rules
    }

    /// One rule for each port that a fault names, and then one for all other packets.
    fn disturb_packets(&self, own: usize, peer: usize, effects: &Effects<'_>) -> Vec<PeerRule> {
        let acting = effects.iter().filter(|it| {
            it.0.disturbs()
                && self.hits(it, peer, own)
                && self.uses_peer_rules(peer, &it.0, effects)
        });
        let acting = Vec::from_iter(acting.map(|(effect, _)| effect));
        let ports = BTreeSet::from_iter(acting.iter().flat_map(|it| it.ports.iter().copied()));
        let merge = |port: Option<u16>| {
            let applies = |it: &&LinkEffect| {
                it.ports.is_empty() || port.is_some_and(|port| it.ports.contains(&port))
            };
            let selected = Vec::from_iter(acting.iter().copied().filter(applies));
            (!selected.is_empty()).then(|| {
                self.rule_for_link(own, peer, merge_disturbances(&selected), port.as_slice())
            })
        };
        ports
            .into_iter()
            .map(Some)
            .chain([None])
            .filter_map(merge)
            .collect()
    }

    /// Whether a fault acts on the packets that one host sends to another.
    fn hits(&self, (effect, fault): &(LinkEffect, &LedgerEntry), from: usize, to: usize) -> bool {
        let [from, to] = [from, to].map(|host| fault.group_of(self.hosts[host].name));
        match effect.peers {
            PeerSet::All => from.is_some(),
            PeerSet::OtherGroups => from.is_some() && to.is_some() && from != to,
            PeerSet::FirstGroup => (from, to) == (Some(0), Some(1)),
            PeerSet::NameServers => false,
        }
    }
}

/// For name servers on other ports than the usual one.
fn block_name_servers(instance: &str, effects: &Effects<'_>) -> Vec<PeerRule> {
    let mut rules = Vec::new();
    for (effect, fault) in effects {
        if effect.peers == PeerSet::NameServers
            && !effect.ports.is_empty()
            && fault.concerns(instance)
        {
            rules.extend([false, true].map(|is_outgoing| {
                let mut rule = PeerRule::new(Effect::Lose(100.0));
                (rule.is_outgoing, rule.ports) = (is_outgoing, effect.ports.clone());
                rule
            }));
        }
    }
    rules
}

/// The largest value of each kind acts.
fn merge_disturbances(effects: &[&LinkEffect]) -> Effect {
    let (mut duplicate, mut reorder, mut corrupt) = (0.0, 0.0, 0.0);
    for filter in effects.iter().filter_map(|it| it.filter) {
        match filter {
            Filter::Duplicate(percent) => duplicate = percent.max(duplicate),
            Filter::Reorder(percent) => reorder = percent.max(reorder),
            Filter::Corrupt(percent) => corrupt = percent.max(corrupt),
            _ => {}
        }
    }
    let longest = effects
        .iter()
        .filter_map(|it| it.delay)
        .max_by_key(|it| it.by);
    let delay = longest.unwrap_or(Delay {
        by: Duration::ZERO,
        jitter: Duration::ZERO,
    });
    Effect::Disturb {
        delay,
        duplicate,
        reorder,
        corrupt,
    }
}
