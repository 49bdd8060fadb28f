//! Turns the counters of all members into periods and flows between named nodes.

mod outside;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::Ipv4Addr;

use banquet_sdk::monitor::{Endpoint, Flow, PacketCounts, Protocol, Traffic};

use super::addresses::Addresses;
use super::polls::Polls;
use crate::timeline::traffic::{FlowTotal, Gap, Link, Node, StaleCall, TrafficPeriod};

/// The record has this many ports for each pair of nodes, and one sum for all others.
const MAX_PORTS: usize = 32;
const DNS_PORT: u16 = 53;

/// One number as the sender and as the receiver have counted it. Either can miss packets: a
/// receiver that is off, or a sender that uses an address of which the kitchen does not know.
#[derive(Clone, Copy, Default)]
struct Count([u64; 2]);

impl Count {
    fn add(&mut self, is_sender: bool, amount: u64) {
        self.0[usize::from(is_sender)] += amount;
    }

    fn get(self) -> u64 {
        self.0[0].max(self.0[1])
    }
}

#[derive(Default)]
struct LinkCount {
    packets: Count,
    attempts: Count,
    messages: Count,
}

#[derive(Default)]
struct PortCount {
    attempts: Count,
    refused: Count,
    /// The refusals since the port last opened.
    recently_refused: Count,
    refused_at: u64,
}

impl PortCount {
    /// Removes refused attempts that the server has counted.
    fn remove_refused(&mut self, amount: u64) {
        for Count([by_server, _]) in [
            &mut self.attempts,
            &mut self.refused,
            &mut self.recently_refused,
        ] {
            *by_server = by_server.saturating_sub(amount);
        }
    }
}

type Ports = BTreeMap<(Protocol, Option<u16>), PortCount>;

/// The attempts that a port has refused since it last opened.
pub(super) struct Refusal {
    pub client: Node,
    pub server: String,
    pub port: u16,
    pub count: u64,
    pub last_at: u64,
}

/// A connection between two members that was open before `witness` had counters.
struct EarlierConnection {
    witness: String,
    peer: String,
    flow: Flow,
}

#[derive(Default)]
pub(super) struct TrafficTrack {
    pub addresses: Addresses,
    last_readings: HashMap<String, Traffic>,
    /// These wait for the readings of their peers.
    earlier_connections: Vec<EarlierConnection>,
    /// The ports besides the usual one that a fault has named for name servers.
    pub name_server_ports: HashSet<u16>,
    /// The clients and servers among the members that the timeline does not have yet.
    pub new_pairs: Vec<(String, String)>,
    /// The open period, without its links.
    period: TrafficPeriod,
    /// By sender and receiver.
    links: BTreeMap<(Node, Node), LinkCount>,
    /// By server, and then by client.
    flows: BTreeMap<String, BTreeMap<Node, Ports>>,
    /// By server and port.
    polls: HashMap<String, HashMap<u16, Polls>>,
}

impl TrafficTrack {
    pub fn add_gap(&mut self, member: &str, gap: Gap) {
        self.period.gaps.insert((member.into(), gap));
    }

    pub fn has_new_epoch(&self, member: &str, traffic: &Traffic) -> bool {
        self.last_readings
            .get(member)
            .is_some_and(|it| it.epoch != traffic.epoch)
    }

