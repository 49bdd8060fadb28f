//! Builds the packets of one measurement, and compares the arrivals with the expected effect.

use std::collections::HashMap;
use std::time::Duration;

use etherparse::{IpNumber, PacketBuilder, TcpSlice};

use super::network::{Arrival, Family, Flow, Host, Network, SERVICE_PORT};

/// Bytes of each packet, with its IP header.
const PACKET_LENGTH: usize = 200;
const HOP_LIMIT: u8 = 64;
const TCP_HEADER: usize = 20;
const UDP_OR_ICMP_HEADER: usize = 8;

#[derive(Clone, Copy, Debug)]
pub(super) enum Packet {
    /// With the source and the destination port.
    Udp(u16, u16),
    /// UDP in the address family that the other probes do not use.
    OtherFamily,
    /// With the destination port.
    Tcp(u16),
    /// With the type of the message.
    Icmpv6(u8),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Effect {
    /// Each packet arrives once, in order and without delay.
    Passes,
    /// Nothing arrives, and nothing comes back.
    Lost,
    /// Nothing arrives, and the sender gets a matching TCP reset for each packet.
    Refused,
    /// Of 1,000 packets, at least and at most this many intact copies arrive.
    Delivers(usize, usize),
    /// Each packet arrives, after at least this many milliseconds.
    Delayed(u64),
    /// Each packet arrives, but not in order.
    Reordered,
}

/// The sender, the receiver, the kind of packet, and the expected effect.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probe(pub Host, pub Host, pub Packet, pub Effect);

#[derive(Debug)]
struct Measurement {
    sent: usize,
    intact: usize,
    resets: usize,
    is_ordered: bool,
    is_prompt: bool,
    earliest: Option<Duration>,
}

impl Probe {
    pub fn after_healing(self) -> Self {
        Self(self.0, self.1, self.2, Effect::Passes)
    }

    pub fn run(self, network: &mut impl Network, family: Family) -> Result<(), String> {
        let Self(from, to, packet, effect) = self;
        let (family, IpNumber(protocol)) = match (packet, family) {
            (Packet::Udp(..), _) => (family, IpNumber::UDP),
            (Packet::OtherFamily, Family::V4) => (Family::V6, IpNumber::UDP),
            (Packet::OtherFamily, Family::V6) => (Family::V4, IpNumber::UDP),
            (Packet::Tcp(_), _) => (family, IpNumber::TCP),
            (Packet::Icmpv6(_), _) => (Family::V6, IpNumber::IPV6_ICMP),
        };
        let flow = Flow {
            from,
            to,
            family,
            protocol,
        };
        let packets: Vec<_> = (0..effect.packet_count())
            .map(|index| packet.build(flow, index))
            .collect();
        let measured = measure(flow, &packets, &network.send(flow, &packets));
        if effect.matches(&measured) {
            Ok(())
        } else {
            Err(format!("{self:?}, but {measured:?}"))
        }
    }
}

impl Packet {
    fn build(self, flow: Flow, index: u16) -> Vec<u8> {
        let ip = match flow.family {
            Family::V4 => PacketBuilder::ipv4(flow.from.ipv4(), flow.to.ipv4(), HOP_LIMIT),
            Family::V6 => PacketBuilder::ipv6(flow.from.ipv6(), flow.to.ipv6(), HOP_LIMIT),
        };
        let header = if matches!(self, Self::Tcp(_)) {
            TCP_HEADER
        } else {
            UDP_OR_ICMP_HEADER
        };
        let mut payload = vec![0; PACKET_LENGTH - flow.family.header_length() - header];
        // Twice, so that one wrong bit does not turn it into another packet.
        payload[..4].copy_from_slice(&index.to_be_bytes().repeat(2));
        let mut bytes = Vec::new();
        match self {
            Self::Udp(source, destination) => ip
                .udp(source, destination)
                .write_to_vec(&mut bytes, &payload),
            Self::OtherFamily => ip
                .udp(SERVICE_PORT, SERVICE_PORT)
                .write_to_vec(&mut bytes, &payload),
            // A listener ignores SYN with FIN, so any answer comes from a fault.
            Self::Tcp(port) => ip
                .tcp(SERVICE_PORT, port, 0, 1000)
                .syn()
                .fin()
                .write_to_vec(&mut bytes, &payload),
            Self::Icmpv6(kind) => ip
                .icmpv6_raw(kind, 0, [0; 4])
                .write_to_vec(&mut bytes, &payload),
        }
        .expect("a valid packet");
        bytes
    }
}

impl Effect {
    fn packet_count(self) -> u16 {
        match self {
            Self::Delivers(..) => 1000,
            Self::Reordered => 200,
            _ => 20,
        }
    }

    fn matches(self, measured: &Measurement) -> bool {
        let is_complete = measured.intact == measured.sent;
        let resets = if matches!(self, Self::Refused) {
            measured.sent
        } else {
            0
        };
        measured.resets == resets
            && match self {
                Self::Passes => is_complete && measured.is_ordered && measured.is_prompt,
                Self::Lost | Self::Refused => measured.intact == 0,
                Self::Delivers(least, most) => (least..=most).contains(&measured.intact),
                Self::Delayed(least) => {
                    is_complete && measured.earliest >= Some(Duration::from_millis(least))
                }
                Self::Reordered => is_complete && !measured.is_ordered,
            }
    }
}

fn measure(flow: Flow, packets: &[Vec<u8>], arrivals: &[Arrival]) -> Measurement {
    let header = flow.family.header_length();
    let indices: HashMap<&[u8], usize> = packets.iter().map(|it| &it[header..]).zip(0..).collect();
    let intact: Vec<_> = arrivals
        .iter()
        .filter(|it| it.host == flow.to)
        .filter_map(|it| Some((indices.get(&it.segment[..])?, it)))
        .collect();
    // SYN and FIN each take a sequence number.
    let acknowledgment = (PACKET_LENGTH - header - TCP_HEADER + 2) as u32;
    let resets = arrivals
        .iter()
        .filter(|it| it.host == flow.from)
        .filter_map(|it| TcpSlice::from_slice(&it.segment).ok())
        .filter(|tcp| tcp.rst() && tcp.acknowledgment_number() == acknowledgment);
    Measurement {
        sent: packets.len(),
        intact: intact.len(),
        resets: resets.count(),
        is_ordered: intact.is_sorted_by(|a, b| a.0 < b.0),
        is_prompt: intact.iter().all(|(_, it)| it.is_prompt),
        earliest: intact.iter().map(|(_, it)| it.elapsed).min(),
    }
}
