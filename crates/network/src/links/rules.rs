//! Turns [`Links`] into the ordered list of rules that every back end translates: the script, the
//! firewall of Windows, the netlink messages and QEMU's switch.
//!
//! The enums are exhaustive, so that the compiler names each back end that must translate a new
//! variant. Add its effect to `tests/kit/src/network_faults/scenarios.rs`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::link_control::{Effect, Mac, PeerRule};
use banquet_sdk::{Delay, Filter, Links};

use super::limits::SharedLimit;

/// A limit lets this many bytes pass at once, in addition to those of one second. A kernel hands
/// over up to 64 KiB as one packet.
pub const BURST_BYTES: u32 = 64 << 10;

/// The most packets that wait in a [`Queue`], as in a packet holder.
pub(super) const QUEUE_PACKETS: u32 = 100_000;

const DNS_PORT: u16 = 53;
/// The ICMPv6 types of neighbour solicitations and advertisements.
const NEIGHBOUR_DISCOVERY: [u8; 2] = [135, 136];
/// Packets can only overtake others that wait.
const REORDER_DELAY: Duration = Duration::from_millis(10);

/// A packet visits the rules in order, until one accepts, drops or resets it.
#[derive(Clone, Debug, PartialEq)]
pub struct Rule {
    pub direction: Direction,
    pub remote: Remote,
    pub traffic: Traffic,
    pub action: Action,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Incoming,
    Outgoing,
}

impl Direction {
    pub const BOTH: [Self; 2] = [Self::Incoming, Self::Outgoing];
}

/// The source of an incoming packet, or the destination of an outgoing one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remote {
    Any,
    /// The machine itself, at an address other than a loopback address.
    Itself,
    /// At least one address.
    Addresses(Vec<IpAddr>),
    /// A peer, by one of its Ethernet or IP addresses. It has at least one of the former.
    Link {
        macs: Vec<Mac>,
        addresses: Vec<IpAddr>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Traffic {
    /// All IP packets.
    All,
    /// All frames of a [`Remote::Link`], also ARP. They are always dropped.
    Frames,
    /// Outgoing frames from another Ethernet address than that of the device. They are always dropped.
    VirtualSource,
    /// TCP and UDP from or to this port.
    Port(u16),
    /// Messages of this type.
    Icmpv6(u8),
    RemotePort(Protocol, u16),
}

/// The values are the IP protocol numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Tcp = 6,
    Udp = 17,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    /// Exempts the packet from all later rules.
    Accept,
    /// Drops this percentage of the packets.
    Drop(f64),
    /// Answers a TCP packet with a reset, unless it is one.
    Reset,
    /// Drops IP packets above this many bytes a second. The addresses of the rule share the rate.
    Limit(u64),
    /// Only in the last rules of a direction. There is at most one for outgoing packets: see [`Queue`].
    Disturb(Disturbance),
}

/// The numbers are percentages of the packets.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Disturbance {
    pub delay: Delay,
    pub duplicate: f64,
    /// These packets skip the delay.
    pub reorder: f64,
    pub corrupt: f64,
}

/// `limits` are the [`shared_limits`](super::shared_limits) of `links`.
/// Only `peer_rules` lead to links, frames, ports of both sides and the disturbance of incoming packets.
pub fn derive_rules(links: &Links, limits: &[SharedLimit], peer_rules: &[PeerRule]) -> Vec<Rule> {
    let mut rules = translate_links(links, limits);
    rules.extend(peer_rules.iter().flat_map(translate_peer_rule));
    rules.sort_by_key(|rule| (rule.direction == Direction::Outgoing, rank_rule(rule)));
    if rules.iter().all(|rule| rule.action == Action::Accept) {
        rules.clear();
    }
    rules
}

