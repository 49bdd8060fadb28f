//! The files and messages between the kitchen and the switch.
//!
//! The settings of each port are in a file, so a switch that is started again has them all. A
//! connection to the control socket carries one [`Request`] as a line of JSON, and its answer.

use std::net::{Ipv4Addr, SocketAddrV4};

use banquet_network::internet::Internet;
use banquet_network::links::SharedLimit;
use banquet_sdk::Links;
use banquet_sdk::link_control::PeerRule;
use serde::{Deserialize, Serialize};

use super::addresses::{Mac, card_mac};

/// Increase it if an older switch would ignore a part of the files. The kitchen then replaces that switch.
pub const VERSION: u8 = 1;

/// In the directory of the network.
pub const CONTROL_SOCKET: &str = "switch.sock";
/// In the directory of a member: its [`Wiring`].
pub const WIRING_FILE: &str = "wiring.json";
/// In the directory of a member: its [`Faults`].
pub const FAULTS_FILE: &str = "faults.json";
/// QEMU listens here with the frames of the guest's network card.
pub const GUEST_SOCKET: &str = "guest.sock";
/// QEMU listens here with the frames of its user network, which does DHCP and NAT for this guest.
pub const UPLINK_SOCKET: &str = "uplink.sock";

/// The first byte of the answer to [`Request::Connect`].
pub const CONNECTED: u8 = b'+';
pub const REFUSED: u8 = b'-';

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Wiring {
    /// A new number for each QEMU process of the member.
    pub generation: u64,
    pub address: Ipv4Addr,
    /// The oldest comes first.
    #[serde(default)]
    pub former_addresses: Vec<Ipv4Addr>,
    pub internet: Internet,
}

impl Wiring {
    pub fn mac(&self) -> Mac {
        card_mac(self.address, &self.former_addresses)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Faults {
    pub links: Links,
    pub limits: Vec<SharedLimit>,
    #[serde(default)]
    pub rules: Vec<PeerRule>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    /// Reads the files of a member again, and connects to its QEMU. The answer is a [`PortStatus`].
    Refresh { member: String },
    /// Opens a TCP connection and sends `data`. The answer is [`CONNECTED`] and then all that the
    /// target sends, or [`REFUSED`]. The switch tries until the client closes.
    Connect {
        target: SocketAddrV4,
        data: Vec<u8>,
        /// The driver asks for itself, so the connection is not counted.
        #[serde(default)]
        is_probe: bool,
    },
    /// The answer has the [`Counts`](super::counts::Counts) of a member since the first request of this
    /// `session`. An older switch closes the connection instead.
    Count { address: Ipv4Addr, session: u64 },
    /// Removes the counters of a session. The answer is empty.
    StopCounting { session: u64 },
    /// The answer is the byte [`VERSION`]. The first switches close the connection instead.
    Version,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct PortStatus {
    pub is_attached: bool,
    /// Whether this QEMU process has sent a frame.
    pub has_sent: bool,
}
