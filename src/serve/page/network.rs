//! The picture of a cluster: its members on a circle, with the faults in force.

use std::collections::HashMap;
use std::f64::consts::TAU;

use maud::{Markup, html};

use crate::report::formats::html::markup::Text;
use crate::serve::model::{FaultKind, FaultView, Member};

/// A larger cluster shows only this many members, those with faults first.
const MOST_MEMBERS: usize = 16;

const CENTER: (f64, f64) = (220.0, 120.0);
const RADIUS: (f64, f64) = (150.0, 80.0);

pub struct Node<'a> {
    pub name: &'a str,
    pub label: &'a str,
    pub state: &'a str,
    pub has_failed: bool,
}

pub fn render(cluster: &str, mut nodes: Vec<Node<'_>>, faults: &[FaultView]) -> Markup {
    let affected = affected_members(faults);
    let hidden = nodes.len().saturating_sub(MOST_MEMBERS);
    if hidden > 0 {
        nodes.sort_by_key(|it| !affected.contains_key(it.name));
        nodes.truncate(MOST_MEMBERS);
    }
    let position = |index: usize| {
        let angle =
            TAU * (index as f64 / nodes.len() as f64 - if nodes.len() == 2 { 0.5 } else { 0.25 });
        let scale = if nodes.len() == 1 { 0.0 } else { 1.0 };
        let (x, y) = (
            RADIUS.0 * angle.cos() * scale,
            RADIUS.1 * angle.sin() * scale,
        );
        ((CENTER.0 + x).round(), (CENTER.1 + y).round())
    };
    html! {
        figure.network {
            svg viewBox="0 0 440 250" role="img" aria-label={ "Network of " (Text(cluster)) } {
                @for (first, a) in nodes.iter().enumerate() {
                    @for (second, b) in nodes.iter().enumerate().skip(first + 1) {
                        @let (from, to) = (position(first), position(second));
                        line class=(link_class(a.name, b.name, faults)) x1=(from.0) y1=(from.1) x2=(to.0) y2=(to.1) {}
                    }
                }
                @for (index, node) in nodes.iter().enumerate() {
                    @let ((x, y), fault) = (position(index), affected.get(node.name));
                    g class={ "node " (node_class(node, fault.copied())) } {
                        title { (Text(node.name)) ": " (Text(&node.state.replace('_', " "))) }
                        circle cx=(x) cy=(y) r="14" {}
                        @if fault.is_some() || node.has_failed { text.mark x=(x) y=(y + 5.0) { "!" } }
                        text x=(x) y=(y + 31.0) { (Text(node.label)) }
                    }
                }
            }
            @if hidden > 0 { p.none { (hidden) " more members are not drawn." } }
            @if faults.is_empty() { p.none { "No fault is in force." } }
            ul.faults {
                @for fault in faults {
                    li { (Text(&fault.step)) " " small { "since " (fault.since.strftime("%H:%M:%S UTC")) } }
                }
            }
        }
    }
}

/// The kind of fault of each member that has one. Being off matters most.
fn affected_members(faults: &[FaultView]) -> HashMap<&str, FaultKind> {
    let mut affected = HashMap::new();
    for fault in faults {
        for name in fault.groups.iter().flatten() {
            let kind = affected.entry(name.as_str()).or_insert(fault.kind);
            if fault.kind == FaultKind::Power {
                *kind = fault.kind;
            }
        }
    }
    affected
}

fn node_class(node: &Node<'_>, fault: Option<FaultKind>) -> &'static str {
    match fault {
        Some(FaultKind::Power) => "off",
        Some(_) => "faulted",
        None if node.has_failed => "failed",
        None if node.state == Member::NOT_CREATED => "absent",
        None => "up",
    }
}

fn link_class(a: &str, b: &str, faults: &[FaultView]) -> &'static str {
    let has = |kind| {
        faults
            .iter()
            .any(|it| it.kind == kind && lies_between(it, a, b))
    };
    if has(FaultKind::Partition) || has(FaultKind::Power) {
        "cut"
    } else if has(FaultKind::Network) {
        "degraded"
    } else {
        "whole"
    }
}

/// A fault of one group affects all its links, unless it is a partition, which spares those inside.
fn lies_between(fault: &FaultView, a: &str, b: &str) -> bool {
    let group = |name: &str| {
        fault
            .groups
            .iter()
            .position(|group| group.iter().any(|it| it == name))
    };
    match (group(a), group(b), fault.groups.len()) {
        (Some(a), Some(b), 2..) => a != b,
        (_, _, 2..) => false,
        (a, b, _) if fault.kind == FaultKind::Partition => a != b,
        (a, b, _) => a.or(b).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_links_that_a_fault_affects_are_marked() {
        let fault = |kind, groups: &[&[&str]]| FaultView {
            step: String::new(),
            kind,
            groups: groups
                .iter()
                .map(|it| it.iter().map(ToString::to_string).collect())
                .collect(),
            since: jiff::Timestamp::default(),
        };
        let classes = |fault: FaultView| {
            let faults = [fault];
            [("a", "b"), ("a", "c"), ("c", "d")].map(|(a, b)| link_class(a, b, &faults))
        };
        assert_eq!(
            classes(fault(FaultKind::Partition, &[&["a", "b"], &["c"]])),
            ["whole", "cut", "whole"]
        );
        assert_eq!(
            classes(fault(FaultKind::Network, &[&["a"]])),
            ["degraded", "degraded", "whole"]
        );
        assert_eq!(
            classes(fault(FaultKind::Power, &[&["d"]])),
            ["whole", "whole", "cut"]
        );
        assert_eq!(classes(fault(FaultKind::Other, &[&["a"]])), ["whole"; 3]);
    }
}
