//! The counters of one member, as the switch keeps and sends them.

use std::net::IpAddr;

use banquet_sdk::monitor::{Endpoint, Flow, PacketCounts, Protocol, Traffic};
use serde::{Deserialize, Serialize};

/// The other side of a packet. None is the workstation.
pub type Remote = Option<IpAddr>;

#[derive(Debug, Serialize, Deserialize)]
pub struct Counts {
    pub epoch: u64,
    pub peers: Vec<(Remote, Peer)>,
    pub is_truncated: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Peer {
    pub sent: Packets,
    pub received: Packets,
    /// Sorted by their keys.
    pub flows: Vec<FlowEntry>,
}

/// See [`PacketCounts`].
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Packets {
    pub all: u64,
    pub attempts: u64,
    pub messages: u64,
}

/// Whether the member is the client, the protocol, and the port of the server.
pub type FlowKey = (bool, Protocol, u16);

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct FlowEntry {
    pub key: FlowKey,
    pub attempts: u64,
    pub refused: u64,
}

impl From<Packets> for PacketCounts {
    fn from(packets: Packets) -> Self {
        Self {
            packets: packets.all,
            attempts: packets.attempts,
            messages: packets.messages,
        }
    }
}

impl From<Counts> for Traffic {
    fn from(counts: Counts) -> Self {
        let mut traffic = Self {
            epoch: counts.epoch,
            is_truncated: counts.is_truncated,
            ..Self::default()
        };
        for (remote, peer) in counts.peers {
            let remote = remote.map_or(Endpoint::Workstation, Endpoint::Address);
            let totals = traffic.peers.entry(remote).or_default();
            (totals.sent, totals.received) = (peer.sent.into(), peer.received.into());
            for entry in peer.flows {
                let (is_outgoing, protocol, port) = entry.key;
                let flow = Flow {
                    remote,
                    is_outgoing,
                    protocol,
                    port,
                };
                let counts = traffic.flows.entry(flow).or_default();
                (counts.attempts, counts.refused) = (entry.attempts, entry.refused);
            }
        }
        traffic
    }
}
