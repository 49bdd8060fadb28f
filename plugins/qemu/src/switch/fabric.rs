//! Decides where each frame goes. It does no I/O, and gets the time and the random numbers from outside.

use std::collections::{BTreeMap, HashMap};
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use banquet_sdk_tools::links::rules::{Direction, derive_rules};
use rand::rngs::StdRng;

use super::faults::{PortFaults, Verdict, disturb_frame};
use super::guard::{Guard, is_dhcp};
use super::packet::{Content, ETHERNET_HEADER, Frame, Packet, Transport, ipv4_frame};
use crate::network::addresses::{GATEWAY, Mac, NAME_SERVER, member_mac, uplink_mac};
use crate::network::protocol::{Faults, Wiring};

/// The table is emptied at this size, so a guest cannot fill the memory with made-up addresses.
const MOST_MACS: usize = 4096;
/// The lowest port of the switch's own connections. The name server has those below.
pub const FIRST_STACK_PORT: u16 = 1024;

/// Ports are named by the addresses of their members.
pub type PortId = Ipv4Addr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    Guest(PortId),
    Uplink(PortId),
    /// The switch's own TCP stack, which takes IP packets without the Ethernet header.
    Stack,
}

#[derive(Debug)]
pub struct Delivery {
    pub destination: Destination,
    pub bytes: Vec<u8>,
    pub delay: Duration,
}

impl Delivery {
    fn now(destination: Destination, bytes: Vec<u8>) -> Self {
        Self {
            destination,
            bytes,
            delay: Duration::ZERO,
        }
    }
}

struct Port {
    wiring: Wiring,
    faults: PortFaults,
}

pub struct Fabric {
    ports: BTreeMap<PortId, Port>,
    macs: HashMap<Mac, PortId>,
    guard: Guard,
    random: StdRng,
}

impl Fabric {
    pub fn new(guard: Guard, random: StdRng) -> Self {
        Self {
            ports: BTreeMap::new(),
            macs: HashMap::new(),
            guard,
            random,
        }
    }

    pub fn configure(&mut self, wiring: &Wiring, faults: Faults, now: Instant) {
        let port = self.ports.entry(wiring.address).or_insert_with(|| Port {
            wiring: wiring.clone(),
            faults: PortFaults::default(),
        });
        port.wiring.clone_from(wiring);
        let Faults { links, limits } = faults;
        port.faults.replace(derive_rules(&links, &limits), now);
    }

    pub fn route_from_guest(&mut self, from: PortId, bytes: &[u8], now: Instant) -> Vec<Delivery> {
        let Some(frame) = Frame::parse(bytes).filter(|_| self.ports.contains_key(&from)) else {
            return Vec::new();
        };
        self.learn(frame.source, from);
        let verdict = self.filter(from, &frame, Direction::Outgoing, now);
        if matches!(verdict, Verdict::Drop | Verdict::Refuse) {
            return reject(verdict, from, &frame);
        }
        if is_for_uplink(&frame) {
            return self.route_to_uplink(from, &frame, now);
        }
        let known = self
            .macs
            .get(&frame.destination)
            .filter(|_| !frame.is_multicast());
        let others = self.ports.keys().copied().filter(|port| *port != from);
        let receivers: Vec<_> = others
            .filter(|port| known.is_none_or(|it| it == port))
            .collect();
        let copies = match verdict {
            Verdict::Disturb(disturbance) => disturb_frame(bytes, &disturbance, &mut self.random),
            _ => vec![(bytes.to_vec(), Duration::ZERO)],
        };
        let mut deliveries = Vec::new();
        for to in receivers {
            for (copy, delay) in &copies {
                for mut delivery in self.route_to_guest(to, &frame, copy, now) {
                    delivery.delay += *delay;
                    deliveries.push(delivery);
                }
            }
        }
        deliveries
    }

