//! Learns from the measured traffic who uses whom, who stands in for whom, and where the check enters.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Status;
use banquet_sdk::monitor::{Ending, Protocol};

use super::map::{Edge, Service, ServiceMap};
use super::script::Phase;
use super::settings::Settings;
use super::stack::Stack;
use super::trace::Trace;
use crate::matrix::steps::names::meant;
use crate::matrix::{Instance, stem};
use crate::timeline::members::Change;
use crate::timeline::traffic::FlowTotal;
use crate::timeline::{Graph, Observed, count_messages, list_links};

/// A replica with so many times the messages of each other one does the work.
const BUSIEST_FACTOR: f64 = 1.5;

type Names = BTreeSet<String>;

/// Members are named by their suites.
#[derive(Default)]
pub(crate) struct Topology {
    graph: Graph,
    entrances: Names,
    /// The messages of each member during the checks of the baseline.
    messages: BTreeMap<String, u64>,
    /// Each member with a port to which anybody has tried to connect.
    asked_ports: BTreeSet<(String, u16)>,
    /// Whether the check was seen to send data to a member.
    pub is_reached: bool,
    pub finished_jobs: Names,
    pub not_measured: Names,
    /// The members without which the check has passed.
    pub dispensable: Names,
    /// As in the map.
    pub outside_hosts: BTreeMap<String, Names>,
}

impl Topology {
    pub fn from_baseline(stack: &Stack, seen: &Trace) -> Self {
        let mut topology = Self::default();
        let name = |instance: &str| seen.suite(instance).map(String::from);
        // Later runs also lose sight of members that crash.
        for observed in seen.list_observed() {
            if let Observed::NotMeasured { member, .. } = observed {
                topology.not_measured.extend(name(member));
            }
        }
        topology.learn(seen);
        if let Some((_, period)) = seen.probe(Phase::Health) {
            let links = list_links(&seen.entries, period);
            let requests = links.filter(|link| link.from.is_none() && link.messages > 0);
            topology.entrances = requests
                .filter_map(|link| name(link.to.as_ref()?))
                .collect();
            for (instance, count) in count_messages(&seen.entries, period) {
                topology.messages.extend(name(instance).zip(Some(count)));
            }
        }
        topology.is_reached = !topology.entrances.is_empty();
        topology.entrances = topology.choose_entrances(stack);
        topology
    }

    /// Restarts show connections that were idle, or that are made only at the start.
    pub fn learn(&mut self, seen: &Trace) {
        for change in seen.changes() {
            let state = change.state;
            if let Some(ports) = &state.ports {
                let listeners = self.graph.listeners.entry(change.suite.into()).or_default();
                listeners.extend(ports.difference(&state.loopback_ports));
            }
        }
        for observed in seen.list_observed() {
            if let Observed::Flow(flow) = observed {
                self.add_flow(flow, seen);
            }
        }
        // After a pass, only jobs can be off.
        for (suite, state) in seen.last_states() {
            let has_finished = matches!(
                state.change,
                Change::FirstSeen | Change::Ready | Change::Ended(Some(Ending::Exit(0)))
            );
            let is_off = state.status == Status::Stopped && state.may_exit;
            if seen.failure().is_none() && is_off && has_finished {
                self.finished_jobs.insert(suite.into());
            }
        }
    }

    fn add_flow(&mut self, flow: &FlowTotal, seen: &Trace) -> Option<()> {
        let server = seen.suite(flow.to.as_ref()?)?;
        let port = flow.port?;
        self.asked_ports.insert((server.into(), port));
        let client = seen.suite(flow.from.as_ref()?)?;
        if flow.protocol != Protocol::Tcp || self.was_answered(flow, (server, port), seen) {
            let ports = self.graph.connect(client, server);
            ports.insert((port, flow.protocol));
        }
        Some(())
    }

