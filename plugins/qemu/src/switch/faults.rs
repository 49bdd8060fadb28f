//! The network faults of one port. They have the same effect as the rules of nftables and netem that
//! `banquet_sdk_tools::links` sets on other machines.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use banquet_sdk::Filter;
use rand::{Rng, RngExt};

use super::packet::{ETHERNET_HEADER, Packet, Transport};
use crate::network::protocol::Faults;

const DNS_PORT: u16 = 53;
/// Packets can only overtake others that wait.
const REORDER_DELAY: Duration = Duration::from_millis(10);
/// A limit lets this many bytes pass at once, in addition to those of one second.
const BURST: f64 = 65_536.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Outgoing,
    Incoming,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Pass,
    Drop,
    /// The sender gets a refusal.
    Refuse,
}

#[derive(Default)]
pub struct PortFaults {
    faults: Faults,
    /// For each of the limits, one for each direction.
    buckets: Vec<[Bucket; 2]>,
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
        (self.bytes, self.filled) = ((self.bytes + gained).min(rate + BURST), now);
        let has_enough = self.bytes >= bytes as f64;
        if has_enough {
            self.bytes -= bytes as f64;
        }
        has_enough
    }
}

impl PortFaults {
    pub fn replace(&mut self, faults: Faults, now: Instant) {
        if faults.limits != self.faults.limits {
            let full = Bucket {
                bytes: f64::INFINITY,
                filled: now,
            };
            self.buckets = vec![[full; 2]; faults.limits.len()];
        }
        self.faults = faults;
    }

    /// Whether a packet of `length` bytes passes this port.
    pub fn filter(
        &mut self,
        packet: &Packet,
        length: usize,
        direction: Direction,
        now: Instant,
        random: &mut impl Rng,
    ) -> Verdict {
        let links = &self.faults.links;
        let peer = match direction {
            Direction::Outgoing => packet.destination,
            Direction::Incoming => packet.source,
        };
        let loss = links.drop.filter(|_| links.peers.contains(&peer));
        if links.cut.contains(&peer) || loss.is_some_and(|percent| happens(percent, random)) {
            return Verdict::Drop;
        }
        for filter in &links.filters {
            match (*filter, direction, packet.transport) {
                (Filter::Lose(from, percent), Direction::Incoming, _)
                    if from == peer && happens(percent, random) =>
                {
                    return Verdict::Drop;
                }
                (Filter::Reset(with), _, Transport::Tcp(tcp)) if with == peer && !tcp.is_reset => {
                    return Verdict::Refuse;
                }
                (Filter::Dns, Direction::Outgoing, _)
                    if packet.destination_port() == Some(DNS_PORT) =>
                {
                    return Verdict::Drop;
                }
                (
                    Filter::Dns,
                    Direction::Incoming,
                    Transport::Udp {
                        source: DNS_PORT, ..
                    },
                ) => {
                    return Verdict::Drop;
                }
                _ => {}
            }
        }
        for ((addresses, rate), buckets) in self.faults.limits.iter().zip(&mut self.buckets) {
            if addresses.contains(&peer) && !buckets[direction as usize].take(length, *rate, now) {
                return Verdict::Drop;
            }
        }
        Verdict::Pass
    }

    /// The copies of an outgoing frame that reach the network, each with its delay.
    pub fn disturb(
        &self,
        frame: &[u8],
        destination: IpAddr,
        random: &mut impl Rng,
    ) -> Vec<(Vec<u8>, Duration)> {
        let links = &self.faults.links;
        if !links.peers.contains(&destination) {
            return vec![(frame.to_vec(), Duration::ZERO)];
        }
        let (mut duplicate, mut reorder, mut corrupt) = (0.0, 0.0, 0.0);
        for filter in &links.filters {
            match *filter {
                Filter::Duplicate(percent) => duplicate = percent.max(duplicate),
                Filter::Reorder(percent) => reorder = percent.max(reorder),
                Filter::Corrupt(percent) => corrupt = percent.max(corrupt),
                _ => {}
            }
        }
        let copies = 1 + usize::from(happens(duplicate, random));
        let mut copy = || {
            let mut bytes = frame.to_vec();
            if happens(corrupt, random) && bytes.len() > ETHERNET_HEADER {
                let index = random.random_range(ETHERNET_HEADER..bytes.len());
                bytes[index] ^= 1 << random.random_range(0..8);
            }
            let delay = match links.delay {
                _ if happens(reorder, random) => Duration::ZERO,
                Some(delay) => {
                    let spread = delay.jitter.mul_f64(random.random_range(0.0..2.0));
                    (delay.by + spread).saturating_sub(delay.jitter)
                }
                None if reorder > 0.0 => REORDER_DELAY,
                None => Duration::ZERO,
            };
            (bytes, delay)
        };
        (0..copies).map(|_| copy()).collect()
    }
}

fn happens(percent: f64, random: &mut impl Rng) -> bool {
    percent > 0.0 && random.random_range(0.0..100.0) < percent
}