fn rank_rule(rule: &Rule) -> u8 {
    match (rule.traffic, &rule.remote, rule.action) {
        (Traffic::Frames | Traffic::VirtualSource, ..) => 0,
        (.., Action::Disturb(_)) => 4,
        (_, Remote::Any, _) => 1,
        (.., Action::Limit(_)) => 3,
        _ => 2,
    }
}

fn translate_peer_rule(rule: &PeerRule) -> Vec<Rule> {
    let action = match rule.effect {
        Effect::Lose(percent) => Action::Drop(percent),
        Effect::Reset => Action::Reset,
        Effect::Limit(rate) => Action::Limit(rate),
        Effect::Disturb {
            mut delay,
            duplicate,
            reorder,
            corrupt,
        } => {
            if delay.by.is_zero() && reorder > 0.0 {
                delay.by = REORDER_DELAY;
            }
            Action::Disturb(Disturbance {
                delay,
                duplicate,
                reorder,
                corrupt,
            })
        }
        _ => Action::Drop(100.0),
    };
    let (macs, addresses) = (rule.macs.clone(), rule.addresses.clone());
    let remote = match (macs.is_empty(), addresses.is_empty()) {
        (true, true) => Remote::Any,
        (true, false) => Remote::Addresses(addresses),
        (false, _) => Remote::Link { macs, addresses },
    };
    let ports = rule.ports.iter().copied();
    let remote_ports =
        |port| [Protocol::Udp, Protocol::Tcp].map(|it| Traffic::RemotePort(it, port));
    let traffic = match (rule.effect, &remote) {
        (Effect::Isolate, _) => vec![Traffic::VirtualSource],
        (Effect::Cut, Remote::Link { .. }) => vec![Traffic::Frames],
        _ if rule.ports.is_empty() => vec![Traffic::All],
        (_, Remote::Any) => ports.flat_map(remote_ports).collect(),
        _ => ports.map(Traffic::Port).collect(),
    };
    let direction =
        Direction::BOTH[usize::from(rule.is_outgoing || rule.effect == Effect::Isolate)];
    let complete = |traffic| Rule {
        direction,
        remote: remote.clone(),
        traffic,
        action,
    };
    traffic.into_iter().map(complete).collect()
}

fn translate_links(links: &Links, limits: &[SharedLimit]) -> Vec<Rule> {
    let mut rules = Vec::new();
    for direction in Direction::BOTH {
        let mut add = |remote, traffic, action| {
            rules.push(Rule {
                direction,
                remote,
                traffic,
                action,
            });
        };
        // Like ARP, neighbour discovery passes. Otherwise a fault of one direction would hit
        // both, and a link would stay down for a moment after it is healed.
        for kind in NEIGHBOUR_DISCOVERY {
            add(Remote::Any, Traffic::Icmpv6(kind), Action::Accept);
        }
        if links.filters.contains(&Filter::Dns) {
            let dns = |protocol| Traffic::RemotePort(protocol, DNS_PORT);
            add(Remote::Any, dns(Protocol::Udp), Action::Drop(100.0));
            if direction == Direction::Outgoing {
                add(Remote::Any, dns(Protocol::Tcp), Action::Drop(100.0));
            }
        }
        // An address of a peer can move to this machine, which must still reach itself.
        add(Remote::Itself, Traffic::All, Action::Accept);
        for (addresses, action) in list_peer_actions(links, limits, direction) {
            add(Remote::Addresses(addresses), Traffic::All, action);
        }
    }
    rules
}

fn list_peer_actions(
    links: &Links,
    limits: &[SharedLimit],
    direction: Direction,
) -> Vec<(Vec<IpAddr>, Action)> {
    let mut actions = vec![(links.cut.clone(), Action::Drop(100.0))];
    if let Some(percent) = links.drop {
        actions.push((links.peers.clone(), Action::Drop(percent)));
    }
    actions.extend(links.filters.iter().filter_map(|filter| match *filter {
        Filter::Lose(address, percent) if direction == Direction::Incoming => {
            Some((vec![address], Action::Drop(percent)))
        }
        Filter::Reset(address) => Some((vec![address], Action::Reset)),
        _ => None,
    }));
    for (addresses, rate) in limits {
        actions.push((addresses.iter().copied().collect(), Action::Limit(*rate)));
    }
    if direction == Direction::Outgoing
        && let Some(disturbance) = merge_disturbances(links)
    {
        actions.push((links.peers.clone(), Action::Disturb(disturbance)));
    }
    actions.retain(|(addresses, _)| !addresses.is_empty());
    actions
}