    /// After a restart, a client may try an address that another member has now.
    fn was_answered(&self, flow: &FlowTotal, (server, port): (&str, u16), seen: &Trace) -> bool {
        let links = seen.list_traffic().flat_map(|period| &period.links);
        let answers = links.filter(|link| link.from == flow.to && link.to == flow.from);
        let answers: Vec<_> = answers.collect();
        let packets: u64 = answers.iter().map(|link| link.packets).sum();
        let was_open = flow.attempts == 0;
        let was_accepted = flow.attempts > flow.refused && packets > flow.refused;
        match self.graph.listeners.get(server) {
            Some(ports) if ports.is_empty() => was_open,
            Some(ports) => ports.contains(&port) && (was_open || was_accepted),
            None => was_open || (was_accepted && answers.iter().any(|link| link.messages > 0)),
        }
    }

    fn choose_entrances(&self, stack: &Stack) -> Names {
        let Settings { entrance, from, .. } = &stack.settings;
        if !entrance.is_empty() {
            let is_named = |suite: &&String| entrance.iter().any(|own| stack.is_named(suite, own));
            return stack
                .suites()
                .filter(is_named)
                .chain(from)
                .cloned()
                .collect();
        }
        let mut entrances: Names = self.entrances.iter().chain(from).cloned().collect();
        if stack
            .check
            .as_ref()
            .is_some_and(|keys| keys["verify"] == true)
            && !self.is_reached
        {
            let verifies = stack.cluster.lasting_verifies(stack.inherited);
            entrances.extend(verifies.iter().filter_map(|step| step.suite.clone()));
            entrances.extend(stack.added_verifies.clone());
        }
        if entrances.is_empty() {
            let unused = stack.suites().filter(|own| self.clients(own).is_empty());
            entrances.extend(unused.cloned());
        }
        // A member that only runs the check is a client like the workstation.
        for member in entrances.clone() {
            let is_server = self.entrances.contains(&member) || self.ports(&member).count() > 0;
            if !is_server || from.as_ref() == Some(&member) {
                entrances.extend(self.graph.servers(&member).into_iter().map(String::from));
            }
        }
        entrances
    }

    fn clients(&self, server: &str) -> BTreeSet<&str> {
        let mut clients = self.graph.clients(server);
        clients.retain(|client| !self.finished_jobs.contains(*client));
        clients
    }

    /// The TCP ports on which others can reach `member`.
    fn ports(&self, member: &str) -> impl Iterator<Item = &u16> {
        self.graph.listeners.get(member).into_iter().flatten()
    }

    /// Whether each listens on the ports at which the other one is asked. Idle ports may be random.
    fn have_same_ports(&self, first: &str, second: &str) -> bool {
        let covers = |member: &str, other: &str| {
            let is_asked = |port: &&u16| self.asked_ports.contains(&(other.into(), **port));
            let mut asked = self.ports(other).filter(is_asked);
            asked.all(|port| self.ports(member).any(|own| own == port))
        };
        covers(first, second) && covers(second, first)
    }

    fn share_port(&self, first: &str, second: &str) -> bool {
        self.ports(first)
            .any(|port| self.ports(second).any(|other| other == port))
    }

    /// Whether a member outside of `group` could be its standby, although the map does not show that.
    fn has_lookalike(&self, stack: &Stack, group: &[String]) -> bool {
        let own = &group[0];
        let mut others = stack.suites().filter(|other| !group.contains(other));
        others.any(|other| {
            let share_client = !self.clients(own).is_disjoint(&self.clients(other));
            stem(other) == stem(own) || (share_client && self.share_port(own, other))
        })
    }

    /// The name in a step for the replica that does the work, if the traffic shows one.
    fn name_busiest(&self, stack: &Stack, service: &str, members: &[String]) -> Option<String> {
        let count = |member| self.messages.get(member).copied().unwrap_or(0);
        let mut counts: Vec<u64> = members.iter().map(count).collect();
        counts.sort_unstable();
        let [second, most] = *counts.last_chunk()?;
        if most == 0 || (most as f64) < BUSIEST_FACTOR * second as f64 {
            return None;
        }
        let all: Vec<&Instance> = stack.cluster.members.iter().map(AsRef::as_ref).collect();
        let wanted: BTreeSet<&str> = members.iter().map(String::as_str).collect();
        let names = ["", "*", "?", "??"].map(|pattern| format!("{service}{pattern}"));
        let fits = |name: &&String| BTreeSet::from_iter(meant(name, &all)) == wanted;
        Some(format!("busiest:{}", names.iter().find(fits)?))
    }

