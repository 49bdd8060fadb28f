//! The nftables table that loses and rejects packets. The numbers are those of
//! `linux/netfilter/nf_tables.h`.

use std::net::{IpAddr, Ipv6Addr};

use banquet_sdk::{Filter, Links};
use banquet_sdk_tools::links::SharedLimit;
use banquet_sdk_tools::netlink::nftables::{
    self, DELETE_TABLE, EQUAL, Expressions, META_PROTOCOL, NETWORK_HEADER, NEW_TABLE, REGISTER,
    TCP, Table, UNEQUAL, compare, expression, load, mask, meta, number, numbers,
};
use banquet_sdk_tools::netlink::{CREATE, attribute, nested, text};

const TABLE: Table = Table {
    name: "banquet_links",
    family: INET,
    flags: 0,
};
const PRIORITY: i32 = -300;

const INET: u8 = 1;
const META_FAMILY: u32 = 15;
const TRANSPORT_HEADER: u32 = 2;
const LESS: u32 = 2;
const UDP: u8 = 17;
const ICMPV6: u8 = 58;
const IPV4: u8 = 2;
const IPV6: u8 = 10;
const DROP: i32 = 0;
const ACCEPT: i32 = 1;
const JUMP: i32 = -3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Hook {
    Input = 1,
    Output = 3,
}

const HOOKS: [Hook; 2] = [Hook::Input, Hook::Output];

impl Hook {
    fn name(self) -> &'static str {
        match self {
            Self::Input => "input",
            Self::Output => "output",
        }
    }

    fn limit_chain(self, index: usize) -> String {
        format!("limit_{}_{index}", self.name())
    }
}

/// One transaction that replaces the table.
pub fn batch(links: &Links, limits: &[SharedLimit]) -> Vec<u8> {
    let table = |kind, flags| TABLE.request(kind, flags, &[]);
    // Only a table that exists can be deleted.
    let mut messages = vec![table(NEW_TABLE, CREATE), table(DELETE_TABLE, 0)];
    if links.filters.contains(&Filter::Dns) || !peer_rules(Hook::Input, links, limits).is_empty() {
        messages.push(table(NEW_TABLE, CREATE));
        for (index, (_, rate)) in limits.iter().enumerate() {
            let rule = [[exceeds(*rate), verdict(DROP, None)].concat()];
            messages.extend(HOOKS.map(|hook| TABLE.chain(&hook.limit_chain(index), &[], &rule)));
        }
        for hook in HOOKS {
            let place = nftables::hook("filter", hook as u32, PRIORITY);
            let rules = [general_rules(hook, links), peer_rules(hook, links, limits)].concat();
            messages.push(TABLE.chain(hook.name(), &place, &rules));
        }
    }
    nftables::transaction(&messages)
}

/// Neighbour discovery passes, as ARP does. So do packets to the machine itself, which can have taken
/// over an address of a peer.
fn general_rules(hook: Hook, links: &Links) -> Vec<Expressions> {
    let mut rules = Vec::new();
    for solicit_or_advert in [135, 136] {
        let kind = [
            load(TRANSPORT_HEADER, 0, 1),
            compare(EQUAL, &[solicit_or_advert]),
        ]
        .concat();
        let icmp = [meta(META_FAMILY, &[IPV6]), meta(META_PROTOCOL, &[ICMPV6])].concat();
        rules.push([icmp, kind, verdict(ACCEPT, None)].concat());
    }
    if links.filters.contains(&Filter::Dns) {
        let (offset, protocols): (_, &[u8]) = match hook {
            Hook::Input => (0, &[UDP]),
            Hook::Output => (2, &[UDP, TCP]),
        };
        for protocol in protocols {
            let port = [load(TRANSPORT_HEADER, offset, 2), compare(EQUAL, &[0, 53])].concat();
            rules.push([meta(META_PROTOCOL, &[*protocol]), port, verdict(DROP, None)].concat());
        }
    }
    let (interface, loopback) = (if hook == Hook::Input { 4 } else { 5 }, 1_u32.to_le_bytes());
    for (family, prefix) in [(IPV4, &[127][..]), (IPV6, &Ipv6Addr::LOCALHOST.octets())] {
        let address = far_address(hook, family, UNEQUAL, prefix);
        rules.push([meta(interface, &loopback), address, verdict(ACCEPT, None)].concat());
    }
    rules
}

