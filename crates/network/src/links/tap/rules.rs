//! The nftables table that sends the TCP packets of a member to its tap.

use std::hash::{BuildHasher, RandomState};

use crate::links::holders::table::QUEUE_STATEMENTS;
use crate::netlink::CREATE;
use crate::netlink::nftables::{
    ACCEPT, DELETE_TABLE, EQUAL, Expressions, INET, IPV4, IPV6, JUMP, META_FAMILY,
    META_INPUT_INTERFACE, META_OUTPUT_INTERFACE, META_PROTOCOL, NEW_TABLE, NamedTable, TCP,
    TRANSPORT_HEADER, compare, hook, load, mask, match_flags, match_loopback, meta, number,
    transaction, verdict,
};

/// Each tap chooses a queue in this range, because the last one may not have ended yet.
const FIRST_QUEUE: u16 = 0x4000;
const QUEUE_COUNT: u16 = 0x4000;
const INPUT: u32 = 1;
const OUTPUT: u32 = 3;
/// After the member's own filter.
const PRIORITY: i32 = 10;
const META_LENGTH: u32 = 0;
const TABLE_FLAGS: u16 = 2;
/// The kernel deletes such a table when the socket that has created it closes. It needs Linux 5.12.
const OWNED: u32 = 2;
/// The upper half of this byte is the length of the TCP header, in words of four bytes.
const TCP_LENGTH_OFFSET: u32 = 12;
const FIN: u8 = 1;
const CLOSE_CHAIN: &str = "close";

/// The first line for a tap: its queue, the removal of its table, and the ways to create that.
pub(super) fn encode_setup() -> String {
    let random = RandomState::new().hash_one(()) as u16;
    let queue = FIRST_QUEUE + random % QUEUE_COUNT;
    let table = NamedTable {
        name: &format!("banquet_tap_{queue}"),
        family: INET,
        flags: 0,
    };
    let removal = transaction(&[table.request(DELETE_TABLE, 0, &[])]);
    let mut words = vec![queue.to_string(), hex::encode(&removal)];
    for flags in [OWNED, 0] {
        for enqueue in QUEUE_STATEMENTS {
            words.push(hex::encode(encode_table(&table, flags, enqueue(queue))));
        }
    }
    words.join(" ")
}

fn encode_table(table: &NamedTable<'_>, flags: u32, enqueue: Expressions) -> Vec<u8> {
    let is_tcp = meta(META_PROTOCOL, &[TCP]);
    let skip_loopback = |key| [match_loopback(key), verdict(ACCEPT, None)].concat();
    // The tap ends with its member, and the peers must still learn that their connections are closed.
    let skip_close = [match_flags(FIN, FIN), verdict(JUMP, Some(CLOSE_CHAIN))];
    let enqueue = [is_tcp, enqueue].concat();
    let incoming = [skip_loopback(META_INPUT_INTERFACE), enqueue.clone()];
    let outgoing = [
        skip_loopback(META_OUTPUT_INTERFACE),
        skip_close.concat(),
        enqueue,
    ];
    transaction(&[
        table.request(NEW_TABLE, CREATE, &[number(TABLE_FLAGS, flags)]),
        table.chain(CLOSE_CHAIN, &[], &accept_without_payload()),
        table.chain("input", &hook("filter", INPUT, PRIORITY), &incoming),
        table.chain("output", &hook("filter", OUTPUT, PRIORITY), &outgoing),
    ])
}

/// A FIN can carry the last message. nftables cannot subtract, so there is a rule for each length of the headers.
fn accept_without_payload() -> Vec<Expressions> {
    let mut rules = Vec::new();
    for (family, ip_header) in [(IPV4, 20), (IPV6, 40)] {
        for words in 5..=15_u8 {
            let length = ip_header + 4 * u32::from(words);
            let rule = [
                meta(META_FAMILY, &[family]),
                meta(META_LENGTH, &length.to_le_bytes()),
                load(TRANSPORT_HEADER, TCP_LENGTH_OFFSET, 1),
                mask(&[0xf0]),
                compare(EQUAL, &[words << 4]),
                verdict(ACCEPT, None),
            ];
            rules.push(rule.concat());
        }
    }
    rules
}
