//! The nftables table that loses and rejects packets. The numbers are those of
//! `linux/netfilter/nf_tables.h`.

use std::net::{IpAddr, Ipv6Addr};

use banquet_sdk_tools::links::rules::{
    Action, BURST_BYTES, Direction, Remote, Rule, Traffic, needs_filter,
};
use banquet_sdk_tools::netlink::nftables::{
    self, ACCEPT, DELETE_TABLE, EQUAL, Expressions, ICMPV6, INET, IPV4, IPV6, LESS, META_FAMILY,
    META_PROTOCOL, NETWORK_HEADER, NEW_TABLE, REGISTER, TCP, TRANSPORT_HEADER, Table, UNEQUAL,
    compare, expression, load, mask, meta, number, numbers, verdict,
};
use banquet_sdk_tools::netlink::{CREATE, attribute};

const TABLE: Table = Table {
    name: "banquet_links",
    family: INET,
    flags: 0,
};
const PRIORITY: i32 = -300;

const META_INPUT_INTERFACE: u32 = 4;
const META_OUTPUT_INTERFACE: u32 = 5;
const DROP: i32 = 0;
const JUMP: i32 = -3;

/// The name of the chain and the number of the hook for each direction.
const HOOKS: [(Direction, &str, u32); 2] = [
    (Direction::Incoming, "input", 1),
    (Direction::Outgoing, "output", 3),
];

/// One transaction that replaces the table.
pub fn batch(rules: &[Rule]) -> Vec<u8> {
    let table = |kind, flags| TABLE.request(kind, flags, &[]);
    // Only a table that exists can be deleted.
    let mut messages = vec![table(NEW_TABLE, CREATE), table(DELETE_TABLE, 0)];
    if needs_filter(rules) {
        messages.push(table(NEW_TABLE, CREATE));
        for (index, rule) in rules.iter().enumerate() {
            if let Action::Limit(rate) = rule.action {
                let limit = [exceeds(rate), verdict(DROP, None)].concat();
                messages.push(TABLE.chain(&name_limit_chain(index), &[], &[limit]));
            }
        }
        for (direction, name, hook) in HOOKS {
            let encoded: Vec<_> = rules
                .iter()
                .enumerate()
                .filter(|(_, rule)| rule.direction == direction)
                .flat_map(|(index, rule)| encode_rule(rule, index))
                .collect();
            messages.push(TABLE.chain(name, &nftables::hook("filter", hook, PRIORITY), &encoded));
        }
    }
    nftables::transaction(&messages)
}

fn name_limit_chain(index: usize) -> String {
    format!("limit_{index}")
}

/// `index` is the position of the rule. Empty for a rule of the queues.
fn encode_rule(rule: &Rule, index: usize) -> Vec<Expressions> {
    let action = match rule.action {
        Action::Accept => verdict(ACCEPT, None),
        Action::Drop(percent) => [chance(percent), verdict(DROP, None)].concat(),
        Action::Reset => reset(),
        Action::Limit(_) => verdict(JUMP, Some(&name_limit_chain(index))),
        Action::Disturb(_) => return Vec::new(),
    };
    let complete = |remote| [remote, match_traffic(rule), action.clone()].concat();
    match_remote(rule).into_iter().map(complete).collect()
}

/// Alternatives, each of which needs an nftables rule of its own.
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
        let loopback = meta(interface, &1_u32.to_le_bytes());
        let address = far_address(rule.direction, family, UNEQUAL, loopback_prefix);
        [loopback, address].concat()
    };
    match &rule.remote {
        Remote::Any => vec![Vec::new()],
        Remote::Itself => vec![
            match_itself(IPV4, &[127]),
            match_itself(IPV6, &Ipv6Addr::LOCALHOST.octets()),
        ],
        Remote::Addresses(addresses) => addresses.iter().map(match_address).collect(),
    }
}

fn match_traffic(rule: &Rule) -> Expressions {
    let match_header = |protocol, offset, bytes: &[u8]| {
        let protocol = meta(META_PROTOCOL, &[protocol]);
        let field = load(TRANSPORT_HEADER, offset, bytes.len() as u32);
        [protocol, field, compare(EQUAL, bytes)].concat()
    };
    match rule.traffic {
        Traffic::All => Vec::new(),
        Traffic::Icmpv6(kind) => {
            [meta(META_FAMILY, &[IPV6]), match_header(ICMPV6, 0, &[kind])].concat()
        }
        Traffic::RemotePort(protocol, port) => {
            let offset = match rule.direction {
                Direction::Incoming => 0,
                Direction::Outgoing => 2,
            };
            match_header(protocol as u8, offset, &port.to_be_bytes())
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

/// Holds for packets above `rate` bytes a second.
fn exceeds(rate: u64) -> Expressions {
    let (seconds, in_bytes, inverted) = (1_u64, 1, 1);
    let attributes = [
        attribute(1, &rate.to_be_bytes()),
        attribute(2, &seconds.to_be_bytes()),
        number(3, BURST_BYTES),
        number(4, in_bytes),
        number(5, inverted),
    ];
    expression("limit", &attributes)
}
