//! The nftables table that sends incoming packets to the queues of holders.

use std::io;

use banquet_sdk::{Error, Result};

use super::record::{Holder, encode_settings};
use crate::links::kernel::match_packets;
use crate::links::rules::{Action, Direction, Rule};
use crate::monitor::Stack;
use crate::netlink::nftables::{
    self, ACCEPT, DELETE_RULES, DELETE_TABLE, Expressions, INET, IPV4, JUMP, META_INPUT_INTERFACE,
    NEW_TABLE, REGISTER, Table, expression, match_loopback, meta, number, value, verdict,
};
use crate::netlink::{CREATE, NETFILTER, attribute, check_replies, error_codes, message, text};

pub const MODULES_HINT: &str = "NFQUEUE needs the module nfnetlink_queue, and either nft_queue or both nft_compat and xt_NFQUEUE. `drop`, `pause` and `partition` need none of them.";

/// A holder looks for its chain in the table of this name.
const TABLE: Table = Table {
    name: "banquet_holders",
    family: INET,
    flags: 0,
};
const BASE_CHAIN: &str = "prerouting";
const PREROUTING: u32 = 0;
/// After the other faults (-300), and before connection tracking (-200). Each further lane adds one.
const PRIORITY: i32 = -290;

// A holder has further queues for the packets that its first socket has no room for. `holder/queue.rs` of
// banquet-helper explains these lanes, and has the same three numbers.
const LANES: u16 = 32;
const LANE_DISTANCE: u16 = 0x100;
const MARK_PREFIX: u32 = 0xba90_0000;

/// A kernel may have only one of them.
pub const QUEUE_STATEMENTS: [fn(u16) -> Expressions; 2] = [queue_with_xtables, queue_natively];

const META_MARK: u32 = 3;
const DELETE_CHAIN: u8 = 5;
const QUEUE_VERDICT: u16 = 0x301;
/// Asks nft_compat for an extension of iptables.
const GET_EXTENSION: u16 = 0xb00;
const TARGET_REVISION: u32 = 3;
/// Packets pass if no process has the queue.
const BYPASS: u16 = 1;
const EPERM: u32 = 1;
const ENODEV: u32 = 19;

