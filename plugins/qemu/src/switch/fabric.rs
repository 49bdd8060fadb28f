//! Decides where each frame goes. It does no I/O, and gets the time and the random numbers from outside.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use banquet_network::links::rules::{Direction, derive_rules};
use rand::RngExt;
use rand::rngs::StdRng;

use super::faults::{PortFaults, Verdict};
use super::guard::{Guard, is_dhcp};
use super::mac_table::MacTable;
use super::meter::Meter;
use super::packet::{Content, ETHERNET_HEADER, Frame, Packet, Transport, ipv4_frame};
use crate::network::addresses::{FIRST_STACK_PORT, GATEWAY, Mac, NAME_SERVER, uplink_mac};
use crate::network::counts::Counts;
use crate::network::protocol::{Faults, Wiring};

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
    macs: MacTable,
    meters: BTreeMap<PortId, Meter>,
    guard: Guard,
    random: StdRng,
}

impl Fabric {
    pub fn new(guard: Guard, random: StdRng) -> Self {
        Self {
            ports: BTreeMap::new(),
            macs: MacTable::default(),
            meters: BTreeMap::new(),
            guard,
            random,
        }
    }

    pub fn configure(&mut self, wiring: &Wiring, faults: Faults, now: Instant) {
        // The member may have had another address.
        self.ports
            .retain(|id, port| *id == wiring.address || port.wiring.mac() != wiring.mac());
        self.macs.retain_ports(|id| self.ports.contains_key(id));
        let port = self.ports.entry(wiring.address).or_insert_with(|| Port {
            wiring: wiring.clone(),
            faults: PortFaults::default(),
        });
        port.wiring.clone_from(wiring);
        let Faults {
            links,
            limits,
            rules,
        } = faults;
        port.faults
            .replace(derive_rules(&links, &limits, &rules), now);
    }

    /// The first call of a `session` starts the counters.
    pub fn read_meter(&mut self, port: PortId, session: u64) -> Counts {
        self.meters
            .retain(|it, meter| *it != port || meter.session == session);
        self.meters
            .entry(port)
            .or_insert_with(|| Meter::new(session, self.random.random()))
            .read()
    }

    pub fn remove_meter(&mut self, session: u64) {
        self.meters.retain(|_, meter| meter.session != session);
    }

    pub fn route_from_guest(&mut self, from: PortId, bytes: &[u8], now: Instant) -> Vec<Delivery> {
        let Some(frame) = Frame::parse(bytes).filter(|_| self.ports.contains_key(&from)) else {
            return Vec::new();
        };
        self.macs.learn(frame.source, from);
        let known = self.find_receiver(from, &frame);
        let addressee = known.or_else(|| self.macs.ports(frame.destination).next());
        self.count_sent(from, addressee, &frame, now);
        let verdict = self.filter(from, known, &frame, Direction::Outgoing, now);
        if matches!(verdict, Verdict::Drop | Verdict::Refuse) {
            return self.reject(verdict, from, &frame);
        }
        if is_for_uplink(&frame) {
            return self.route_to_uplink(from, &frame, now);
        }
        let others = self.ports.keys().copied().filter(|port| *port != from);
        let receivers: Vec<_> = others
            .filter(|port| known.is_none_or(|it| it == *port))
            .collect();
        let copies = verdict.copies(bytes, &mut self.random);
        if let Some(to) = known {
            self.count(to, Direction::Incoming, Some(from), &frame);
        }
        let mut deliveries = Vec::new();
        for to in receivers {
            for (copy, delay) in &copies {
                for mut delivery in self.route_to_guest(from, to, &frame, copy, now) {
                    delivery.delay += *delay;
                    deliveries.push(delivery);
                }
            }
        }
        deliveries
    }

    /// None if the frame goes to all ports.
    fn find_receiver(&self, from: PortId, frame: &Frame<'_>) -> Option<PortId> {
        if frame.is_multicast() {
            return None;
        }
        let owners = || self.macs.ports(frame.destination).filter(|it| *it != from);
        // A virtual address behind a cut may have a new owner that has not sent from it yet.
        owners()
            .find(|to| !self.is_cut(from, *to))
            .or_else(|| owners().find(|to| self.card(*to) == Some(frame.destination)))
    }

    fn card(&self, port: PortId) -> Option<Mac> {
        self.ports.get(&port).map(|it| it.wiring.mac())
    }

    fn is_cut(&self, from: PortId, to: PortId) -> bool {
        let (from, to) = (&self.ports[&from], &self.ports[&to]);
        from.faults.is_cut(Direction::Outgoing, to.wiring.mac())
            || to.faults.is_cut(Direction::Incoming, from.wiring.mac())
    }