    /// Adds what the counters of `member` have gained since its last reading.
    pub fn add_reading(&mut self, member: &str, traffic: Traffic, now: u64) {
        let last = self
            .last_readings
            .remove(member)
            .filter(|it| it.epoch == traffic.epoch)
            .unwrap_or_default();
        let clients: HashSet<_> = traffic
            .flows
            .keys()
            .filter(|it| !it.is_outgoing)
            .map(|it| it.remote)
            .collect();
        let own = Some(member.to_owned());
        self.add_flows(member, &traffic, &last, now);
        self.add_outside_calls(member, &traffic, &last);
        for (remote, counts) in &traffic.peers {
            let is_client =
                clients.contains(remote) || counts.received.attempts > counts.sent.attempts;
            let Some(peer) = self.identify(member, *remote, is_client) else {
                continue;
            };
            let before = last.peers.get(remote).copied().unwrap_or_default();
            let sent = subtract(counts.sent, before.sent);
            if peer == own {
                if !is_local_name_server(&traffic, *remote) {
                    self.add_packets((own.clone(), peer), true, sent);
                }
                continue;
            }
            if let Some(server) = peer
                .as_ref()
                .filter(|_| traffic.is_truncated && sent.attempts > 0)
            {
                self.count_port(&own, server, Protocol::Tcp, None);
            }
            self.add_packets((own.clone(), peer.clone()), true, sent);
            self.add_packets(
                (peer, own.clone()),
                false,
                subtract(counts.received, before.received),
            );
        }
        self.last_readings.insert(member.into(), traffic);
    }

    fn add_flows(&mut self, member: &str, traffic: &Traffic, last: &Traffic, now: u64) {
        let mut workstation_refusals = HashMap::new();
        for (flow, counts) in traffic
            .flows
            .iter()
            .filter(|(flow, counts)| last.flows.get(flow) != Some(counts))
        {
            let before = last.flows.get(flow).copied().unwrap_or_default();
            let attempts = counts.attempts.saturating_sub(before.attempts);
            let is_lookup = self.is_lookup(flow);
            if flow.is_outgoing && is_lookup && attempts > 0 {
                let lookups = self.period.lookups.entry(member.into()).or_default();
                if is_loopback(flow.remote) {
                    lookups.local += attempts;
                } else {
                    lookups.remote += attempts;
                }
            }
            if flow.is_outgoing && attempts > 0 {
                self.add_stale_call(member, flow, now);
            }
            let Some((client, server)) = self.find_roles(member, flow) else {
                if !is_lookup && !is_multicast(flow.remote) {
                    self.period.outside.insert((member.into(), flow.port));
                }
                continue;
            };
            if counts.attempts == 0
                && let Some(peer) = self.find_owner(flow.remote)
                && peer != member
            {
                self.earlier_connections.push(EarlierConnection {
                    witness: member.into(),
                    peer: peer.into(),
                    flow: *flow,
                });
                continue;
            }
            let count = self.count_port(&client, &server, flow.protocol, Some(flow.port));
            count.attempts.add(flow.is_outgoing, attempts);
            if counts.refused > before.refused {
                count
                    .refused
                    .add(flow.is_outgoing, counts.refused - before.refused);
                count
                    .recently_refused
                    .add(flow.is_outgoing, counts.refused - before.refused);
                count.refused_at = now;
                if client.is_none() {
                    *workstation_refusals.entry(flow.port).or_default() +=
                        counts.refused - before.refused;
                }
            }
        }
        self.remove_polls(member, &workstation_refusals);
    }

    fn is_lookup(&self, flow: &Flow) -> bool {
        flow.port == DNS_PORT || self.name_server_ports.contains(&flow.port)
    }

    /// Does nothing unless the server of `flow` has moved.
    fn add_stale_call(&mut self, client: &str, flow: &Flow, now: u64) {
        if let Endpoint::Address(address) = flow.remote
            && let Some(server) = self.addresses.find_former_owner(address)
        {
            let calls = &mut self.period.stale_calls;
            calls.retain(|call| call.client != client || call.address != address);
            let heir = self.addresses.find_owner(address);
            calls.push(StaleCall {
                client: client.into(),
                server: server.into(),
                heir: heir.filter(|heir| *heir != server).map(String::from),
                address,
                port: flow.port,
                last_at: now,
            });
        }
    }

    /// `refusals` are those that a reading of `server` has added for the workstation, by port.
    fn remove_polls(&mut self, server: &str, refusals: &HashMap<u16, u64>) {
        let mut ports = self.polls.remove(server).unwrap_or_default();
        for port in refusals.keys() {
            ports.entry(*port).or_default();
        }
        for (port, polls) in &mut ports {
            let own = polls.add_reading(refusals.get(port).copied().unwrap_or_default());
            self.remove_refused(server, *port, own);
        }
        self.polls.insert(server.into(), ports);
    }