/// Whether the kernel has the modules for [`create_chain`]. It changes nothing.
pub async fn is_supported(stack: &dyn Stack) -> io::Result<bool> {
    if !matches!(probe_queue(stack, 0).await?, Some(ENODEV | EPERM)) {
        return Ok(false);
    }
    let is_target = 1;
    let extension = [
        text(1, "NFQUEUE"),
        number(2, TARGET_REVISION),
        number(3, is_target),
    ];
    let query = message(GET_EXTENSION, 0, &[&[IPV4, 0, 0, 0], &extension.concat()]);
    // The dry run comes last, because the kernel takes milliseconds to undo it.
    let dry_run = nftables::dry_run(&[
        TABLE.request(NEW_TABLE, CREATE, &[]),
        TABLE.chain("trial", &[], &[queue_natively(0)]),
    ]);
    for request in [query, dry_run] {
        if check_replies(&stack.netlink(NETFILTER, vec![request]).await?).is_ok() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Creates a chain that leads to `queue`. No packet enters it yet.
pub async fn create_chain(stack: &dyn Stack, name: &str, queue: u16) -> Result<()> {
    if probe_queue(stack, queue).await? == Some(ENODEV) {
        for enqueue in QUEUE_STATEMENTS {
            let rules = [set_mark(queue), enqueue(queue)];
            let replies = commit(stack, TABLE.chain(name, &[], &rules)).await?;
            if check_replies(&replies).is_ok() {
                return Ok(());
            }
        }
    }
    Err(
        Error::unsupported("the kernel has no NFQUEUE, so it cannot hold packets")
            .hint(MODULES_HINT),
    )
}

/// Sends packets to the chains of `wanted`, and deletes those of `obsolete`, which ends these holders.
pub async fn route_packets(
    stack: &dyn Stack,
    rules: &[Rule],
    wanted: &[Holder],
    obsolete: &[Holder],
) -> Result<()> {
    // The copies that a holder makes arrive through the loopback interface.
    let is_local = match_loopback(META_INPUT_INTERFACE);
    let mut encoded = vec![[is_local, verdict(ACCEPT, None)].concat()];
    encoded.extend(rules.iter().flat_map(|rule| encode_rule(rule, wanted)));
    let mut messages = replace_hook(BASE_CHAIN, PRIORITY, &encoded);
    for name in obsolete.iter().map(Holder::chain) {
        messages.extend(empty_chain(&name, &[]));
        messages.extend(TABLE.request(DELETE_CHAIN, 0, &[text(3, &name)]));
    }
    let mut result = Ok(());
    for enqueue in QUEUE_STATEMENTS {
        result = change(
            stack,
            [route_overflow(wanted, enqueue), messages.clone()].concat(),
        )
        .await;
        if result.is_ok() {
            break;
        }
    }
    result
}

/// One hook for each further lane. A packet still has its mark there if all earlier lanes were full.
fn route_overflow(holders: &[Holder], enqueue: fn(u16) -> Expressions) -> Vec<u8> {
    let mut messages = Vec::new();
    for lane in 1..LANES {
        let encode = |holder: &Holder| {
            let queue = holder.queue.wrapping_add(lane * LANE_DISTANCE);
            [meta(META_MARK, &encode_mark(holder.queue)), enqueue(queue)].concat()
        };
        let rules: Vec<_> = holders.iter().map(encode).collect();
        let priority = PRIORITY + i32::from(lane);
        messages.extend(replace_hook(&format!("lane{lane}"), priority, &rules));
    }
    messages
}

fn encode_mark(queue: u16) -> [u8; 4] {
    (MARK_PREFIX | u32::from(queue)).to_le_bytes()
}

/// Spares a packet that the member's own firewall has marked.
fn set_mark(queue: u16) -> Expressions {
    [
        meta(META_MARK, &[0; 4]),
        expression(
            "immediate",
            &[number(1, REGISTER), value(2, &encode_mark(queue))],
        ),
        expression("meta", &[number(2, META_MARK), number(3, REGISTER)]),
    ]
    .concat()
}

fn replace_hook(name: &str, priority: i32, rules: &[Expressions]) -> Vec<u8> {
    let hook = nftables::hook("filter", PREROUTING, priority);
    [empty_chain(name, &hook), TABLE.chain(name, &[], rules)].concat()
}

/// Only a chain that exists can be emptied or deleted.
fn empty_chain(name: &str, hook: &[u8]) -> Vec<u8> {
    [
        TABLE.chain(name, hook, &[]),
        TABLE.request(DELETE_RULES, 0, &[text(2, name)]),
    ]
    .concat()
}

pub async fn delete(stack: &dyn Stack) -> Result<()> {
    change(stack, TABLE.request(DELETE_TABLE, 0, &[])).await
}

/// Whether any process has the queue.
pub async fn is_bound(stack: &dyn Stack, queue: u16) -> io::Result<bool> {
    Ok(probe_queue(stack, queue).await? == Some(EPERM))
}

/// The error for an empty verdict: `EPERM` if the queue is taken, `ENODEV` if it is free, and another one
/// if the kernel has no queues.
async fn probe_queue(stack: &dyn Stack, queue: u16) -> io::Result<Option<u32>> {
    let request = message(QUEUE_VERDICT, 0, &[&[0, 0], &queue.to_be_bytes()]);
    let replies = stack.netlink(NETFILTER, vec![request]).await?;
    Ok(error_codes(&replies).next())
}

fn encode_rule(rule: &Rule, holders: &[Holder]) -> Vec<Expressions> {
    let holder = encode_settings(rule)
        .and_then(|settings| holders.iter().find(|it| it.settings == settings));
    let action = match (holder, rule.direction, rule.action) {
        (Some(holder), ..) => verdict(JUMP, Some(&holder.chain())),
        (_, Direction::Incoming, Action::Accept) => verdict(ACCEPT, None),
        _ => return Vec::new(),
    };
    let complete = |packets| [packets, action.clone()].concat();
    match_packets(rule).into_iter().map(complete).collect()
}

/// The target of iptables, with a padded `struct xt_NFQ_info_v3`.
fn queue_with_xtables(queue: u16) -> Expressions {
    let queue_count = 1;
    let info = [queue, queue_count, BYPASS, 0].map(u16::to_le_bytes);
    expression(
        "target",
        &[
            text(1, "NFQUEUE"),
            number(2, TARGET_REVISION),
            attribute(3, info.as_flattened()),
        ],
    )
}

fn queue_natively(queue: u16) -> Expressions {
    expression(
        "queue",
        &[
            attribute(1, &queue.to_be_bytes()),
            attribute(3, &BYPASS.to_be_bytes()),
        ],
    )
}

async fn change(stack: &dyn Stack, messages: Vec<u8>) -> Result<()> {
    check_replies(&commit(stack, messages).await?).map_err(|error| {
        Error::machine(format!("change the nftables table {}: {error}", TABLE.name))
    })
}

async fn commit(stack: &dyn Stack, messages: Vec<u8>) -> io::Result<Vec<u8>> {
    let transaction = nftables::transaction(&[TABLE.request(NEW_TABLE, CREATE, &[]), messages]);
    stack.netlink(NETFILTER, vec![transaction]).await
}
