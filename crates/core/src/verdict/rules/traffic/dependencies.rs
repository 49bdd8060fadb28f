//! Finds out from the flows of a run which members a service uses.

use std::collections::{BTreeMap, BTreeSet};

use crate::timeline::{Entry, Observed};

/// An instance, or `None` for the workstation.
pub(super) type Node<'a> = Option<&'a str>;

/// A client that sends this many messages for each connection keeps its connections open.
const MESSAGES_OF_STANDING_CONNECTION: u64 = 3;

pub(super) struct Dependencies<'a>(BTreeMap<Node<'a>, BTreeSet<Node<'a>>>);

impl<'a> Dependencies<'a> {
    /// A client uses its server. A server also uses two kinds of clients, which work for it: a worker,
    /// which listens on no port, and a replica, which stays connected to a port that it has too.
    pub fn new(timeline: &'a [Entry]) -> Self {
        let mut ports: BTreeMap<Node<'_>, BTreeSet<u16>> = BTreeMap::new();
        let mut totals: BTreeMap<_, (u64, u64)> = BTreeMap::new();
        let mut flows = Vec::new();
        for entry in timeline {
            match &entry.observed {
                Observed::Member(it) if it.ports.is_some() => {
                    ports
                        .entry(Some(&it.member))
                        .or_default()
                        .extend(it.ports.iter().flatten());
                }
                Observed::Traffic(period) => {
                    for link in &period.links {
                        let total = totals.entry((&link.from, &link.to)).or_default();
                        *total = (total.0 + link.attempts, total.1 + link.messages);
                    }
                }
                Observed::Flow(flow) => flows.push(flow),
                _ => {}
            }
        }
        let mut uses: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for flow in flows {
            let (client, server) = (flow.from.as_deref(), flow.to.as_deref());
            uses.entry(client).or_default().insert(server);
            let (attempts, messages) = totals
                .get(&(&flow.from, &flow.to))
                .copied()
                .unwrap_or_default();
            let is_standing = flow.attempts == 0
                || messages
                    >= MESSAGES_OF_STANDING_CONNECTION
                        * attempts.saturating_sub(flow.refused).max(1);
            let works_for_server = match ports.get(&client) {
                Some(own) => {
                    own.is_empty() || (is_standing && flow.port.is_some_and(|it| own.contains(&it)))
                }
                None => client.is_some() && is_standing,
            };
            if works_for_server {
                uses.entry(server).or_default().insert(client);
            }
        }
        Self(uses)
    }

    pub fn used_by(&self, node: Node<'a>) -> impl Iterator<Item = Node<'a>> {
        self.0.get(&node).into_iter().flatten().copied()
    }
}