    /// Keeps a poll of the kitchen that found `port` closed out of the attempts and refusals.
    pub fn add_refused_poll(&mut self, server: &str, port: u16) {
        let ports = self.polls.entry(server.into()).or_default();
        if ports.entry(port).or_default().add_poll() {
            self.remove_refused(server, port, 1);
        }
    }

    fn remove_refused(&mut self, server: &str, port: u16, amount: u64) {
        if let Some(clients) = self.flows.get_mut(server)
            && let Some(ports) = clients.get_mut(&None)
            && let Some(count) = ports.get_mut(&(Protocol::Tcp, Some(port)))
        {
            count.remove_refused(amount);
        }
    }

    /// Adds the connections from before the counters, once all members have been read.
    ///
    /// A socket can outlive its peer, whose address then goes to another member. That member does not know the connection.
    pub fn add_earlier_connections(&mut self) {
        for connection in std::mem::take(&mut self.earlier_connections) {
            let flow = &connection.flow;
            if self.may_know(&connection.peer, &connection.witness)
                && let Some((client, server)) = self.find_roles(&connection.witness, flow)
            {
                self.count_port(&client, &server, flow.protocol, Some(flow.port));
            }
        }
    }

    /// Whether `member` has a flow with `other`, or its flows are not all known.
    fn may_know(&self, member: &str, other: &str) -> bool {
        self.last_readings.get(member).is_none_or(|traffic| {
            let mut flows = traffic.flows.keys();
            traffic.is_truncated || flows.any(|flow| self.find_owner(flow.remote) == Some(other))
        })
    }

    fn find_owner(&self, remote: Endpoint) -> Option<&str> {
        match remote {
            Endpoint::Address(address) => self.addresses.find_owner(address),
            _ => None,
        }
    }

    /// The client and the server, if the server is a member.
    fn find_roles(&self, member: &str, flow: &Flow) -> Option<(Node, String)> {
        let peer = self.identify(member, flow.remote, !flow.is_outgoing)?;
        Some(if flow.is_outgoing {
            (Some(member.into()), peer?)
        } else {
            (peer, member.into())
        })
    }

    /// `None` for a server outside of the cluster. An unknown client is the workstation.
    fn identify(&self, member: &str, remote: Endpoint, is_client: bool) -> Option<Node> {
        match remote {
            _ if is_loopback(remote) => Some(Some(member.into())),
            Endpoint::Address(_) => match self.find_owner(remote) {
                Some(owner) => Some(Some(owner.into())),
                None => is_client.then_some(None),
            },
            _ => Some(None),
        }
    }

    fn count_port(
        &mut self,
        client: &Node,
        server: &str,
        protocol: Protocol,
        port: Option<u16>,
    ) -> &mut PortCount {
        let ports = self
            .flows
            .entry(server.into())
            .or_default()
            .entry(client.clone())
            .or_default();
        if let Some(client) = client
            && client != server
            && ports.is_empty()
        {
            self.new_pairs.push((client.clone(), server.into()));
        }
        let has_room = ports.len() < MAX_PORTS || ports.contains_key(&(protocol, port));
        let port = port.filter(|_| has_room);
        self.period
            .ports
            .insert((client.clone(), server.into(), protocol, port));
        ports.entry((protocol, port)).or_default()
    }

    fn add_packets(&mut self, link: (Node, Node), is_sender: bool, counts: PacketCounts) {
        if counts != PacketCounts::default() {
            let link = self.links.entry(link).or_default();
            link.packets.add(is_sender, counts.packets);
            link.attempts.add(is_sender, counts.attempts);
            link.messages.add(is_sender, counts.messages);
        }
    }

