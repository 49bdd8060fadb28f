//! Turns the elements of the table's sets into [`Traffic`].

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;

use banquet_helper::tcp_table::address_from_bytes;
use banquet_sdk::monitor::{Endpoint, Flow, Protocol, Traffic};

use super::table::{ICMP, Kind, Path, list_sets};
use crate::netlink::nftables::{ICMPV6, TCP};
use crate::netlink::{attributes, find_attribute, messages};

const TABLE_REPLY: u16 = 0x0a00;
const ELEMENTS_REPLY: u16 = 0x0a0c;

/// The packets for each address and protocol or port. A dump can repeat elements while the set grows.
type Elements = BTreeMap<(IpAddr, [u8; 2]), u64>;

static SETS_BY_NAME: LazyLock<BTreeMap<Vec<u8>, (Kind, Path)>> = LazyLock::new(|| {
    let sets = list_sets().map(|(kind, path)| (path.name_set(kind).into(), (kind, path)));
    sets.collect()
});

/// `None` if the table does not exist.
pub fn parse_handle(replies: &[u8]) -> Option<u64> {
    find_number(select_replies(replies, TABLE_REPLY).next()?, &[4])
}

pub fn parse_traffic(replies: &[u8]) -> io::Result<Traffic> {
    let sets = parse_sets(replies);
    let sets = sets.ok_or_else(|| io::Error::other("the kernel sent invalid counters"))?;
    let mut traffic = Traffic::default();
    let (mut syns, mut syns_with_port) = (0, 0);
    for ((kind, path), elements) in sets {
        let is_full = elements.len() >= kind.capacity();
        if is_full && !kind.has_port() {
            return Err(io::Error::other("it has talked to too many addresses"));
        }
        traffic.is_truncated |= is_full;
        for ((address, detail), packets) in elements {
            let remote = Endpoint::Address(address);
            if kind.has_port() {
                let port = u16::from_be_bytes(detail);
                add_to_flow(&mut traffic, (kind, path), remote, port, packets);
            } else {
                add_to_peer(&mut traffic, (kind, path), remote, detail[0], packets);
            }
            match kind {
                Kind::Attempts if detail[0] == TCP => syns += packets,
                Kind::Connects => syns_with_port += packets,
                _ => {}
            }
        }
    }
    // In a burst, the kernel can lack the memory for an element. Ports are counted first and read last.
    traffic.is_truncated |= syns > syns_with_port;
    Ok(traffic)
}

fn add_to_peer(
    traffic: &mut Traffic,
    (kind, path): (Kind, Path),
    remote: Endpoint,
    protocol: u8,
    packets: u64,
) {
    let peer = traffic.peers.entry(remote).or_default();
    let counts = if path.is_sent {
        &mut peer.sent
    } else {
        &mut peer.received
    };
    counts.packets += packets;
    if kind == Kind::Attempts {
        counts.attempts += packets;
    }
    if kind == Kind::Pushes || (kind == Kind::Attempts && ![TCP, ICMP, ICMPV6].contains(&protocol))
    {
        counts.messages += packets;
    }
}

fn add_to_flow(
    traffic: &mut Traffic,
    (kind, path): (Kind, Path),
    remote: Endpoint,
    port: u16,
    packets: u64,
) {
    let is_refusal = kind == Kind::Refusals;
    let flow = Flow {
        remote,
        is_outgoing: path.is_sent != is_refusal,
        protocol: if kind == Kind::Datagrams {
            Protocol::Udp
        } else {
            Protocol::Tcp
        },
        port,
    };
    if !is_refusal {
        traffic.flows.entry(flow).or_default().attempts = packets;
    } else if let Some(counts) = traffic.flows.get_mut(&flow) {
        // A rule that rejects outgoing packets sends resets that belong to no incoming flow.
        counts.refused = packets.min(counts.attempts);
    }
}

fn parse_sets(replies: &[u8]) -> Option<BTreeMap<(Kind, Path), Elements>> {
    let mut sets = BTreeMap::<_, Elements>::new();
    for reply in select_replies(replies, ELEMENTS_REPLY) {
        let name = find_attribute(reply, &[2])?.strip_suffix(&[0])?;
        let (kind, path) = *SETS_BY_NAME.get(name)?;
        for (_, element) in attributes(find_attribute(reply, &[3])?) {
            let key = find_attribute(element, &[1, 1])?;
            let (address, detail) = key.split_at_checked(path.address_length() as usize)?;
            let detail = detail.first_chunk().copied().unwrap_or_default();
            let packets = find_number(element, &[7, 2, 2])?;
            let elements = sets.entry((kind, path)).or_default();
            elements.insert((address_from_bytes(address)?, detail), packets);
        }
    }
    Some(sets)
}

/// The attributes of each message of this kind.
fn select_replies(replies: &[u8], wanted: u16) -> impl Iterator<Item = &[u8]> {
    messages(replies).filter_map(move |(kind, body)| body.get(4..).filter(|_| kind == wanted))
}

fn find_number(bytes: &[u8], path: &[u16]) -> Option<u64> {
    Some(u64::from_be_bytes(
        *find_attribute(bytes, path)?.first_chunk()?,
    ))
}
