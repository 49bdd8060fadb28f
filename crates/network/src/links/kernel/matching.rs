//! The nftables expressions that select the packets of a rule.

use std::net::{IpAddr, Ipv6Addr};

use banquet_sdk::link_control::Mac;

use super::devices::ETHERNET;
use crate::links::rules::{Direction, Remote, Rule, Traffic};
use crate::netlink::nftables::{
    DESTINATION_PORT, EQUAL, Expressions, ICMPV6, IPV4, IPV6, META_FAMILY, META_INPUT_INTERFACE,
    META_OUTPUT_INTERFACE, META_PROTOCOL, NETWORK_HEADER, SOURCE_PORT, TCP, UDP, UNEQUAL, compare,
    load, match_field, match_loopback, meta,
};

pub const LINK_HEADER: u32 = 0;

const META_INPUT_TYPE: u32 = 8;

/// Alternatives for a table of the family `inet`, each of which needs an nftables rule of its own. A
/// packet matches at most one, so a percentage applies once.
pub fn match_packets(rule: &Rule) -> Vec<Expressions> {
    let (traffic, mut all) = (match_traffic(rule), Vec::new());
    for remote in match_remote(rule) {
        all.extend(traffic.iter().map(|it| [&remote[..], it].concat()));
    }
    all
}

pub fn compare_source_mac(operator: u32, mac: &Mac) -> Expressions {
    [load(LINK_HEADER, 6, 6), compare(operator, mac)].concat()
}

pub fn compare_remote_mac(direction: Direction, operator: u32, mac: &Mac) -> Expressions {
    match direction {
        Direction::Incoming => compare_source_mac(operator, mac),
        Direction::Outgoing => [load(LINK_HEADER, 0, 6), compare(operator, mac)].concat(),
    }
}

fn match_remote(rule: &Rule) -> Vec<Expressions> {
    let match_address = |address: &IpAddr| match address {
        IpAddr::V4(address) => far_address(rule.direction, IPV4, EQUAL, &address.octets()),
        IpAddr::V6(address) => far_address(rule.direction, IPV6, EQUAL, &address.octets()),
    };
    let match_itself = |family, loopback_prefix: &[u8]| {
        let interface = match rule.direction {
            Direction::Incoming => META_INPUT_INTERFACE,
            Direction::Outgoing => META_OUTPUT_INTERFACE,
        };
        let loopback = match_loopback(interface);
        let address = far_address(rule.direction, family, UNEQUAL, loopback_prefix);
        [loopback, address].concat()
    };
    match &rule.remote {
        Remote::Any => vec![Vec::new()],
        Remote::Itself => vec![
            match_itself(IPV4, &[127]),
            match_itself(IPV6, &Ipv6Addr::LOCALHOST.octets()),
        ],
        // An outgoing packet gets its Ethernet header after the hooks of this family.
        Remote::Link { macs, addresses } if rule.direction == Direction::Incoming => {
            let is_ethernet = || meta(META_INPUT_TYPE, &ETHERNET.to_le_bytes());
            let direct = macs
                .iter()
                .map(|it| [is_ethernet(), compare_source_mac(EQUAL, it)].concat());
            let is_other =
                Vec::from_iter(macs.iter().flat_map(|it| compare_source_mac(UNEQUAL, it)));
            let routed = addresses
                .iter()
                .map(|it| [is_ethernet(), is_other.clone(), match_address(it)].concat());
            direct.chain(routed).collect()
        }
        Remote::Addresses(addresses) | Remote::Link { addresses, .. } => {
            addresses.iter().map(match_address).collect()
        }
    }
}

fn match_traffic(rule: &Rule) -> Vec<Expressions> {
    let match_header = |protocol, offset, bytes: &[u8]| {
        let protocol = meta(META_PROTOCOL, &[protocol]);
        [protocol, match_field(offset, EQUAL, bytes)].concat()
    };
    match rule.traffic {
        Traffic::All | Traffic::Frames => vec![Vec::new()],
        Traffic::VirtualSource => Vec::new(),
        Traffic::Icmpv6(kind) => {
            vec![[meta(META_FAMILY, &[IPV6]), match_header(ICMPV6, 0, &[kind])].concat()]
        }
        Traffic::RemotePort(protocol, port) => {
            let offset = match rule.direction {
                Direction::Incoming => SOURCE_PORT,
                Direction::Outgoing => DESTINATION_PORT,
            };
            vec![match_header(protocol as u8, offset, &port.to_be_bytes())]
        }
        Traffic::Port(port) => {
            let port = port.to_be_bytes();
            let alternatives = |protocol| {
                let only_destination = [
                    match_header(protocol, DESTINATION_PORT, &port),
                    match_field(SOURCE_PORT, UNEQUAL, &port),
                ];
                [
                    match_header(protocol, SOURCE_PORT, &port),
                    only_destination.concat(),
                ]
            };
            [TCP, UDP].map(alternatives).concat()
        }
    }
}

/// Compares the first bytes of the source address of an incoming packet, or of the destination of an
/// outgoing one.
fn far_address(direction: Direction, family: u8, operator: u32, bytes: &[u8]) -> Expressions {
    let (source, destination) = if family == IPV4 { (12, 16) } else { (8, 24) };
    let offset = if direction == Direction::Incoming {
        source
    } else {
        destination
    };
    let address = load(NETWORK_HEADER, offset, bytes.len() as u32);
    [
        meta(META_FAMILY, &[family]),
        address,
        compare(operator, bytes),
    ]
    .concat()
}
