//! The nftables table that sends incoming packets to the queues of holders.

use std::io;

use banquet_sdk::{Error, Result};

use super::record::{Holder, encode_settings};
use crate::links::kernel::match_packets;
use crate::links::rules::{Action, Direction, Rule};
use crate::monitor::Stack;
use crate::netlink::nftables::{
    self, ACCEPT, DELETE_RULES, DELETE_TABLE, Expressions, INET, IPV4, JUMP, NEW_TABLE, Table,
    expression, meta, number, verdict,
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
/// After the other faults (-300), and before connection tracking (-200).
const PRIORITY: i32 = -290;

const DELETE_CHAIN: u8 = 5;
const META_INPUT_INTERFACE: u32 = 4;
const LOOPBACK: u32 = 1;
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
        for rule in [queue_with_xtables(queue), queue_natively(queue)] {
            let replies = commit(stack, TABLE.chain(name, &[], &[rule])).await?;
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
    let is_local = meta(META_INPUT_INTERFACE, &LOOPBACK.to_le_bytes());
    let mut encoded = vec![[is_local, verdict(ACCEPT, None)].concat()];
    encoded.extend(rules.iter().flat_map(|rule| encode_rule(rule, wanted)));
    // Only a chain that exists can be emptied or deleted.
    let empty = |name: &str, hook: &[u8]| {
        [
            TABLE.chain(name, hook, &[]),
            TABLE.request(DELETE_RULES, 0, &[text(2, name)]),
        ]
        .concat()
    };
    let mut messages = empty(BASE_CHAIN, &nftables::hook("filter", PREROUTING, PRIORITY));
    messages.extend(TABLE.chain(BASE_CHAIN, &[], &encoded));
    for name in obsolete.iter().map(Holder::chain) {
        messages.extend(empty(&name, &[]));
        messages.extend(TABLE.request(DELETE_CHAIN, 0, &[text(3, &name)]));
    }
    change(stack, messages).await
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