fn peer_rules(hook: Hook, links: &Links, limits: &[SharedLimit]) -> Vec<Expressions> {
    let rule = |peer: &IpAddr, action: Expressions| {
        let address = match peer {
            IpAddr::V4(address) => far_address(hook, IPV4, EQUAL, &address.octets()),
            IpAddr::V6(address) => far_address(hook, IPV6, EQUAL, &address.octets()),
        };
        [address, action].concat()
    };
    let lose = |peer, percent| rule(peer, [chance(percent), verdict(DROP, None)].concat());
    let mut rules: Vec<_> = links.cut.iter().map(|peer| lose(peer, 100.0)).collect();
    rules.extend(
        links
            .peers
            .iter()
            .filter_map(|peer| Some(lose(peer, links.drop?))),
    );
    rules.extend(links.filters.iter().filter_map(|filter| match filter {
        Filter::Lose(peer, percent) if hook == Hook::Input => Some(lose(peer, *percent)),
        Filter::Reset(peer) => Some(rule(peer, reset())),
        _ => None,
    }));
    for (index, (addresses, _)) in limits.iter().enumerate() {
        let jump = verdict(JUMP, Some(&hook.limit_chain(index)));
        rules.extend(addresses.iter().map(|peer| rule(peer, jump.clone())));
    }
    rules
}

/// Compares the first bytes of the source address of an incoming packet, or of the destination of an
/// outgoing one.
fn far_address(hook: Hook, family: u8, operator: u32, bytes: &[u8]) -> Expressions {
    let (source, destination) = if family == IPV4 { (12, 16) } else { (8, 24) };
    let offset = if hook == Hook::Input {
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

/// Holds for this percentage of the packets.
fn chance(percent: f64) -> Expressions {
    let (share, random, to_network_order) = ((percent * 100.0).round() as u32, 1, 1);
    if share >= 10_000 {
        return Vec::new();
    }
    [
        expression("numgen", &numbers(&[REGISTER, 10_000, random])),
        expression(
            "byteorder",
            &numbers(&[REGISTER, REGISTER, to_network_order, 4, 4]),
        ),
        compare(LESS, &share.to_be_bytes()),
    ]
    .concat()
}

/// Answers TCP packets with a reset, unless they are one.
fn reset() -> Expressions {
    let (flags_offset, reset_flag, with_tcp_reset) = (13, 4, 1);
    [
        meta(META_PROTOCOL, &[TCP]),
        load(TRANSPORT_HEADER, flags_offset, 1),
        mask(&[reset_flag]),
        compare(EQUAL, &[0]),
        expression("reject", &numbers(&[with_tcp_reset])),
    ]
    .concat()
}

/// Holds for packets above `rate` bytes a second. The kernel hands over up to 64 KiB as one packet.
fn exceeds(rate: u64) -> Expressions {
    let (seconds, in_bytes, inverted) = (1_u64, 1, 1);
    let attributes = [
        attribute(1, &rate.to_be_bytes()),
        attribute(2, &seconds.to_be_bytes()),
        number(3, 64 << 10),
        number(4, in_bytes),
        number(5, inverted),
    ];
    expression("limit", &attributes)
}

fn verdict(code: i32, chain: Option<&str>) -> Expressions {
    let verdict_register = 0;
    let chain = chain.map(|name| text(2, name)).unwrap_or_default();
    let verdict = nested(2, &[nested(2, &[number(1, code.cast_unsigned()), chain])]);
    expression("immediate", &[number(1, verdict_register), verdict])
}