    /// `copy` has the bytes of `frame`, possibly corrupted.
    fn route_to_guest(
        &mut self,
        to: PortId,
        frame: &Frame<'_>,
        copy: &[u8],
        now: Instant,
    ) -> Vec<Delivery> {
        match self.filter(to, frame, Direction::Incoming, now) {
            Verdict::Pass | Verdict::Disturb(_) => {
                vec![Delivery::now(Destination::Guest(to), copy.to_vec())]
            }
            // A frame to an unknown address goes to all ports, but only its addressee answers. The
            // reset meets the faults of both ports. No rule refuses it, so the recursion ends.
            Verdict::Refuse if frame.destination == member_mac(to) => {
                let mut deliveries =
                    self.route_from_guest(to, &frame.refusal().unwrap_or_default(), now);
                // A forged source address must not send it through the uplink of `to`.
                deliveries.retain(|it| matches!(it.destination, Destination::Guest(_)));
                deliveries
            }
            Verdict::Refuse | Verdict::Drop => Vec::new(),
        }
    }

    /// The delivery of an IPv4 packet of the switch's own stack. No fault applies to it.
    pub fn route_from_stack(packet: &[u8]) -> Option<Delivery> {
        let to = Ipv4Addr::from(<[u8; 4]>::try_from(packet.get(16..20)?).ok()?);
        let frame = ipv4_frame(uplink_mac(NAME_SERVER), member_mac(to), packet);
        Some(Delivery::now(Destination::Guest(to), frame))
    }

    fn route_to_uplink(&mut self, from: PortId, frame: &Frame<'_>, now: Instant) -> Vec<Delivery> {
        let internet = &self.ports[&from].wiring.internet;
        match frame.content {
            Content::Ip(packet) if is_for_stack(&packet) => {
                let packet = frame.bytes[ETHERNET_HEADER..].to_vec();
                vec![Delivery::now(Destination::Stack, packet)]
            }
            Content::Ip(packet) if !self.guard.permits(internet, &packet, now) => {
                reject(Verdict::Refuse, from, frame)
            }
            Content::Ip(_) | Content::Arp { .. } => {
                vec![Delivery::now(
                    Destination::Uplink(from),
                    frame.bytes.to_vec(),
                )]
            }
            Content::Other => Vec::new(),
        }
    }

    fn filter(
        &mut self,
        port: PortId,
        frame: &Frame<'_>,
        direction: Direction,
        now: Instant,
    ) -> Verdict {
        match (self.ports.get_mut(&port), &frame.content) {
            (Some(Port { faults, .. }), Content::Ip(packet)) => {
                let length = frame.bytes.len() - ETHERNET_HEADER;
                faults.filter(packet, length, direction, now, &mut self.random)
            }
            _ => Verdict::Pass,
        }
    }

    fn learn(&mut self, mac: Mac, port: PortId) {
        if self.macs.len() >= MOST_MACS {
            self.macs.clear();
        }
        self.macs.insert(mac, port);
    }
}

fn reject(verdict: Verdict, sender: PortId, frame: &Frame<'_>) -> Vec<Delivery> {
    let refusal = (verdict == Verdict::Refuse)
        .then(|| frame.refusal())
        .flatten();
    let delivery = refusal.map(|bytes| Delivery::now(Destination::Guest(sender), bytes));
    delivery.into_iter().collect()
}

fn is_for_uplink(frame: &Frame<'_>) -> bool {
    let own_addresses = [GATEWAY, NAME_SERVER];
    own_addresses.map(uplink_mac).contains(&frame.destination)
        || match &frame.content {
            Content::Arp { target } => own_addresses.contains(target),
            Content::Ip(packet) => is_dhcp(packet),
            Content::Other => false,
        }
}

fn is_for_stack(packet: &Packet) -> bool {
    packet.destination == IpAddr::from(NAME_SERVER)
        && matches!(packet.transport, Transport::Tcp(tcp) if tcp.destination >= FIRST_STACK_PORT)
}
