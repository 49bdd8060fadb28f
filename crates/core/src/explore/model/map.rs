//! The services of a cluster, and the links between them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::matrix::Replicas;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ServiceMap {
    pub services: Vec<Service>,
    pub edges: Vec<Edge>,
    /// Whether there is no check, so that the entrances are only a guess.
    #[serde(default)]
    pub lacks_check: bool,
    /// The address and port of each server outside of the cluster, by the member that calls it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outside_hosts: BTreeMap<String, BTreeSet<String>>,
}

/// One member, or replicas of each other. The first member stands for the others.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Service {
    pub name: String,
    pub members: Vec<String>,
    /// Its members that the check asks directly.
    pub entrances: Vec<String>,
    /// If one replica does most of the work: its name in a step, such as `busiest:db*`.
    #[serde(default)]
    pub busiest: Option<String>,
    /// Whether a member of another service might take over its work.
    #[serde(default)]
    pub has_lookalike: bool,
    /// Whether it stands in for a service of others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_outside: bool,
}

/// A service and one that it connects to, which can be itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Edge {
    pub from: String,
    pub to: String,
    /// Each is a number and a protocol.
    pub ports: BTreeSet<(u16, String)>,
}

impl ServiceMap {
    /// The services to which a request can lead. Without measured links, that is any.
    pub(crate) fn list_requested(&self) -> BTreeSet<&String> {
        let services = self.services.iter();
        let entrances = services.filter(|own| self.edges.is_empty() || !own.entrances.is_empty());
        let mut pending: Vec<&String> = entrances.map(|service| &service.name).collect();
        let mut requested = BTreeSet::new();
        while let Some(service) = pending.pop() {
            if requested.insert(service) {
                pending.extend(self.servers_of(service));
            }
        }
        requested
    }

    pub(crate) fn to_replicas(&self) -> Replicas {
        let mut groups = BTreeMap::new();
        for Service { name, members, .. } in
            self.services.iter().filter(|own| own.members.len() > 1)
        {
            groups.entry(name.clone()).or_insert(members.clone()).sort();
        }
        Replicas(groups)
    }

    pub(crate) fn service_of(&self, member: &str) -> Option<&Service> {
        let mut services = self.services.iter();
        services.find(|service| service.members.iter().any(|own| own == member))
    }

    pub fn servers_of<'a>(&'a self, service: &'a str) -> impl Iterator<Item = &'a String> {
        let own = self.edges.iter().filter(move |edge| edge.from == service);
        own.map(|edge| &edge.to).filter(move |to| *to != service)
    }

    pub(crate) fn has_clients(&self, service: &str) -> bool {
        let mut edges = self.edges.iter();
        edges.any(|edge| edge.to == service && edge.from != service)
    }
}