    /// Counts what the kitchen has forwarded from the workstation. The member may not see it as such.
    pub fn add_forwarded(&mut self, member: &str, port: u16, counts: PacketCounts) {
        self.count_port(&None, member, Protocol::Tcp, Some(port))
            .attempts
            .add(true, counts.attempts);
        self.add_packets((None, Some(member.into())), true, counts);
    }

    /// Returns the open period, and begins the next one at `moment`.
    pub fn end_period(&mut self, moment: u64) -> TrafficPeriod {
        let links = std::mem::take(&mut self.links)
            .into_iter()
            .map(|((from, to), count)| Link {
                from,
                to,
                packets: count.packets.get(),
                attempts: count.attempts.get(),
                messages: count.messages.get(),
            });
        let next = TrafficPeriod {
            began: moment,
            ..TrafficPeriod::default()
        };
        TrafficPeriod {
            links: links.collect(),
            ..std::mem::replace(&mut self.period, next)
        }
    }

    pub fn count_accepted(&self, server: &str, port: u16) -> u64 {
        let clients = self
            .flows
            .get(server)
            .into_iter()
            .flat_map(BTreeMap::values);
        let counts = clients.filter_map(|it| it.get(&(Protocol::Tcp, Some(port))));
        counts
            .map(|it| it.attempts.get().saturating_sub(it.refused.get()))
            .sum()
    }

    pub fn forget_refusals(&mut self, server: &str, port: u16) {
        let clients = self
            .flows
            .get_mut(server)
            .into_iter()
            .flat_map(BTreeMap::values_mut);
        for count in clients.filter_map(|it| it.get_mut(&(Protocol::Tcp, Some(port)))) {
            count.recently_refused = Count::default();
        }
    }

    /// Without those of a member to itself.
    fn each_flow(&self) -> impl Iterator<Item = (FlowTotal, &PortCount)> {
        let pairs = self
            .flows
            .iter()
            .flat_map(|(server, clients)| clients.iter().map(move |it| (server, it)));
        pairs
            .filter(|(server, (client, _))| client.as_ref() != Some(server))
            .flat_map(|(server, (client, ports))| {
                ports.iter().map(|(&(protocol, port), count)| {
                    let (from, to) = (client.clone(), Some(server.clone()));
                    let (attempts, refused) = (count.attempts.get(), count.refused.get());
                    (
                        FlowTotal {
                            from,
                            to,
                            protocol,
                            port,
                            attempts,
                            refused,
                        },
                        count,
                    )
                })
            })
    }

    pub fn list_flows(&self) -> Vec<FlowTotal> {
        self.each_flow().map(|(flow, _)| flow).collect()
    }

    pub fn list_refusals(&self) -> Vec<Refusal> {
        let refusals = self.each_flow().filter_map(|(flow, count)| {
            Some(Refusal {
                client: flow.from,
                server: flow.to?,
                port: flow.port?,
                count: count.recently_refused.get(),
                last_at: count.refused_at,
            })
        });
        refusals.filter(|it| it.count > 0).collect()
    }
}

fn is_loopback(remote: Endpoint) -> bool {
    matches!(remote, Endpoint::Address(it) if it.to_canonical().is_loopback())
}

fn is_multicast(remote: Endpoint) -> bool {
    matches!(remote, Endpoint::Address(address) if address.is_multicast())
}

/// A query to a resolver at an address of its own is not a request to the member's service.
fn is_local_name_server(traffic: &Traffic, remote: Endpoint) -> bool {
    let query = Flow {
        remote,
        is_outgoing: true,
        protocol: Protocol::Udp,
        port: DNS_PORT,
    };
    is_loopback(remote)
        && remote != Endpoint::Address(Ipv4Addr::LOCALHOST.into())
        && traffic.flows.contains_key(&query)
}

fn subtract(mut counts: PacketCounts, other: PacketCounts) -> PacketCounts {
    counts.packets = counts.packets.saturating_sub(other.packets);
    counts.attempts = counts.attempts.saturating_sub(other.attempts);
    counts.messages = counts.messages.saturating_sub(other.messages);
    counts
}

#[cfg(test)]
mod tests;
