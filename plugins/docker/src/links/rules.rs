//! The nftables table that loses and rejects packets. The numbers are those of
//! `linux/netfilter/nf_tables.h`.

use std::net::IpAddr;

use banquet_sdk::{Filter, Links};

use super::netlink::{APPEND, CREATE, attribute, message, nested, text};

const TABLE: &str = "banquet_links";
const PRIORITY: i32 = -300;

const BATCH_BEGIN: u16 = 16;
const BATCH_END: u16 = 17;
const SUBSYSTEM: u8 = 10;
const NEW_TABLE: u8 = 0;
const DELETE_TABLE: u8 = 2;
const NEW_CHAIN: u8 = 3;
const NEW_RULE: u8 = 6;

const REGISTER: u32 = 1;
const META_FAMILY: u32 = 15;
const META_PROTOCOL: u32 = 16;
const NETWORK_HEADER: u32 = 1;
const TRANSPORT_HEADER: u32 = 2;
const EQUAL: u32 = 0;
const LESS: u32 = 2;
const TCP: u8 = 6;
const UDP: u8 = 17;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Hook {
    Input = 1,
    Output = 3,
}

const HOOKS: [Hook; 2] = [Hook::Input, Hook::Output];

/// The encoded expressions of a rule, or some of them.
type Expressions = Vec<u8>;

/// One transaction that replaces the table.
pub fn batch(links: &Links) -> Vec<u8> {
    let edge = |kind| message(kind, 0, &[&[0, 0, 0, SUBSYSTEM]]);
    let table = |kind, flags| request(kind, flags, &[]);
    // Only a table that exists can be deleted.
    let mut messages = vec![
        edge(BATCH_BEGIN),
        table(NEW_TABLE, CREATE),
        table(DELETE_TABLE, 0),
    ];
    let rules = rules(links);
    if !rules.is_empty() {
        messages.push(table(NEW_TABLE, CREATE));
        for (hook, name) in HOOKS.into_iter().zip(["input", "output"]) {
            let place = [number(1, hook as u32), number(2, PRIORITY.cast_unsigned())];
            let chain = [text(3, name), nested(4, &place), text(7, "filter")];
            messages.push(request(NEW_CHAIN, CREATE, &chain));
            for (_, rule) in rules.iter().filter(|rule| rule.0 == hook) {
                let rule = [text(2, name), nested(4, std::slice::from_ref(rule))];
                messages.push(request(NEW_RULE, CREATE | APPEND, &rule));
            }
        }
    }
    messages.push(edge(BATCH_END));
    messages.concat()
}

/// A message about our table in the family `inet`.
fn request(kind: u8, flags: u16, attributes: &[Vec<u8>]) -> Vec<u8> {
    let kind = u16::from_be_bytes([SUBSYSTEM, kind]);
    message(
        kind,
        flags,
        &[&[1, 0, 0, 0], &text(1, TABLE), &attributes.concat()],
    )
}

fn rules(links: &Links) -> Vec<(Hook, Expressions)> {
    let mut rules = Vec::new();
    let mut add = |hooks: &[Hook], peer: IpAddr, rest: &[Expressions]| {
        let rule = |hook: &Hook| (*hook, [is_peer(*hook, peer), rest.concat()].concat());
        rules.extend(hooks.iter().map(rule));
    };
    for peer in &links.cut {
        add(&HOOKS, *peer, &[discard()]);
    }
    if let Some(percent) = links.drop {
        for peer in &links.peers {
            add(&HOOKS, *peer, &[chance(percent), discard()]);
        }
    }
    for filter in &links.filters {
        match *filter {
            Filter::Lose(peer, percent) => add(&[Hook::Input], peer, &[chance(percent), discard()]),
            Filter::Reset(peer) => add(&HOOKS, peer, &[reset()]),
            Filter::Limit(peer, rate) => add(&HOOKS, peer, &[exceeds(rate), discard()]),
            Filter::Dns | Filter::Duplicate(_) | Filter::Reorder(_) | Filter::Corrupt(_) => {}
        }
    }
    if links.filters.contains(&Filter::Dns) {
        let (source_port, destination_port) = (0, 2);
        for (hook, protocol, offset) in [
            (Hook::Input, UDP, source_port),
            (Hook::Output, UDP, destination_port),
            (Hook::Output, TCP, destination_port),
        ] {
            let port = [load(TRANSPORT_HEADER, offset, 2), compare(EQUAL, &[0, 53])];
            rules.push((
                hook,
                [meta(META_PROTOCOL, protocol), port.concat(), discard()].concat(),
            ));
        }
    }
    rules
}

fn is_peer(hook: Hook, peer: IpAddr) -> Expressions {
    let (family, source_offset, bytes) = match peer {
        IpAddr::V4(address) => (2, 12, address.octets().to_vec()),
        IpAddr::V6(address) => (10, 8, address.octets().to_vec()),
    };
    let length = bytes.len() as u32;
    let offset = source_offset + if hook == Hook::Output { length } else { 0 };
    let address = load(NETWORK_HEADER, offset, length);
    [meta(META_FAMILY, family), address, compare(EQUAL, &bytes)].concat()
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
    let mut mask = numbers(&[REGISTER, REGISTER, 1]);
    mask.extend([value(4, &[reset_flag]), value(5, &[0])]);
    [
        meta(META_PROTOCOL, TCP),
        load(TRANSPORT_HEADER, flags_offset, 1),
        expression("bitwise", &mask),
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

fn discard() -> Expressions {
    let (verdict_register, drop_code) = (0, 0);
    let verdict = nested(2, &[nested(2, &[number(1, drop_code)])]);
    expression("immediate", &[number(1, verdict_register), verdict])
}

fn meta(key: u32, wanted: u8) -> Expressions {
    [
        expression("meta", &numbers(&[REGISTER, key])),
        compare(EQUAL, &[wanted]),
    ]
    .concat()
}

fn load(header: u32, offset: u32, length: u32) -> Expressions {
    expression("payload", &numbers(&[REGISTER, header, offset, length]))
}

fn compare(operator: u32, bytes: &[u8]) -> Expressions {
    expression(
        "cmp",
        &[number(1, REGISTER), number(2, operator), value(3, bytes)],
    )
}

fn expression(name: &str, attributes: &[Vec<u8>]) -> Expressions {
    nested(1, &[text(1, name), nested(2, attributes)])
}

fn value(kind: u16, bytes: &[u8]) -> Vec<u8> {
    nested(kind, &[attribute(1, bytes)])
}

fn number(kind: u16, value: u32) -> Vec<u8> {
    attribute(kind, &value.to_be_bytes())
}

/// The attributes 1, 2, 3 and so on, with these values.
fn numbers(values: &[u32]) -> Vec<Vec<u8>> {
    (1..)
        .zip(values)
        .map(|(kind, value)| number(kind, *value))
        .collect()
}
