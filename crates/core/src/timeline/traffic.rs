//! The track of the traffic. It has counts, and no payload.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use banquet_sdk::monitor::Protocol;
use serde::{Deserialize, Serialize};

use super::service::Period;

/// The name of an instance, or `None` for the workstation.
pub type Node = Option<String>;

/// The traffic between two readings of all members. In a test with faults, a period ends whenever
/// a fault or a check begins or ends.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TrafficPeriod {
    pub began: u64,
    pub links: Vec<Link>,
    /// The members that have asked a name server.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub lookups: BTreeMap<String, Lookups>,
    /// The members whose counts are incomplete.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub gaps: BTreeSet<(String, Gap)>,
    /// Each client, server, protocol and port with a new attempt.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub ports: BTreeSet<(Node, String, Protocol, Option<u16>)>,
    /// Each member that has addressed a server outside of the cluster, with the port. Name servers do not count.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub outside: BTreeSet<(String, u16)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub outside_calls: Vec<OutsideCall>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stale_calls: Vec<StaleCall>,
}

/// A member has sent data to a server outside of the cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OutsideCall {
    pub client: String,
    /// Its address and port.
    pub server: String,
    /// The messages, or the connections if that host is a client of the member too.
    pub count: u64,
}

/// A member has tried to connect to an address that `server` has left.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StaleCall {
    pub client: String,
    pub server: String,
    /// The member that has the address now.
    pub heir: Option<String>,
    pub address: IpAddr,
    pub port: u16,
    /// The last reading that has shown such an attempt.
    pub last_at: u64,
}

/// The packets in one direction. The counts are those of [`PacketCounts`](banquet_sdk::monitor::PacketCounts).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Link {
    pub from: Node,
    pub to: Node,
    pub packets: u64,
    pub attempts: u64,
    pub messages: u64,
}

impl TrafficPeriod {
    /// Whether most of it is inside of `period`, if it has `ended` at that time.
    pub(crate) fn is_inside(&self, ended: u64, period: Period) -> bool {
        let middle = self.began.midpoint(ended);
        period.began < middle && middle <= period.ended
    }
}

/// The queries of a member to name servers.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Lookups {
    /// At a loopback address, where a container engine resolves the names of running members.
    pub local: u64,
    pub remote: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Gap {
    /// It ran without counters.
    All,
    /// Its programs can talk to each other without a counted packet.
    Local,
    /// It was off, and the attempts of the workstation to reach it were not counted.
    Off,
}

/// All traffic of a client to one port of a server.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FlowTotal {
    pub from: Node,
    pub to: Node,
    pub protocol: Protocol,
    /// `None` stands for all ports beyond the limit of the record.
    pub port: Option<u16>,
    pub attempts: u64,
    pub refused: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FaultClass {
    /// It acts on packets between members.
    Network,
    /// Name servers do not answer.
    Dns,
    /// It acts on machines, processes or disks, or the user wrote it.
    Machine,
    /// Not a fault, but a heartbeat beside it claims that it causes no outage.
    Converge,
}

fn machine() -> FaultClass {
    FaultClass::Machine
}

/// One fault with its real length, and the packets that were exposed to it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FaultTotal {
    pub text: String,
    #[serde(default = "machine")]
    pub class: FaultClass,
    pub groups: Vec<Vec<String>>,
    pub began: u64,
    pub ended: Option<u64>,
    /// `None` if they were not measured.
    pub packets: Option<u64>,
    #[serde(default)]
    pub links: Vec<Link>,
    #[serde(flatten)]
    pub properties: FaultProperties,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FaultProperties {
    /// The index of its span in the evidence.
    #[serde(skip)]
    pub index: usize,
    /// Tells the faults of one step apart, such as those of `chaos`.
    pub word: String,
    /// Whether programs stand still while their kernel accepts connections.
    pub freezes: bool,
    /// Whether requests across it get no answer at all, so that a client must wait for a timeout.
    pub is_silent: bool,
    /// Whether it ends with its step, like a reboot.
    pub is_momentary: bool,
    pub is_one_way: bool,
    /// Empty if it acts on all ports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<u16>,
    pub is_tcp_only: bool,
    /// Whether it is a command of the workstation, which can act on anything.
    pub is_unconfined: bool,
    /// The chance that it acts on a packet, if that is below 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub percent: Option<f64>,
    /// Whether it acts only on packets that closely follow one another.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub changes_order: bool,
}

/// A command of the workstation beside services whose host ports do not lead to the cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LocalTest {
    pub began: u64,
    /// Whether its text has the address of a member.
    pub names_member: bool,
    pub has_used_forward: bool,
    /// Whether it has reached the cluster through the engine.
    pub has_used_wrapper: bool,
    /// A host port that something else serves, and a description of that.
    pub other_server: Option<(u16, String)>,
    /// Whether that port got a local connection meanwhile.
    pub has_contacted_other: bool,
}
