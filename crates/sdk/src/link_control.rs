//! The values with which a driver's [`Network`](crate::Network) singles out links, peers and ports.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::Delay;

/// An Ethernet address.
pub type Mac = [u8; 6];

/// How a machine is attached to its networks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interfaces {
    /// The addresses that the driver has given to it. Any other address may move to another machine.
    pub assigned: Vec<IpAddr>,
    /// All addresses that its kernel lists, with loopback. Empty if the driver cannot see them.
    pub listed: Vec<IpAddr>,
    /// The source addresses of its frames.
    pub macs: Vec<Mac>,
    /// Whether it can delay, duplicate, reorder and corrupt outgoing packets as [`Links`](crate::Links) says.
    pub can_disturb_outgoing: bool,
    /// Whether [`Effect::Disturb`] on this machine is better than a disturbance at the sender.
    pub prefers_disturbing_incoming: bool,
    /// Whether its own kernel would have the rules that lose or reject packets, and has none now.
    pub lacks_filter: bool,
}

/// A fault of the packets between a machine and one peer, in one direction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PeerRule {
    /// What happens to the packets.
    pub effect: Effect,
    /// Whether it acts on packets to the peer, and not on those from it.
    pub is_outgoing: bool,
    /// The addresses of the peer. A rule without these and without `macs` acts on all remote sides,
    /// and then only their ports count.
    pub addresses: Vec<IpAddr>,
    /// A frame with one of these belongs to the peer too, whatever its IP address is. Only
    /// [`Effect::Cut`] has them for outgoing packets.
    pub macs: Vec<Mac>,
    /// Limits the rule to TCP and UDP packets from or to one of these ports. Empty for all packets.
    pub ports: Vec<u16>,
}

impl PeerRule {
    /// A rule for all incoming packets.
    pub fn new(effect: Effect) -> Self {
        Self {
            effect,
            is_outgoing: false,
            addresses: Vec::new(),
            macs: Vec::new(),
            ports: Vec::new(),
        }
    }
}

/// What a [`PeerRule`] does to a packet.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// No frame passes, not even ARP or neighbour discovery.
    Cut,
    /// The machine is cut off from all peers, so the network must not learn virtual Ethernet addresses
    /// from it. The other fields of the rule do not count.
    Isolate,
    /// This percentage of the packets is lost.
    Lose(f64),
    /// TCP packets are answered with a reset.
    Reset,
    /// Packets above so many bytes a second are lost.
    Limit(u64),
    /// Only for incoming packets. Of several such rules, the first that matches acts.
    Disturb {
        /// Zero if packets are not delayed.
        delay: Delay,
        /// The percentage that arrives twice.
        duplicate: f64,
        /// The percentage that skips the delay.
        reorder: f64,
        /// The percentage that has a wrong bit.
        corrupt: f64,
    },
}