/// Of several percentages for one effect, the largest acts.
fn merge_disturbances(links: &Links) -> Option<Disturbance> {
    let (mut duplicate, mut reorder, mut corrupt) = (0.0, 0.0, 0.0);
    for filter in &links.filters {
        match *filter {
            Filter::Duplicate(percent) => duplicate = percent.max(duplicate),
            Filter::Reorder(percent) => reorder = percent.max(reorder),
            Filter::Corrupt(percent) => corrupt = percent.max(corrupt),
            _ => {}
        }
    }
    let jitter = Duration::ZERO;
    let delay = match links.delay {
        Some(delay) => delay,
        None if reorder > 0.0 => Delay {
            by: REORDER_DELAY,
            jitter,
        },
        None if duplicate > 0.0 || corrupt > 0.0 => Delay {
            by: Duration::ZERO,
            jitter,
        },
        None => return None,
    };
    Some(Disturbance {
        delay,
        duplicate,
        reorder,
        corrupt,
    })
}

/// The number that this percentage of all 32-bit numbers is below, or `None` for all of them. It is
/// compared with `meta random` of nftables, because `numgen` is a module that LinuxKit lacks.
pub(super) fn random_threshold(percent: f64) -> Option<u32> {
    (percent < 100.0).then(|| (percent / 100.0 * f64::from(u32::MAX)).round() as u32)
}

/// Whether a kernel needs a packet filter for `rules`, and not only a [`Queue`].
pub fn needs_filter(rules: &[Rule]) -> bool {
    rules
        .iter()
        .any(|rule| !matches!(rule.action, Action::Accept | Action::Disturb(_)))
}

/// Whether a kernel needs [packet holders](super::holders) for `rules`.
pub fn needs_holders(rules: &[Rule]) -> bool {
    rules
        .iter()
        .any(|it| it.direction == Direction::Incoming && matches!(it.action, Action::Disturb(_)))
}

/// The part of the rules that a kernel sets with netem. It acts after the packet filter.
pub struct Queue<'a> {
    pub destinations: &'a [IpAddr],
    /// The ICMPv6 types that bypass the queue.
    pub exempt_types: Vec<u8>,
    pub disturbance: Disturbance,
}

pub fn find_queue(rules: &[Rule]) -> Option<Queue<'_>> {
    let mut exempt_types = Vec::new();
    for rule in rules
        .iter()
        .filter(|it| it.direction == Direction::Outgoing)
    {
        match (&rule.remote, rule.traffic, rule.action) {
            (Remote::Any, Traffic::Icmpv6(kind), Action::Accept) => exempt_types.push(kind),
            (Remote::Addresses(destinations), Traffic::All, Action::Disturb(disturbance)) => {
                return Some(Queue {
                    destinations,
                    exempt_types,
                    disturbance,
                });
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_without_peers_have_no_rules() {
        let links = Links {
            drop: Some(5.0),
            filters: vec![Filter::Corrupt(5.0)],
            ..Links::default()
        };
        assert_eq!(derive_rules(&links, &[], &[]), []);
    }

    #[test]
    fn a_disturbance_needs_no_packet_filter() {
        let links = Links {
            peers: vec![[10, 0, 0, 2].into()],
            filters: vec![Filter::Corrupt(5.0)],
            ..Links::default()
        };
        let rules = derive_rules(&links, &[], &[]);
        assert!(find_queue(&rules).is_some() && !needs_filter(&rules));
    }
}
