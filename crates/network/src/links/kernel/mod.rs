//! Sets rules with netlink messages, so neither the machine nor the workstation needs a tool.
//!
//! `filter` loses and rejects IP packets, `frames` cuts links, `netem` delays outgoing packets, and
//! `matching` selects the packets of a rule. The filter and the queues have the same names as those of
//! the script, so that these messages heal what it has set.

mod devices;
mod filter;
mod frames;
mod matching;
mod netem;

use std::io;
use std::time::Duration;

use banquet_sdk::link_control::{Effect, Interfaces, PeerRule};
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::tasks::join_all;
use tokio::time::{Instant, sleep};

use super::hints::advise_on_modules;
use super::rules::{Direction, Rule, find_queue, needs_holders};
use crate::addresses::{KERNEL_FILES, parse};
use crate::monitor::Stack;
use crate::netlink::nftables::{self, DELETE_RULES, DELETE_TABLE, NEW_TABLE, Table};
use crate::netlink::{CREATE, NETFILTER, ROUTE, check_replies};
pub use matching::match_packets;

/// How long healing waits for the packets in netem.
const DRAIN_LIMIT: Duration = Duration::from_secs(5);
const DRAIN_INTERVAL: Duration = Duration::from_millis(10);

/// Leaves `assigned` to the driver. `None` if the kernel has no nftables.
pub async fn read_interfaces(stack: &dyn Stack) -> io::Result<Option<Interfaces>> {
    let (tables, routing, files) = tokio::join!(
        stack.netlink(NETFILTER, vec![nftables::list_tables()]),
        stack.netlink(ROUTE, vec![devices::list(), netem::probe()]),
        join_all(KERNEL_FILES.map(|path| stack.read_proc(path))),
    );
    let tables = tables?;
    if check_replies(&tables).is_err() {
        return Ok(None);
    }
    let (routing, mut interfaces) = (routing?, Interfaces::default());
    interfaces.macs = devices::list_macs(&devices::parse(&routing));
    interfaces.can_disturb_outgoing = netem::is_available(&routing);
    interfaces.lacks_filter = !filter::TABLE.is_listed_in(&tables);
    interfaces.listed = files.iter().flatten().flat_map(|it| parse(it)).collect();
    Ok(Some(interfaces))
}

/// Replaces all rules but those that disturb incoming packets. Returns whether the script has nothing to
/// heal: there was a filter, or a queue must stay for its packets.
pub async fn apply(stack: &dyn Stack, rules: &[Rule]) -> Result<bool> {
    let (tables, routing) = tokio::try_join!(
        stack.netlink(NETFILTER, vec![nftables::list_tables()]),
        stack.netlink(ROUTE, vec![devices::list(), netem::list()]),
    )?;
    check_replies(&tables).map_err(|error| explain_refusal(&error, rules))?;
    let ours = [filter::TABLE, frames::TABLE].into_iter();
    let old = Vec::from_iter(ours.filter(|it| it.is_listed_in(&tables)));
    replace_tables(stack, &old, rules, &devices::parse(&routing)).await?;
    let is_draining = replace_netem(stack, &netem::roots(&routing), rules).await?;
    Ok(!old.is_empty() || is_draining)
}

/// Whether the script, which also knows iptables, can take over after `error`. It has the addresses of
/// each cut peer from the `Links`.
pub fn can_fall_back(error: &Error, rules: &[PeerRule]) -> bool {
    let is_cut = |rule: &PeerRule| matches!(rule.effect, Effect::Cut | Effect::Isolate);
    error.kind == ErrorKind::Unsupported && rules.iter().all(is_cut)
}

async fn replace_tables(
    stack: &dyn Stack,
    old: &[Table],
    rules: &[Rule],
    devices: &[devices::Device],
) -> Result<()> {
    let filter = filter::create(rules).concat();
    if old.is_empty() && filter.is_empty() {
        return Ok(());
    }
    // The hook for outgoing frames came with Linux 5.16. Without any, `filter` still stops IP packets.
    let hooks: [&[Direction]; 3] = [&Direction::BOTH, &[Direction::Incoming], &[]];
    let mut variants = Vec::from(hooks.map(|it| frames::create(rules, devices, it)));
    variants.dedup();
    // The removal of a hook discards all held packets, so the chains stay if the kernel lets them.
    let removals: &[u8] = if needs_holders(rules) {
        &[DELETE_RULES, DELETE_TABLE]
    } else {
        &[DELETE_TABLE]
    };
    let mut result = Ok(());
    for variant in variants {
        for &removal in removals {
            let transaction = nftables::transaction(&[
                clear_tables(old, removal),
                filter.clone(),
                variant.clone(),
            ]);
            result = check_replies(&stack.netlink(NETFILTER, vec![transaction]).await?);
            if result.is_ok() {
                return Ok(());
            }
        }
    }
    result.map_err(|error| explain_refusal(&error, rules))
}

/// The machine may delete a table meanwhile, and only one that exists can be emptied or deleted.
fn clear_tables(tables: &[Table], removal: u8) -> Vec<u8> {
    let clear = |it: &Table| {
        [
            it.request(NEW_TABLE, CREATE, &[]),
            it.request(removal, 0, &[]),
        ]
    };
    tables.iter().flat_map(clear).flatten().collect()
}

fn explain_refusal(error: &io::Error, rules: &[Rule]) -> Error {
    Error::unsupported(format!("the kernel refused the nftables rules: {error}"))
        .hint(advise_on_modules(rules))
        .hint("`partition` and `drop` also work with iptables; a container then needs it in its image, and `cap_add: NET_ADMIN`.")
}

/// Returns whether a queue stays only for its packets.
async fn replace_netem(stack: &dyn Stack, roots: &[netem::Root], rules: &[Rule]) -> Result<bool> {
    let Some(queue) = find_queue(rules) else {
        return Ok(!drain_netem(stack, roots).await?);
    };
    let Err(error) = change_queues(stack, netem::set(roots, &queue)).await else {
        return Ok(false);
    };
    let roots = netem::roots(&stack.netlink(ROUTE, vec![netem::list()]).await?);
    change_queues(stack, netem::remove(&roots)).await?;
    let message =
        format!("the kernel has no netem, or the machine has its own root qdisc: {error}");
    Err(Error::unsupported(message)
        .hint("A fault with sides, such as `delay A > B`, needs no netem."))
}

/// Removes the queues once they are empty, and returns whether they are gone. Netem cannot release a packet
/// early, so after a long delay they stay, without filters, until the next change of the rules.
async fn drain_netem(stack: &dyn Stack, roots: &[netem::Root]) -> io::Result<bool> {
    let removal = netem::remove(roots);
    if removal.is_empty() {
        return Ok(true);
    }
    change_queues(stack, netem::remove_filters(roots)).await?;
    let deadline = Instant::now() + DRAIN_LIMIT;
    while let Some(delay) = netem::find_backlog(&stack.netlink(ROUTE, vec![netem::list()]).await?) {
        if delay > DRAIN_LIMIT || Instant::now() >= deadline {
            return Ok(false);
        }
        sleep(DRAIN_INTERVAL).await;
    }
    change_queues(stack, removal).await?;
    Ok(true)
}

async fn change_queues(stack: &dyn Stack, messages: Vec<u8>) -> io::Result<()> {
    if messages.is_empty() {
        return Ok(());
    }
    check_replies(&stack.netlink(ROUTE, vec![messages]).await?)
}
