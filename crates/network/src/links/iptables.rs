//! Translates rules into commands of `iptables`, for machines without nftables.

use super::rules::{Action, Direction, Remote, Rule, Traffic};

/// Returns `None` if a rule needs nftables.
pub fn render_commands(rules: &[Rule]) -> Option<String> {
    let (v4, v6) = (render_family(rules, true)?, render_family(rules, false)?);
    if v6.is_empty() {
        return Some(v4);
    }
    // A kernel without IPv6 has no tables for it.
    Some(format!("{v4}if [ -e /proc/net/if_inet6 ]; then\n{v6}fi\n"))
}

/// Empty if the rules have only exemptions for this address family.
fn render_family(rules: &[Rule], is_ipv4: bool) -> Option<String> {
    let tool = if is_ipv4 { "iptables" } else { "ip6tables" };
    let mut text = format!("{tool} -w -N BANQUET-INPUT\n{tool} -w -N BANQUET-OUTPUT\n");
    let mut has_fault = false;
    for rule in rules {
        let action = match rule.action {
            Action::Accept => "-j RETURN".into(),
            Action::Drop(100.0..) => "-j DROP".into(),
            Action::Drop(percent) => format!(
                "-m statistic --mode random --probability {:.4} -j DROP",
                percent / 100.0
            ),
            Action::Reset | Action::Limit(_) => return None,
            Action::Disturb(_) => continue,
        };
        let traffic = match rule.traffic {
            Traffic::All => String::new(),
            Traffic::Icmpv6(_) if is_ipv4 => continue,
            Traffic::Icmpv6(kind) => format!("-p ipv6-icmp --icmpv6-type {kind} "),
            Traffic::RemotePort(..)
            | Traffic::Port(_)
            | Traffic::Frames
            | Traffic::VirtualSource => return None,
        };
        let hook = match rule.direction {
            Direction::Incoming => "INPUT",
            Direction::Outgoing => "OUTPUT",
        };
        for remote in match_remote(rule, is_ipv4) {
            text += &format!("{tool} -w -A BANQUET-{hook} {remote}{traffic}{action}\n");
            has_fault |= rule.action != Action::Accept;
        }
    }
    for hook in ["INPUT", "OUTPUT"] {
        text += &format!("{tool} -w -I {hook} -j BANQUET-{hook}\n");
    }
    Some(if has_fault { text } else { String::new() })
}

/// Alternatives, each of which needs a command of its own.
fn match_remote(rule: &Rule, is_ipv4: bool) -> Vec<String> {
    let (interface, side) = match rule.direction {
        Direction::Incoming => ("-i", "-s"),
        Direction::Outgoing => ("-o", "-d"),
    };
    let loopback = if is_ipv4 { "127.0.0.0/8" } else { "::1" };
    match &rule.remote {
        Remote::Any => vec![String::new()],
        Remote::Itself => vec![format!("{interface} lo ! {side} {loopback} ")],
        Remote::Addresses(addresses) | Remote::Link { addresses, .. } => addresses
            .iter()
            .filter(|address| address.is_ipv4() == is_ipv4)
            .map(|address| format!("{side} {address} "))
            .collect(),
    }
}
