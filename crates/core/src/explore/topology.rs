//! Learns from the measured traffic who uses whom, who stands in for whom, and where the check enters.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Status;
use banquet_sdk::monitor::{Ending, Protocol};

use super::experiments::script::Phase;
use super::lab::trace::Trace;
use super::results::{Edge, Service, ServiceMap};
use super::stack::Stack;
use crate::matrix::Instance;
use crate::matrix::steps::names::{meant, stem};
use crate::timeline::members::Change;
use crate::timeline::{Graph, Observed, count_messages, list_links};

/// A replica with so many times the messages of each other one does the work.
const BUSIEST_FACTOR: f64 = 1.5;

type Names = BTreeSet<String>;

/// Members are named by their suites.
#[derive(Default)]
pub(super) struct Topology {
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
}

impl Topology {
    pub fn from_baseline(stack: &Stack, seen: &Trace) -> Self {
        let mut topology = Self::default();
        // Later runs also lose sight of members that crash.
        for entry in &seen.entries {
            if let Observed::NotMeasured { member, .. } = &entry.observed {
                let suite = seen.suite(member).map(String::from);
                topology.not_measured.extend(suite);
            }
        }
        topology.learn(seen);
        if let Some((_, period)) = seen.probe(Phase::Health) {
            let requests = list_links(&seen.entries, period)
                .filter(|link| link.from.is_none() && link.messages > 0);
            let asked = requests.filter_map(|link| seen.suite(link.to.as_ref()?));
            topology.entrances.extend(asked.map(String::from));
            for (instance, count) in count_messages(&seen.entries, period) {
                topology
                    .messages
                    .extend(seen.suite(instance).map(|suite| (suite.into(), count)));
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
        for entry in &seen.entries {
            if let Observed::Flow(flow) = &entry.observed
                && let Some(server) = flow.to.as_ref().and_then(|instance| seen.suite(instance))
            {
                self.asked_ports
                    .extend(flow.port.map(|port| (server.into(), port)));
            }
            if let Observed::Flow(flow) = &entry.observed
                && (flow.refused == 0 || flow.attempts > flow.refused)
                && let [Some(client), Some(server)] =
                    [&flow.from, &flow.to].map(|it| seen.suite(it.as_ref()?))
                && let Some(port) = flow.port
            {
                self.add_flow(client, server, port, flow.protocol);
            }
        }
        // After a pass, only jobs can be off.
        for (suite, state) in seen.last_states() {
            let has_finished = matches!(
                state.change,
                Change::FirstSeen | Change::Ready | Change::Ended(Some(Ending::Exit(0)))
            );
            if seen.failure().is_none()
                && state.status == Status::Stopped
                && state.may_exit
                && has_finished
            {
                self.finished_jobs.insert(suite.into());
            }
        }
    }

    fn add_flow(&mut self, client: &str, server: &str, port: u16, protocol: Protocol) {
        // After a restart, a client may try an address that another member has now.
        let known = self
            .graph
            .listeners
            .get(server)
            .filter(|ports| !ports.is_empty() && protocol == Protocol::Tcp);
        if known.is_none_or(|ports| ports.contains(&port)) {
            self.graph.connect(client, server).insert((port, protocol));
        }
    }

    fn choose_entrances(&self, stack: &Stack) -> Names {
        let (settings, suites) = (&stack.settings, stack.members().map(|it| it.suite.clone()));
        if !settings.entrance.is_empty() {
            let named =
                suites.filter(|suite| settings.entrance.iter().any(|it| stack.is_named(suite, it)));
            return named.chain(settings.from.clone()).collect();
        }
        let mut entrances = self.entrances.clone();
        entrances.extend(settings.from.clone());
        if stack.check.as_ref().is_some_and(|it| it["verify"] == true) && !self.is_reached {
            let verifies = stack.cluster.lasting_verifies(stack.template.inherited);
            entrances.extend(
                verifies
                    .iter()
                    .filter_map(|it| it.suite.clone())
                    .chain(stack.added_verifies.clone()),
            );
        }
        if entrances.is_empty() {
            entrances.extend(suites.filter(|it| self.clients(it).is_empty()));
        }
        // A member that only runs the check is a client like the workstation.
        let clients = entrances.iter().filter(|member| {
            let is_server = self.entrances.contains(*member) || self.ports(member).next().is_some();
            !is_server || settings.from.as_ref() == Some(member)
        });
        let asked: Vec<_> = clients
            .flat_map(|client| self.graph.servers(client))
            .map(String::from)
            .collect();
        entrances.extend(asked);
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
            let mut asked = self
                .ports(other)
                .filter(|port| self.asked_ports.contains(&(other.into(), **port)));
            asked.all(|port| self.ports(member).any(|own| own == port))
        };
        covers(first, second) && covers(second, first)
    }

    fn share_port(&self, first: &str, second: &str) -> bool {
        self.ports(first)
            .any(|port| self.ports(second).any(|other| other == port))
    }

    fn has_same_program(stack: &Stack, first: &Instance, second: &Instance) -> bool {
        let outline = &stack.outline;
        match outline
            .service_of(&first.suite)
            .zip(outline.service_of(&second.suite))
        {
            Some((first, second)) => first.same_program_as == second.same_program_as,
            None => first.roles == second.roles,
        }
    }

    /// Whether a member outside of `group` could be its standby, although the map does not show that.
    fn has_lookalike(&self, stack: &Stack, group: &[&Instance]) -> bool {
        let own = &group[0].suite;
        let mut others = stack
            .members()
            .filter(|other| group.iter().all(|member| member.suite != other.suite));
        others.any(|other| {
            let share_client = !self.clients(own).is_disjoint(&self.clients(&other.suite));
            stem(&other.suite) == stem(own) || (share_client && self.share_port(own, &other.suite))
        })
    }

    /// The name in a step for the replica that does the work, if the traffic shows one.
    fn name_busiest(&self, stack: &Stack, service: &str, members: &[String]) -> Option<String> {
        let mut counts: Vec<u64> = members
            .iter()
            .map(|member| self.messages.get(member).copied().unwrap_or(0))
            .collect();
        counts.sort_unstable();
        let [.., second, most] = counts[..] else {
            return None;
        };
        if most == 0 || (most as f64) < BUSIEST_FACTOR * second as f64 {
            return None;
        }
        let all: Vec<&Instance> = stack.cluster.members.iter().map(AsRef::as_ref).collect();
        let wanted: BTreeSet<&str> = members.iter().map(String::as_str).collect();
        let mut names = ["", "*", "?", "??"]
            .into_iter()
            .map(|pattern| format!("{service}{pattern}"));
        let name =
            names.find(|name| meant(name, &all).into_iter().collect::<BTreeSet<_>>() == wanted)?;
        Some(format!("busiest:{name}"))
    }

    /// Two different services can have the same ports and peers, so traffic alone is not enough.
    fn are_replicas(&self, stack: &Stack, first: &Instance, second: &Instance) -> bool {
        let (a, b) = (&first.suite, &second.suite);
        if let Some(groups) = &stack.settings.replicas {
            return groups.values().any(|it| it.contains(a) && it.contains(b));
        }
        let services = stack.outline.service_of(a).zip(stack.outline.service_of(b));
        if services.is_some_and(|(first, second)| first.name == second.name) {
            return true;
        }
        let has_same_program = Self::has_same_program(stack, first, second);
        if !self.have_same_ports(a, b) {
            return false;
        }
        let [of_a, of_b] = [a, b].map(|it| {
            BTreeSet::from_iter(
                self.clients(it)
                    .into_iter()
                    .map(stem)
                    .filter(|it| *it != stem(a)),
            )
        });
        let share_clients = !of_a.is_disjoint(&of_b);
        let look_alike = has_same_program
            && stem(a) == stem(b)
            && (share_clients || of_a.is_empty() || of_b.is_empty());
        let are_dispensable = self.dispensable.contains(a) && self.dispensable.contains(b);
        look_alike
            || (are_dispensable
                && share_clients
                && self.graph.servers(a) == self.graph.servers(b)
                && (has_same_program || stem(a) == stem(b)))
    }

    pub fn map(&self, stack: &Stack) -> ServiceMap {
        let mut groups: Vec<Vec<&Instance>> = Vec::new();
        for member in stack
            .members()
            .filter(|it| !self.finished_jobs.contains(&it.suite))
        {
            match groups
                .iter_mut()
                .find(|it| self.are_replicas(stack, it[0], member))
            {
                Some(group) => group.push(member),
                None => groups.push(vec![member]),
            }
        }
        let mut map = ServiceMap {
            lacks_check: stack.check.is_none(),
            ..ServiceMap::default()
        };
        for group in groups {
            let mut members = Vec::from_iter(group.iter().map(|it| it.suite.clone()));
            let name = name_group(stack, &members, &map);
            // An idle standby cannot stand for the others.
            members.sort_by_cached_key(|it| {
                self.clients(it)
                    .iter()
                    .all(|client| group.iter().any(|it| it.suite == **client))
            });
            let entrances = members
                .iter()
                .filter(|it| self.entrances.contains(*it))
                .cloned()
                .collect();
            map.services.push(Service {
                busiest: self.name_busiest(stack, &name, &members),
                has_lookalike: self.has_lookalike(stack, &group),
                name,
                members,
                entrances,
            });
        }
        let mut edges = BTreeMap::<_, BTreeSet<_>>::new();
        let name =
            |(port, protocol): &(u16, Protocol)| (*port, format!("{protocol:?}").to_lowercase());
        for (client, server, ports) in self.graph.edges() {
            if let Some((from, to)) = map.service_of(client).zip(map.service_of(server)) {
                edges
                    .entry((from.name.clone(), to.name.clone()))
                    .or_default()
                    .extend(ports.iter().map(name));
            }
        }
        map.edges = edges
            .into_iter()
            .map(|((from, to), ports)| Edge { from, to, ports })
            .collect();
        map
    }
}

fn name_group(stack: &Stack, members: &[String], map: &ServiceMap) -> String {
    let written = stack
        .settings
        .replicas
        .iter()
        .flatten()
        .find(|it| it.1.contains(&members[0]));
    let name = written.map_or(stem(&members[0]), |it| it.0).to_owned();
    let is_free =
        stack.cluster.member(&name).is_none() && map.services.iter().all(|it| it.name != name);
    if members.len() > 1 && is_free && members.iter().all(|it| stack.is_named(it, &name)) {
        name
    } else {
        members.join("+")
    }
}
