//! Counts the packets of one member from their headers, in bounded memory.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use banquet_network::links::rules::Direction;
use banquet_network::monitor::FIRST_EPHEMERAL_PORT;
use banquet_sdk::monitor::Protocol;

use super::packet::{Packet, Transport};
use crate::network::addresses::{
    FIRST_RELAY_PORT, FIRST_STACK_PORT, GATEWAY, NAME_SERVER, SSH_PORT, is_in_network,
};
use crate::network::counts::{Counts, FlowEntry, FlowKey, Peer, Remote};

/// A scan of one peer leaves room for the flows of the others.
const MAX_FLOWS_PER_PEER: usize = 64;
const MAX_FLOWS: usize = 512;
/// Beyond this, only the workstation and the addresses of the cluster's network are added.
const MAX_PEERS: usize = 256;
/// A member that answers an ARP request later than this was off or paused.
const ARP_LIMIT: Duration = Duration::from_millis(250);
const DHCP_CLIENT_PORT: u16 = 68;

#[derive(Default)]
pub struct Meter {
    /// Identifies the monitor that has started it.
    pub session: u64,
    epoch: u64,
    peers: BTreeMap<Remote, Peer>,
    flow_count: usize,
    is_truncated: bool,
    /// For each member, the time of the first unanswered ARP request, and their number.
    lookups: BTreeMap<Ipv4Addr, (Instant, u64)>,
}

impl Meter {
    pub fn new(session: u64, epoch: u64) -> Self {
        Self {
            session,
            epoch,
            ..Self::default()
        }
    }

    pub fn read(&mut self) -> Counts {
        // Each stands for a packet that the guest could not send.
        for (member, (_, count)) in std::mem::take(&mut self.lookups) {
            let sent = &mut self.peers.entry(Some(member.into())).or_default().sent;
            sent.all += count;
            sent.attempts += count;
        }
        Counts {
            epoch: self.epoch,
            peers: self.peers.clone().into_iter().collect(),
            is_truncated: self.is_truncated,
        }
    }

    pub fn note_arp_request(&mut self, member: Ipv4Addr, now: Instant) {
        self.lookups.entry(member).or_insert((now, 0)).1 += 1;
    }

    pub fn note_arp_reply(&mut self, member: Ipv4Addr, now: Instant) {
        if self
            .lookups
            .get(&member)
            .is_some_and(|(since, _)| now < *since + ARP_LIMIT)
        {
            self.lookups.remove(&member);
        }
    }

    /// `member` is the other side if the switch knows it, whichever of its addresses the packet has.
    pub fn count(&mut self, packet: &Packet, direction: Direction, member: Option<Ipv4Addr>) {
        let (is_attempt, is_message) = match packet.transport {
            Transport::Tcp(tcp) => (tcp.is_syn && tcp.acknowledgment.is_none(), tcp.is_push),
            Transport::Udp { .. } => (true, true),
            Transport::Icmpv4(8) | Transport::Icmpv6(128) => (true, false), // Echo requests.
            _ => return,
        };
        let is_sent = matches!(direction, Direction::Outgoing);
        let member = member.map(|it| Some(it.into()));
        let Some(remote) = member.or_else(|| find_remote(packet, is_sent)) else {
            return;
        };
        if self.peers.len() >= MAX_PEERS
            && !remote.is_none_or(is_in_network)
            && !self.peers.contains_key(&remote)
        {
            self.is_truncated = true;
            return;
        }
        let peer = self.peers.entry(remote).or_default();
        let packets = if is_sent {
            &mut peer.sent
        } else {
            &mut peer.received
        };
        packets.all += 1;
        packets.attempts += u64::from(is_attempt);
        packets.messages += u64::from(is_message);
        let Some(change) = flow_change(peer, packet.transport, is_sent) else {
            return;
        };
        match find_flow(peer, change.key) {
            Ok(index) => {
                peer.flows[index].attempts += change.attempts;
                peer.flows[index].refused += change.refused;
            }
            Err(index) if peer.flows.len() < MAX_FLOWS_PER_PEER && self.flow_count < MAX_FLOWS => {
                peer.flows.insert(index, change);
                self.flow_count += 1;
            }
            Err(_) => self.is_truncated = true,
        }
    }
}

/// None for the driver's own traffic: the transport, DHCP, and the probes during a boot.
fn find_remote(packet: &Packet, is_sent: bool) -> Option<Remote> {
    let (address, own_port, port) = if is_sent {
        (
            packet.destination,
            packet.source_port(),
            packet.destination_port(),
        )
    } else {
        (
            packet.source,
            packet.destination_port(),
            packet.source_port(),
        )
    };
    match (address, own_port, port) {
        (IpAddr::V4(GATEWAY), Some(SSH_PORT | DHCP_CLIENT_PORT), _)
        | (IpAddr::V4(NAME_SERVER), _, Some(FIRST_STACK_PORT..FIRST_RELAY_PORT)) => None,
        (IpAddr::V4(GATEWAY), ..) | (IpAddr::V4(NAME_SERVER), _, Some(FIRST_RELAY_PORT..)) => {
            Some(None)
        }
        _ => Some(Some(address)),
    }
}

fn find_flow(peer: &Peer, key: FlowKey) -> Result<usize, usize> {
    peer.flows.binary_search_by_key(&key, |it| it.key)
}

/// What a packet adds to the flows of `peer`.
fn flow_change(peer: &Peer, transport: Transport, is_sent: bool) -> Option<FlowEntry> {
    let (protocol, source, destination) = match transport {
        Transport::Tcp(tcp) => (Protocol::Tcp, tcp.source, tcp.destination),
        Transport::Udp {
            source,
            destination,
        } => (Protocol::Udp, source, destination),
        _ => return None,
    };
    let (request, reply) = (
        (is_sent, protocol, destination),
        (!is_sent, protocol, source),
    );
    let is_known = |key| find_flow(peer, key).is_ok();
    let (key, attempts, refused) = match transport {
        Transport::Tcp(tcp) if tcp.is_syn && tcp.acknowledgment.is_none() => (request, 1, 0),
        // Only the reset that answers a SYN has the sequence number zero (RFC 9293, 3.10.7.1).
        Transport::Tcp(tcp) if tcp.is_reset && tcp.end == 0 && is_known(reply) => (reply, 0, 1),
        // The connection is older than the counters. Its lower port is probably the server's.
        Transport::Tcp(tcp) if tcp.is_push && !is_known(request) && !is_known(reply) => {
            (if destination < source { request } else { reply }, 0, 0)
        }
        Transport::Tcp(_) => return None,
        _ if is_known(request) => (request, 1, 0),
        _ if is_known(reply)
            || (source < FIRST_EPHEMERAL_PORT && destination >= FIRST_EPHEMERAL_PORT) =>
        {
            return None;
        }
        _ => (request, 1, 0),
    };
    Some(FlowEntry {
        key,
        attempts,
        refused,
    })
}