    /// Two different services can have the same ports and peers, so traffic alone is not enough.
    fn are_replicas(&self, stack: &Stack, first: &String, second: &String) -> bool {
        if stack.is_outside(first) != stack.is_outside(second) {
            return false;
        } else if let Some(table) = &stack.settings.replicas {
            return table.name_service(first) == table.name_service(second);
        }
        let services = stack.outline.service_of(first);
        let services = services.zip(stack.outline.service_of(second));
        if services.is_some_and(|(one, other)| one.name == other.name) {
            return true;
        }
        let roles = |suite| stack.cluster.member(suite).map(|member| &member.roles);
        let has_same_program = match services {
            Some((one, other)) => one.same_program_as == other.same_program_as,
            None => roles(first) == roles(second),
        };
        let has_same_name = stem(first) == stem(second);
        // A leader and its followers have different command lines.
        let follows = services.is_some_and(|(one, other)| {
            one.follows.contains(&other.name) || other.follows.contains(&one.name)
        });
        let are_linked = self.graph.uses(first, second) || self.graph.uses(second, first);
        let [own, other] = [first, second].map(|member| {
            let clients = self.clients(member).into_iter().map(stem);
            BTreeSet::from_iter(clients.filter(|client| *client != stem(first)))
        });
        let share_clients = !own.is_disjoint(&other);
        let may_share_clients = share_clients || own.is_empty() || other.is_empty();
        let stand_in = self.dispensable.contains(first)
            && self.dispensable.contains(second)
            && self.graph.servers(first) == self.graph.servers(second);
        self.have_same_ports(first, second)
            && ((are_linked && self.share_port(first, second) && (follows || has_same_name))
                || (has_same_program && has_same_name && may_share_clients)
                || (stand_in && share_clients && (has_same_program || has_same_name)))
    }

    pub fn map(&self, stack: &Stack) -> ServiceMap {
        let mut groups: Vec<Vec<String>> = Vec::new();
        let suites = stack.suites();
        for member in suites.filter(|suite| !self.finished_jobs.contains(*suite)) {
            let is_replica = |other: &String| self.are_replicas(stack, other, member);
            match groups.iter_mut().find(|group| group.iter().any(is_replica)) {
                Some(group) => group.push(member.clone()),
                None => groups.push(vec![member.clone()]),
            }
        }
        let mut map = ServiceMap {
            lacks_check: stack.check.is_none(),
            outside_hosts: self.outside_hosts.clone(),
            ..ServiceMap::default()
        };
        for group in groups {
            let name = name_group(stack, &group, &map);
            // An idle standby cannot stand for the others.
            let mut members = group.clone();
            let is_peer = |client: &&str| group.iter().any(|own| own == client);
            members.sort_by_cached_key(|member| self.clients(member).iter().all(is_peer));
            let entrances = members.iter().filter(|own| self.entrances.contains(*own));
            map.services.push(Service {
                busiest: self.name_busiest(stack, &name, &members),
                has_lookalike: self.has_lookalike(stack, &group),
                is_outside: group.iter().all(|member| stack.is_outside(member)),
                entrances: entrances.cloned().collect(),
                name,
                members,
            });
        }
        let mut edges = BTreeMap::<_, BTreeSet<_>>::new();
        for (client, server, ports) in self.graph.edges() {
            if let Some((from, to)) = map.service_of(client).zip(map.service_of(server)) {
                let known = edges
                    .entry((from.name.clone(), to.name.clone()))
                    .or_default();
                for (port, protocol) in ports {
                    known.insert((*port, format!("{protocol:?}").to_lowercase()));
                }
            }
        }
        for ((from, to), ports) in edges {
            map.edges.push(Edge { from, to, ports });
        }
        map
    }
}

fn name_group(stack: &Stack, members: &[String], map: &ServiceMap) -> String {
    let first = &members[0];
    let table = stack.settings.replicas.as_ref();
    let name: String = table
        .map_or(stem(first), |table| table.name_service(first))
        .into();
    let is_free =
        stack.cluster.member(&name).is_none() && map.services.iter().all(|own| own.name != name);
    if members.len() > 1 && is_free && members.iter().all(|own| stack.is_named(own, &name)) {
        return name;
    }
    members.join("+")
}
