//! The interface between the scenarios and a back end.

use std::net::IpAddr;
use std::time::Duration;

use banquet_network::links::SharedLimit;
use banquet_network::links::rules::{Rule, derive_rules};
use banquet_sdk::Links;
use banquet_sdk::link_control::{Mac, PeerRule};

/// The faults of one host.
#[derive(Clone, Default)]
pub struct Faults {
    pub links: Links,
    pub limits: Vec<SharedLimit>,
    pub peer_rules: Vec<PeerRule>,
}

impl Faults {
    pub fn rules(&self) -> Vec<Rule> {
        derive_rules(&self.links, &self.limits, &self.peer_rules)
    }
}

/// Three hosts on one link.
pub trait Network {
    /// Replaces the faults of `host`.
    fn set_faults(&mut self, host: Host, faults: &Faults);

    /// The Ethernet address of `host`.
    fn mac_of(&self, host: Host) -> Mac;

    /// Sends IP packets. Returns the packets that reach either end of the flow, in order of arrival.
    fn send(&mut self, flow: Flow, packets: &[Vec<u8>]) -> Vec<Arrival>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Host {
    /// Has the faults.
    Member = 10,
    /// The faults name its addresses.
    Peer = 11,
    Bystander = 12,
}

impl Host {
    pub const ALL: [Self; 3] = [Self::Member, Self::Peer, Self::Bystander];

    pub fn ipv4(self) -> [u8; 4] {
        [10, 78, 0, self as u8]
    }

    pub fn ipv6(self) -> [u8; 16] {
        ((0xfd78 << 112) | self as u128).to_be_bytes()
    }

    /// Indexed by [`Family`].
    pub fn addresses(self) -> [IpAddr; 2] {
        [self.ipv4().into(), self.ipv6().into()]
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    V4,
    V6,
}

impl Family {
    pub fn header_length(self) -> usize {
        match self {
            Self::V4 => 20,
            Self::V6 => 40,
        }
    }
}

/// The ports that probes are sent to.
pub(super) const SERVICE_PORT: u16 = 4000;
pub(super) const DNS_PORT: u16 = 53;

#[derive(Clone, Copy, Debug)]
pub struct Flow {
    pub from: Host,
    pub to: Host,
    pub family: Family,
    /// The IP protocol number.
    pub protocol: u8,
}

/// A busy machine can only raise `elapsed` and turn `is_prompt` on. Probes never expect the
/// opposite, so load cannot fail them.
#[derive(Debug)]
pub struct Arrival {
    pub host: Host,
    /// The bytes after the IP header.
    pub segment: Vec<u8>,
    /// The time since the first packet was sent.
    pub elapsed: Duration,
    /// Whether it arrived before a healthy packet that followed the last one.
    pub is_prompt: bool,
}
