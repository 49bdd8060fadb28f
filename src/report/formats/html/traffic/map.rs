//! The nodes and links of one cluster, summed up from its observations.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use banquet_core::timeline::traffic::FlowTotal;
use banquet_core::verdict::Subject;
use banquet_sdk::monitor::Protocol;

use crate::report::formats::html::health::incidents;
use crate::report::formats::html::markup::short_list;
use crate::report::formats::html::observations::Tracks;
use crate::report::lines::text::short_member;

/// Ports and faults that are named for one link or node.
pub const MAX_DETAILS: usize = 8;

#[derive(Default)]
pub struct Map<'a> {
    pub nodes: Vec<Node<'a>>,
    /// By the indices of the sender and the receiver.
    pub links: BTreeMap<(usize, usize), Link<'a>>,
    indices: HashMap<Option<&'a str>, usize>,
}

#[derive(Default)]
pub struct Node<'a> {
    pub label: &'a str,
    pub is_member: bool,
    pub has_incident: bool,
    /// The reason why its traffic is unknown.
    pub not_measured: Option<&'a str>,
    /// The numbers of its faults, from 1.
    pub faults: BTreeSet<usize>,
}

#[derive(Default)]
pub struct Link<'a> {
    /// The most refused first, and then the most used.
    flows: Vec<&'a FlowTotal>,
    pub attempts: u64,
    pub refused: u64,
    /// The number of each fault, and the packets that it hit here.
    hits: Vec<(usize, u64)>,
}

impl<'a> Map<'a> {
    pub fn new(subject: &'a Subject, tracks: &'a Tracks, platforms: &[String]) -> Self {
        let mut map = Self::default();
        for member in &subject.members {
            let index = map.node_index(Some(member));
            map.nodes[index] = Node {
                label: short_member(member, &subject.name, platforms),
                is_member: true,
                has_incident: !incidents(tracks, member).is_empty(),
                not_measured: tracks.not_measured.get(member).map(String::as_str),
                faults: BTreeSet::new(),
            };
        }
        let mut flows = Vec::from_iter(&tracks.flows);
        flows.sort_by_key(|it| {
            (
                it.port.is_none(),
                std::cmp::Reverse((it.refused, it.attempts)),
            )
        });
        for flow in flows {
            let link = map.link(flow.from.as_deref(), flow.to.as_deref());
            link.flows.push(flow);
            link.attempts = link.attempts.saturating_add(flow.attempts);
            link.refused = link.refused.saturating_add(flow.refused);
        }
        for (number, fault) in (1..).zip(&tracks.faults) {
            for member in fault.groups.iter().flatten() {
                let index = map.node_index(Some(member));
                map.nodes[index].faults.insert(number);
            }
            for hit in fault.links.iter().filter(|it| it.packets > 0) {
                let link = map.link(hit.from.as_deref(), hit.to.as_deref());
                link.hits.push((number, hit.packets));
            }
        }
        map
    }

    fn node_index(&mut self, name: Option<&'a str>) -> usize {
        *self.indices.entry(name).or_insert_with(|| {
            // Shortened here, because each of its links repeats it.
            let label = name.map_or("workstation", |it| &it[..it.floor_char_boundary(100)]);
            self.nodes.push(Node {
                label,
                ..Node::default()
            });
            self.nodes.len() - 1
        })
    }

    fn link(&mut self, from: Option<&'a str>, to: Option<&'a str>) -> &mut Link<'a> {
        let ends = (self.node_index(from), self.node_index(to));
        self.links.entry(ends).or_default()
    }

    /// `web to db: 5432; 14 refused; F1: 3 packets`
    pub fn describe_link(&self, (from, to): (usize, usize)) -> String {
        let details = self.links[&(from, to)].labels(MAX_DETAILS).join("; ");
        format!(
            "{} to {}: {details}",
            self.nodes[from].label, self.nodes[to].label
        )
    }
}

impl Node<'_> {
    pub fn class(&self) -> &'static str {
        match self {
            Self {
                has_incident: true, ..
            } => "broken",
            Self {
                not_measured: Some(_),
                ..
            } => "unmeasured",
            Self {
                is_member: true, ..
            } => "member",
            _ => "outside",
        }
    }

    /// `F1, F2, not measured`
    pub fn remark(&self, limit: usize) -> String {
        let faults = short_list(self.faults.iter().map(|it| format!("F{it}")), limit);
        match self.not_measured {
            None => faults,
            Some(_) if faults.is_empty() => "not measured".into(),
            Some(_) => format!("{faults}, not measured"),
        }
    }
}

impl Link<'_> {
    pub fn is_hit(&self) -> bool {
        !self.hits.is_empty()
    }

    pub fn class(&self) -> &'static str {
        match (self.is_hit(), self.refused) {
            (false, 0) => "used",
            (false, _) => "refused",
            (true, 0) => "hit",
            (true, _) => "hit refused",
        }
    }

    /// `5432, 53/udp`
    pub fn ports(&self, limit: usize) -> String {
        short_list(self.flows.iter().copied().map(port_name), limit)
    }

    /// `14 on 5432`
    pub fn refusals(&self) -> String {
        let refused = self.flows.iter().filter(|it| it.refused > 0);
        short_list(
            refused.map(|it| format!("{} on {}", it.refused, port_name(it))),
            MAX_DETAILS,
        )
    }

    /// `F1: 3 packets`
    pub fn faults(&self, limit: usize) -> String {
        let hits = self.hits.iter();
        short_list(
            hits.map(|(number, count)| format!("F{number}: {}", packets(*count))),
            limit,
        )
    }

    /// One line each for its ports, its refusals and its faults.
    pub fn labels(&self, limit: usize) -> Vec<String> {
        let mut lines = vec![self.ports(limit)];
        lines.extend((self.refused > 0).then(|| format!("{} refused", self.refused)));
        lines.push(self.faults(limit));
        lines.retain(|it| !it.is_empty());
        lines
    }
}

fn port_name(flow: &FlowTotal) -> String {
    let port = flow.port.map_or("other ports".into(), |it| it.to_string());
    match flow.protocol {
        Protocol::Tcp => port,
        protocol => format!("{port}/{protocol:?}").to_lowercase(),
    }
}

pub fn packets(count: u64) -> String {
    format!("{count} packet{}", if count == 1 { "" } else { "s" })
}
