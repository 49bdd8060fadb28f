//! Translates rules into the input of `nft`.

use std::net::IpAddr;

use super::rules::{
    Action, BURST_BYTES, Direction, Protocol, Remote, Rule, Traffic, needs_filter, random_threshold,
};

/// Empty if the rules need no table.
pub fn render_table(rules: &[Rule]) -> String {
    if !needs_filter(rules) {
        return String::new();
    }
    let mut chains = String::new();
    for (index, rule) in rules.iter().enumerate() {
        if let Action::Limit(rate) = rule.action {
            chains += &format!(
                "chain limit_{index} {{\n\
                 limit rate over {rate} bytes/second burst {BURST_BYTES} bytes drop\n}}\n"
            );
        }
    }
    for (direction, hook) in [
        (Direction::Incoming, "input"),
        (Direction::Outgoing, "output"),
    ] {
        chains += &format!("chain {hook} {{\ntype filter hook {hook} priority -300\n");
        for (index, rule) in rules.iter().enumerate() {
            if rule.direction == direction
                && let Some(action) = render_action(rule.action, index)
            {
                for remote in match_remote(rule) {
                    chains += &format!("{remote}{}{action}\n", match_traffic(rule));
                }
            }
        }
        chains += "}\n";
    }
    format!("table inet banquet_links {{\n{chains}}}\n")
}

/// Alternatives, each of which needs a line of its own.
fn match_remote(rule: &Rule) -> Vec<String> {
    let (interface, side) = match rule.direction {
        Direction::Incoming => ("iif", "saddr"),
        Direction::Outgoing => ("oif", "daddr"),
    };
    let match_address = |address: &IpAddr| match address {
        IpAddr::V4(_) => format!("ip {side} {address} "),
        IpAddr::V6(_) => format!("ip6 {side} {address} "),
    };
    match &rule.remote {
        Remote::Any => vec![String::new()],
        Remote::Itself => vec![
            format!("{interface} lo ip {side} != 127.0.0.0/8 "),
            format!("{interface} lo ip6 {side} != ::1 "),
        ],
        Remote::Addresses(addresses) | Remote::Link { addresses, .. } => {
            addresses.iter().map(match_address).collect()
        }
    }
}

fn match_traffic(rule: &Rule) -> String {
    let side = match rule.direction {
        Direction::Incoming => "sport",
        Direction::Outgoing => "dport",
    };
    match rule.traffic {
        Traffic::All => String::new(),
        Traffic::Frames | Traffic::VirtualSource | Traffic::Port(_) => {
            unreachable!("the script gets no peer rules")
        }
        Traffic::Icmpv6(kind) => format!("icmpv6 type {kind} "),
        Traffic::RemotePort(Protocol::Tcp, port) => format!("tcp {side} {port} "),
        Traffic::RemotePort(Protocol::Udp, port) => format!("udp {side} {port} "),
    }
}

/// `index` is the position of the rule. Returns `None` for an action of the queue.
fn render_action(action: Action, index: usize) -> Option<String> {
    Some(match action {
        Action::Accept => "accept".into(),
        Action::Drop(percent) => match random_threshold(percent) {
            Some(threshold) => format!("meta random < {threshold} drop"),
            None => "drop".into(),
        },
        Action::Reset => "tcp flags & rst == 0 reject with tcp reset".into(),
        Action::Limit(_) => format!("jump limit_{index}"),
        Action::Disturb(_) => return None,
    })
}
