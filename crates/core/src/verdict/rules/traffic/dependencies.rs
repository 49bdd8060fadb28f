//! Finds the edges of the graph along which a service can pass on a request, by the way they were used.

use std::collections::{BTreeMap, BTreeSet};

use crate::timeline::traffic::{FlowTotal, Gap, TrafficPeriod};
use crate::timeline::{Graph, Observed};
use crate::verdict::rules::evidence::Evidence;

/// An instance, or `None` for the workstation.
pub(super) type Node<'a> = Option<&'a str>;
/// A sender and a receiver.
type Pair<'a> = (Node<'a>, Node<'a>);

/// A connection with this many messages is kept open, and is not one for a single request.
const MESSAGES_OF_STANDING_CONNECTION: u64 = 6;

#[derive(Default)]
pub(super) struct Dependencies<'a> {
    uses: BTreeMap<Node<'a>, BTreeSet<Node<'a>>>,
    /// In both directions.
    replications: BTreeSet<Pair<'a>>,
    habits: BTreeMap<Pair<'a>, Habit>,
}

/// How one node has talked to another during the whole run.
#[derive(Clone, Copy, Default)]
struct Habit {
    attempts: u64,
    /// The attempts in periods with a message. Those that a fault has swallowed opened no connection.
    connections: u64,
    messages: u64,
    /// The periods with messages since the other side last connected. One can be a late answer.
    late_periods: u64,
    /// Whether it has kept sending over a connection that the other side had opened.
    is_pushing: bool,
    /// Whether it has sent anything that a check on its member cannot explain.
    is_of_service: bool,
    /// Whether it has connected without a check on its member, and without being asked.
    is_spontaneous: bool,
}

