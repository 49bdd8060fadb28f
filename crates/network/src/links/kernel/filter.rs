//! The nftables table that loses and rejects packets. The numbers are those of
//! `linux/netfilter/nf_tables.h`.

use super::matching::match_packets;
use crate::links::rules::{
    Action, BURST_BYTES, Direction, Remote, Rule, needs_filter, needs_holders, random_threshold,
};
use crate::netlink::nftables::{
    self, ACCEPT, DROP, Expressions, INET, JUMP, LESS, NEW_TABLE, REGISTER, Table, compare,
    expression, match_flags, number, numbers, verdict,
};
use crate::netlink::{CREATE, attribute};

pub const TABLE: Table = Table {
    name: "banquet_links",
    family: INET,
    flags: 0,
};
const PRIORITY: i32 = -300;
const META_RANDOM: u32 = 24;

/// The values are the kernel's numbers.
#[derive(Clone, Copy, PartialEq)]
enum Hook {
    Prerouting = 0,
    Input = 1,
    Output = 3,
}

impl Hook {
    /// A fault of a link also hits the packets that the machine would forward.
    fn takes(self, rule: &Rule) -> bool {
        match (rule.direction, &rule.remote) {
            (Direction::Outgoing, _) => self == Self::Output,
            _ if rule.action == Action::Accept => self != Self::Output,
            (_, Remote::Link { .. }) if rule.action != Action::Reset => self == Self::Prerouting,
            _ => self == Self::Input,
        }
    }
}

/// The messages that create the table. Empty if the rules need none.
pub fn create(rules: &[Rule]) -> Vec<Vec<u8>> {
    // A hook that is added later would send the held packets through their queue again.
    if !needs_filter(rules) && !needs_holders(rules) {
        return Vec::new();
    }
    let mut messages = vec![TABLE.request(NEW_TABLE, CREATE, &[])];
    for (index, rule) in rules.iter().enumerate() {
        if let Action::Limit(rate) = rule.action {
            let limit = [exceeds(rate), verdict(DROP, None)].concat();
            messages.push(TABLE.chain(&name_limit_chain(index), &[], &[limit]));
        }
    }
    for (hook, name) in [
        (Hook::Prerouting, "prerouting"),
        (Hook::Input, "input"),
        (Hook::Output, "output"),
    ] {
        let own = rules
            .iter()
            .enumerate()
            .filter(|(_, rule)| hook.takes(rule));
        let encoded = Vec::from_iter(own.flat_map(|(index, rule)| encode_rule(rule, index)));
        messages.push(TABLE.chain(
            name,
            &nftables::hook("filter", hook as u32, PRIORITY),
            &encoded,
        ));
    }
    messages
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
    let complete = |packets| [packets, action.clone()].concat();
    match_packets(rule).into_iter().map(complete).collect()
}

/// Holds for this percentage of the packets.
fn chance(percent: f64) -> Expressions {
    let Some(threshold) = random_threshold(percent) else {
        return Vec::new();
    };
    [
        expression("meta", &numbers(&[REGISTER, META_RANDOM])),
        compare(LESS, &threshold.to_be_bytes()),
    ]
    .concat()
}

/// Answers TCP packets with a reset, unless they are one.
fn reset() -> Expressions {
    let reset_flag = 4;
    let with_tcp_reset = 1;
    let reject = expression("reject", &numbers(&[with_tcp_reset]));
    [match_flags(reset_flag, 0), reject].concat()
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