    /// `copy` has the bytes of `frame`, possibly corrupted.
    fn route_to_guest(
        &mut self,
        from: PortId,
        to: PortId,
        frame: &Frame<'_>,
        copy: &[u8],
        now: Instant,
    ) -> Vec<Delivery> {
        if self.is_cut(from, to) || is_for_former_address(frame, &self.ports[&to].wiring) {
            return Vec::new();
        }
        let verdict = self.filter(to, Some(from), frame, Direction::Incoming, now);
        // A frame to an unknown address goes to all ports, but only its addressee answers.
        if verdict == Verdict::Refuse
            && (self.card(to) == Some(frame.destination)
                || self.find_receiver(from, frame) == Some(to))
        {
            // The reset meets the faults of both ports. No rule refuses it, so the recursion ends.
            let mut deliveries =
                self.route_from_guest(to, &frame.refusal().unwrap_or_default(), now);
            // A forged source address must not send it through the uplink of `to`.
            deliveries.retain(|it| matches!(it.destination, Destination::Guest(_)));
            return deliveries;
        }
        let destination = Destination::Guest(to);
        let copies = verdict.copies(copy, &mut self.random).into_iter();
        copies
            .map(|(bytes, delay)| Delivery {
                destination,
                bytes,
                delay,
            })
            .collect()
    }

    /// The delivery of an IPv4 packet of the switch's own stack. No fault applies to it.
    pub fn route_from_stack(&mut self, packet: &[u8]) -> Option<Delivery> {
        let to = Ipv4Addr::from(<[u8; 4]>::try_from(packet.get(16..20)?).ok()?);
        let frame = ipv4_frame(uplink_mac(NAME_SERVER), self.card(to)?, packet);
        self.count_injected(to, &frame);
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
                self.reject(Verdict::Refuse, from, frame)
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
        peer: Option<PortId>,
        frame: &Frame<'_>,
        direction: Direction,
        now: Instant,
    ) -> Verdict {
        let peer = peer.and_then(|it| self.card(it));
        match (self.ports.get_mut(&port), &frame.content) {
            (Some(Port { faults, .. }), Content::Ip(packet)) => {
                let length = frame.bytes.len() - ETHERNET_HEADER;
                faults.filter(packet, length, direction, peer, now, &mut self.random)
            }
            _ => Verdict::Pass,
        }
    }

    fn reject(&mut self, verdict: Verdict, sender: PortId, frame: &Frame<'_>) -> Vec<Delivery> {
        let Some(refusal) = (verdict == Verdict::Refuse)
            .then(|| frame.refusal())
            .flatten()
        else {
            return Vec::new();
        };
        self.count_injected(sender, &refusal);
        vec![Delivery::now(Destination::Guest(sender), refusal)]
    }

    /// Counts a frame for a guest that comes from its uplink or from the switch itself.
    pub fn count_injected(&mut self, to: PortId, bytes: &[u8]) {
        if self.meters.contains_key(&to)
            && let Some(frame) = Frame::parse(bytes)
        {
            let member = self.macs.ports(frame.source).next();
            self.count(to, Direction::Incoming, member, &frame);
        }
    }

    fn count_sent(&mut self, from: PortId, to: Option<PortId>, frame: &Frame<'_>, now: Instant) {
        let Content::Arp { target } = frame.content else {
            return self.count(from, Direction::Outgoing, to, frame);
        };
        if let Some(meter) = to.and_then(|it| self.meters.get_mut(&it)) {
            meter.note_arp_reply(from, now);
        } else if frame.is_multicast()
            && target != from
            && self.ports.contains_key(&target)
            && let Some(meter) = self.meters.get_mut(&from)
        {
            meter.note_arp_request(target, now);
        }
    }

    fn count(
        &mut self,
        port: PortId,
        direction: Direction,
        other: Option<PortId>,
        frame: &Frame<'_>,
    ) {
        if let Content::Ip(packet) = &frame.content
            && !frame.is_multicast()
            && let Some(meter) = self.meters.get_mut(&port)
        {
            meter.count(packet, direction, other);
        }
    }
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

/// Peers still have the card in their ARP caches, and a guest that forwards packets would answer.
fn is_for_former_address(frame: &Frame<'_>, wiring: &Wiring) -> bool {
    matches!(frame.content, Content::Ip(packet) if wiring.former_addresses.iter().any(|it| packet.destination == *it))
}

fn is_for_stack(packet: &Packet) -> bool {
    packet.destination == IpAddr::from(NAME_SERVER)
        && matches!(packet.transport, Transport::Tcp(tcp) if tcp.destination >= FIRST_STACK_PORT)
}
