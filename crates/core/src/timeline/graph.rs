//! Who uses whom: a member uses those to which it has connected. The verdict and `explore` both ask it.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::monitor::Protocol;

use super::entry::{Entry, Observed};
use super::service::Period;
use super::traffic::Link;

type Ports = BTreeSet<(u16, Protocol)>;

#[derive(Default)]
pub(crate) struct Graph {
    /// The ports in use, by client and then by server.
    edges: BTreeMap<String, BTreeMap<String, Ports>>,
    /// The TCP ports on which each member has listened, if they were measured.
    pub listeners: BTreeMap<String, BTreeSet<u16>>,
}

impl Graph {
    /// Returns the ports of the edge.
    pub fn connect(&mut self, client: &str, server: &str) -> &mut Ports {
        let servers = self.edges.entry(client.into()).or_default();
        servers.entry(server.into()).or_default()
    }

    /// Each client with a server and its ports.
    pub fn edges(&self) -> impl Iterator<Item = (&str, &str, &Ports)> {
        self.edges.iter().flat_map(|(client, servers)| {
            servers
                .iter()
                .map(|(server, ports)| (client.as_str(), server.as_str(), ports))
        })
    }

    pub fn uses(&self, client: &str, server: &str) -> bool {
        self.edges
            .get(client)
            .is_some_and(|servers| servers.contains_key(server))
    }

    pub fn servers(&self, client: &str) -> BTreeSet<&str> {
        let servers = self.edges.get(client).into_iter().flat_map(BTreeMap::keys);
        servers.map(String::as_str).collect()
    }

    pub fn clients(&self, server: &str) -> BTreeSet<&str> {
        let members = self.edges.keys().map(String::as_str);
        members.filter(|client| self.uses(client, server)).collect()
    }

    /// `client`, and the members that it uses directly or through others.
    pub fn reachable_from<'a>(&'a self, client: &'a str) -> BTreeSet<&'a str> {
        let mut reached = BTreeSet::new();
        let mut pending = vec![client];
        while let Some(member) = pending.pop() {
            if reached.insert(member) {
                pending.extend(self.servers(member));
            }
        }
        reached
    }
}

/// The counts of the traffic in `period`.
pub(crate) fn list_links(entries: &[Entry], period: Period) -> impl Iterator<Item = &Link> {
    let links = entries
        .iter()
        .filter_map(move |entry| match &entry.observed {
            Observed::Traffic(traffic) if traffic.is_inside(entry.at, period) => {
                Some(&traffic.links)
            }
            _ => None,
        });
    links.flatten()
}

/// The messages that each instance has exchanged with others in `period`.
pub(crate) fn count_messages(entries: &[Entry], period: Period) -> BTreeMap<&str, u64> {
    let mut counts = BTreeMap::new();
    for link in list_links(entries, period).filter(|link| link.from != link.to) {
        for instance in link.from.iter().chain(&link.to) {
            *counts.entry(instance.as_str()).or_default() += link.messages;
        }
    }
    counts
}
