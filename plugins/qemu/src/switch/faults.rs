//! Applies the rules of `banquet_network::links::rules` to the packets of one port.
//!
//! An Ethernet address in a rule stands for the port with that card, whatever addresses its frames carry.

use std::time::{Duration, Instant};

use banquet_network::links::rules::{
    Action, BURST_BYTES, Direction, Disturbance, Protocol, Remote, Rule, Traffic,
};
use rand::{Rng, RngExt};

use super::packet::{ETHERNET_HEADER, Packet, Transport};
use crate::network::addresses::Mac;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Verdict {
    Pass,
    Disturb(Disturbance),
    Drop,
    /// The sender gets a refusal.
    Refuse,
}

impl Verdict {
    /// The copies of `frame` that go on, each with its delay.
    pub fn copies(self, frame: &[u8], random: &mut impl Rng) -> Vec<(Vec<u8>, Duration)> {
        match self {
            Self::Pass => vec![(frame.to_vec(), Duration::ZERO)],
            Self::Disturb(disturbance) => disturb_frame(frame, &disturbance, random),
            Self::Drop | Self::Refuse => Vec::new(),
        }
    }
}

#[derive(Default)]
pub struct PortFaults {
    /// Only limits use their bucket.
    rules: Vec<(Rule, Bucket)>,
}

#[derive(Clone, Copy)]
struct Bucket {
    bytes: f64,
    filled: Instant,
}

impl Bucket {
    fn take(&mut self, bytes: usize, rate: u64, now: Instant) -> bool {
        let rate = rate as f64;
        let gained = now.saturating_duration_since(self.filled).as_secs_f64() * rate;
        let capacity = rate + f64::from(BURST_BYTES);
        (self.bytes, self.filled) = ((self.bytes + gained).min(capacity), now);
        let has_enough = self.bytes >= bytes as f64;
        if has_enough {
            self.bytes -= bytes as f64;
        }
        has_enough
    }
}

impl PortFaults {
    /// A limit that stays does not get a new burst.
    pub fn replace(&mut self, rules: Vec<Rule>, now: Instant) {
        let full = Bucket {
            bytes: f64::INFINITY,
            filled: now,
        };
        let add_bucket = |rule| {
            let old = self.rules.iter().find(|(old, _)| *old == rule);
            (rule, old.map_or(full, |(_, bucket)| *bucket))
        };
        self.rules = rules.into_iter().map(add_bucket).collect();
    }

    /// Whether no frame passes between this port and that of `peer`.
    pub fn is_cut(&self, direction: Direction, peer: Mac) -> bool {
        self.rules.iter().any(|(rule, _)| {
            (rule.direction, rule.traffic) == (direction, Traffic::Frames)
                && matches!(&rule.remote, Remote::Link { macs, .. } if macs.contains(&peer))
        })
    }

    /// Whether an IP packet of `length` bytes passes this port. `peer` is the card of the other port.
    pub fn filter(
        &mut self,
        packet: &Packet,
        length: usize,
        direction: Direction,
        peer: Option<Mac>,
        now: Instant,
        random: &mut impl Rng,
    ) -> Verdict {
        let can_reset = matches!(packet.transport, Transport::Tcp(tcp) if !tcp.is_reset);
        for (rule, bucket) in &mut self.rules {
            if rule.direction != direction || !matches_packet(rule, packet, peer) {
                continue;
            }
            match rule.action {
                Action::Accept => break,
                Action::Drop(percent) if happens(percent, random) => return Verdict::Drop,
                Action::Reset if can_reset => return Verdict::Refuse,
                Action::Limit(rate) if !bucket.take(length, rate, now) => return Verdict::Drop,
                Action::Disturb(disturbance) => return Verdict::Disturb(disturbance),
                Action::Drop(_) | Action::Reset | Action::Limit(_) => {}
            }
        }
        Verdict::Pass
    }
}

fn matches_packet(rule: &Rule, packet: &Packet, peer: Option<Mac>) -> bool {
    let (address, port) = match rule.direction {
        Direction::Incoming => (packet.source, packet.source_port()),
        Direction::Outgoing => (packet.destination, packet.destination_port()),
    };
    let is_remote = match &rule.remote {
        Remote::Any => true,
        // Such packets do not leave the guest.
        Remote::Itself => false,
        Remote::Addresses(addresses) => addresses.contains(&address),
        Remote::Link { macs, addresses } => {
            peer.is_some_and(|it| macs.contains(&it)) || addresses.contains(&address)
        }
    };
    is_remote
        && match (rule.traffic, packet.transport) {
            (Traffic::All | Traffic::Frames, _) => true,
            (Traffic::Port(wanted), _) => packet.has_port(wanted),
            // Not needed: the switch knows the owner of a virtual address on each side of a cut.
            (Traffic::VirtualSource, _) => false,
            (Traffic::Icmpv6(wanted), Transport::Icmpv6(kind)) => kind == wanted,
            (Traffic::RemotePort(Protocol::Tcp, wanted), Transport::Tcp(_))
            | (Traffic::RemotePort(Protocol::Udp, wanted), Transport::Udp { .. }) => {
                port == Some(wanted)
            }
            (Traffic::Icmpv6(_) | Traffic::RemotePort(..), _) => false,
        }
}

fn disturb_frame(
    frame: &[u8],
    disturbance: &Disturbance,
    random: &mut impl Rng,
) -> Vec<(Vec<u8>, Duration)> {
    let copies = 1 + usize::from(happens(disturbance.duplicate, random));
    let mut copy = || {
        let mut bytes = frame.to_vec();
        if happens(disturbance.corrupt, random) && bytes.len() > ETHERNET_HEADER {
            let index = random.random_range(ETHERNET_HEADER..bytes.len());
            bytes[index] ^= 1 << random.random_range(0..8);
        }
        if happens(disturbance.reorder, random) {
            return (bytes, Duration::ZERO);
        }
        let delay = disturbance.delay;
        let spread = delay.jitter.mul_f64(random.random_range(0.0..2.0));
        (bytes, (delay.by + spread).saturating_sub(delay.jitter))
    };
    (0..copies).map(|_| copy()).collect()
}

fn happens(percent: f64, random: &mut impl Rng) -> bool {
    percent > 0.0 && random.random_range(0.0..100.0) < percent
}
