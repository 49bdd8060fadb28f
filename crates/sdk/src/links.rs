//! Faults of a machine's links to its peers.

use std::net::IpAddr;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of fault of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LinkFault {
    /// No packet passes.
    Cut,
    /// Packets come late.
    Delay,
    /// Packets are lost.
    Drop,
}

/// All that is wrong with a machine's links. The default is that nothing is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Links {
    /// Addresses with which no packet is exchanged, in either direction.
    pub cut: Vec<IpAddr>,
    /// Addresses which `delay` and `drop` concern.
    pub peers: Vec<IpAddr>,
    /// What is sent to the peers leaves so much later.
    pub delay: Option<Delay>,
    /// So many of a hundred packets from and to the peers are lost.
    pub drop: Option<f64>,
}

/// How late packets are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delay {
    /// By so much.
    pub by: Duration,
    /// More or less so much.
    pub jitter: Duration,
}

impl Links {
    /// Whether nothing is wrong.
    pub fn are_whole(&self) -> bool {
        self.cut.is_empty()
            && (self.peers.is_empty() || (self.delay.is_none() && self.drop.is_none()))
    }
}