impl<'a> Dependencies<'a> {
    /// `periods` are those of `evidence`, each with its end.
    pub fn new(evidence: &'a Evidence, periods: &[(&'a TrafficPeriod, u64)]) -> Self {
        let graph = &evidence.members.graph;
        let mut flows = Vec::new();
        let mut observers = vec![BTreeMap::<_, bool>::new(); periods.len()];
        for entry in &evidence.entries {
            match &entry.observed {
                Observed::Check(check) => {
                    let Some(observer) = &check.viewpoint.observer else {
                        continue;
                    };
                    let first = periods.partition_point(|(_, ended)| *ended <= check.began);
                    for index in
                        (first..periods.len()).take_while(|it| periods[*it].0.began < entry.at)
                    {
                        *observers[index].entry(observer.as_str()).or_default() |=
                            check.properties.is_delimited;
                    }
                }
                Observed::Flow(flow) => flows.push(flow),
                _ => {}
            }
        }
        let mut dependencies = Self::default();
        for ((period, _), observers) in periods.iter().zip(&observers) {
            dependencies.add_period(period, observers, graph);
        }
        for flow in flows {
            dependencies.add_flow(
                flow,
                flow.from
                    .as_ref()
                    .and_then(|client| graph.listeners.get(client)),
            );
        }
        dependencies.add_portless_peers(graph);
        dependencies
    }

    /// Services that talk without ports, as with VRRP, use each other.
    fn add_portless_peers(&mut self, graph: &Graph) {
        for (&(from, to), habit) in &self.habits {
            let has_flow = is_client(graph, (from, to)) || is_client(graph, (to, from));
            let are_members = from.is_some() && to.is_some() && from != to;
            if are_members && !has_flow && habit.connections > 0 && habit.is_of_service {
                self.uses.entry(from).or_default().insert(to);
                self.uses.entry(to).or_default().insert(from);
            }
        }
    }

    /// `observers` are the members on which a check ran, each with whether it delimits the period.
    fn add_period(
        &mut self,
        period: &'a TrafficPeriod,
        observers: &BTreeMap<&str, bool>,
        graph: &Graph,
    ) {
        let links = || {
            let active = period
                .links
                .iter()
                .filter(|it| it.attempts + it.messages > 0);
            active.map(|it| ((it.from.as_deref(), it.to.as_deref()), it))
        };
        let requests = links().filter(|(pair, _)| pair.0 == pair.1 || is_client(graph, *pair));
        let mut asked: BTreeSet<_> = requests.map(|((_, server), _)| server).collect();
        asked.extend(
            period
                .gaps
                .iter()
                .filter(|it| it.1 == Gap::Local)
                .map(|it| Some(it.0.as_str())),
        );
        for (pair, link) in links() {
            let (check, is_asked) = (
                pair.0.and_then(|it| observers.get(it)),
                asked.contains(&pair.0),
            );
            let habit = self.habits.entry(pair).or_default();
            habit.attempts += link.attempts;
            habit.connections += link.attempts.min(link.messages);
            habit.messages += link.messages;
            habit.is_of_service |= is_asked || check != Some(&true);
            habit.is_spontaneous |= link.attempts > 0 && !is_asked && check.is_none();
            habit.late_periods += u64::from(link.attempts == 0);
        }
        for ((client, server), _) in links().filter(|(_, link)| link.attempts > 0) {
            self.habits
                .entry((server, client))
                .or_default()
                .late_periods = 0;
        }
        for (pair, _) in links() {
            let habit = self.habits.entry(pair).or_default();
            habit.is_pushing |= habit.late_periods > 1;
        }
    }

    /// A client uses its server. A server also uses two kinds of clients, which work for it: a worker,
    /// which listens on no port, and a replica, which stays connected to a port that it has too.
    fn add_flow(&mut self, flow: &'a FlowTotal, client_ports: Option<&BTreeSet<u16>>) {
        let (client, server) = (flow.from.as_deref(), flow.to.as_deref());
        let (requests, answers) = (self.habit(client, server), self.habit(server, client));
        let is_older_than_counters = flow.attempts == 0;
        let is_standing = is_older_than_counters
            || answers.is_pushing
            || requests.messages + answers.messages
                >= MESSAGES_OF_STANDING_CONNECTION
                    * (requests.connections + answers.connections).max(1);
        if !requests.is_of_service && !is_standing {
            return;
        }
        self.uses.entry(client).or_default().insert(server);
        let is_replica = is_standing
            && client_ports
                .zip(flow.port)
                .is_some_and(|(own, port)| own.contains(&port));
        if is_replica {
            self.replications
                .extend([(client, server), (server, client)]);
        }
        if is_replica || client_ports.map_or(client.is_some() && is_standing, BTreeSet::is_empty) {
            self.uses.entry(server).or_default().insert(client);
        }
    }

    fn habit(&self, from: Node<'a>, to: Node<'a>) -> Habit {
        self.habits.get(&(from, to)).copied().unwrap_or_default()
    }

    pub fn used_by(&self, node: Node<'a>) -> impl Iterator<Item = Node<'a>> {
        self.uses.get(&node).into_iter().flatten().copied()
    }

    /// `nodes`, and the members that they use directly or through others.
    pub fn with_used(&self, nodes: impl IntoIterator<Item = Node<'a>>) -> BTreeSet<Node<'a>> {
        let mut reached = BTreeSet::new();
        let mut pending: Vec<_> = nodes.into_iter().collect();
        while let Some(node) = pending.pop() {
            if node.is_some() && reached.insert(node) {
                pending.extend(self.used_by(node));
            }
        }
        reached
    }

    pub fn has_replication(&self, a: Node<'a>, b: Node<'a>) -> bool {
        self.replications.contains(&(a, b))
    }

    /// Whether any program of `from` has ever tried to reach `to`.
    pub fn has_connected(&self, from: Node<'a>, to: Node<'a>) -> bool {
        self.habit(from, to).attempts > 0
    }

    pub fn connects_in_background(&self, from: Node<'a>, to: Node<'a>) -> bool {
        from.is_some() && from != to && self.habit(from, to).is_spontaneous
    }
}

/// The workstation is the client of all members.
fn is_client(graph: &Graph, (from, to): Pair<'_>) -> bool {
    to.is_some_and(|server| from.is_none_or(|client| graph.uses(client, server)))
}
