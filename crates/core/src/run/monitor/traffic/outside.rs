//! Counts the calls of members to servers outside of the cluster.

use std::collections::HashSet;
use std::net::SocketAddr;

use banquet_sdk::monitor::{Endpoint, Flow, Traffic};

use super::{TrafficTrack, is_multicast};
use crate::timeline::traffic::OutsideCall;

impl TrafficTrack {
    /// A connection that the kitchen or a firewall blocks carries no message, so it does not count.
    pub(super) fn add_outside_calls(&mut self, member: &str, traffic: &Traffic, last: &Traffic) {
        let incoming = traffic.flows.keys().filter(|flow| !flow.is_outgoing);
        let clients: HashSet<Endpoint> = incoming.map(|flow| flow.remote).collect();
        let mut counted = HashSet::new();
        for flow in traffic.flows.keys() {
            if self.is_lookup(flow)
                || is_multicast(flow.remote)
                || self.find_roles(member, flow).is_some()
            {
                continue;
            }
            // The messages are known for each host, and those to a client include the replies.
            let measure = if clients.contains(&flow.remote) {
                count_connections
            } else if counted.insert(flow.remote) {
                count_messages
            } else {
                continue;
            };
            let count = measure(traffic, flow).saturating_sub(measure(last, flow));
            if count == 0 {
                continue;
            }
            let server = match flow.remote {
                Endpoint::Address(address) => SocketAddr::new(address, flow.port).to_string(),
                Endpoint::Workstation => format!("port {} of the workstation", flow.port),
            };
            let calls = &mut self.period.outside_calls;
            match calls
                .iter_mut()
                .find(|call| call.client == member && call.server == server)
            {
                Some(call) => call.count += count,
                None => calls.push(OutsideCall {
                    client: member.into(),
                    server,
                    count,
                }),
            }
        }
    }
}

fn count_connections(traffic: &Traffic, flow: &Flow) -> u64 {
    let counts = traffic.flows.get(flow);
    counts.map_or(0, |counts| counts.attempts.saturating_sub(counts.refused))
}

fn count_messages(traffic: &Traffic, flow: &Flow) -> u64 {
    let counts = traffic.peers.get(&flow.remote);
    counts.map_or(0, |counts| counts.sent.messages)
}
