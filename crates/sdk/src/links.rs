//! Faults of a machine's links to its peers.

use std::net::IpAddr;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The network faults that a driver can refuse in [`Driver::lacks`](crate::Driver::lacks).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LinkFault {
    /// No packet passes.
    Cut,
    /// Packets come late.
    Delay,
    /// Packets are lost.
    Drop,
    /// Any [`Filter`]. A driver that sets links by itself must refuse this, or set the filters too.
    Filter,
}

/// All network faults of a machine. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Links {
    /// Addresses with which no packet is exchanged, in either direction.
    pub cut: Vec<IpAddr>,
    /// Addresses which `delay` and `drop` concern.
    pub peers: Vec<IpAddr>,
    /// The delay of packets to the peers.
    pub delay: Option<Delay>,
    /// The percentage of packets from and to the peers that is lost.
    pub drop: Option<f64>,
    /// Faults that concern one peer, or one kind of packet.
    pub filters: Vec<Filter>,
}

/// A fault of some of the packets of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Filter {
    /// This percentage of the packets that come from the address is lost.
    Lose(IpAddr, f64),
    /// TCP packets from and to the address are answered with a reset.
    Reset(IpAddr),
    /// In each direction, packets above so many bytes a second are lost.
    Limit(IpAddr, u64),
    /// Questions to name servers are lost.
    Dns,
    /// This percentage of the packets to the [peers](Links::peers) is sent twice.
    Duplicate(f64),
    /// This percentage of them overtakes the others.
    Reorder(f64),
    /// This percentage of them has a wrong bit.
    Corrupt(f64),
}

/// How late packets are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delay {
    /// The mean delay of a packet.
    pub by: Duration,
    /// How much the delay varies, in both directions.
    pub jitter: Duration,
}

impl Links {
    /// Whether the machine has no network fault.
    pub fn is_empty(&self) -> bool {
        self.cut.is_empty()
            && self.filters.is_empty()
            && (self.peers.is_empty() || (self.delay.is_none() && self.drop.is_none()))
    }
}
