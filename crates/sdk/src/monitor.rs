//! The contract of a driver that measures its machines: their condition, their ports and their traffic.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

use crate::{Context, Result, State, Status, async_trait};

/// See [`Driver::monitoring`](crate::Driver::monitoring).
pub trait Monitoring: Send + Sync {
    /// A monitor for one instance. It does no work before its first reading.
    fn monitor(&self, effort: Effort) -> Box<dyn Monitor>;

    /// Whether [`Monitor::read_usage`] works.
    fn measures_usage(&self) -> bool {
        false
    }
}

/// How much time a monitor may spend on getting access to the machine's network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// A few milliseconds. The measurements only explain failures.
    Low,
    /// As much as it needs, for example to start a container. The verdict depends on the traffic.
    High,
}

/// Measures one instance, also across its restarts. [`Monitor::close`] ends the counting.
///
/// It must not change what the machine or its peers can do. In particular, it must not keep the
/// network of a machine alive that was switched off.
#[async_trait]
pub trait Monitor: Send {
    /// The first call starts the counters, and so does the first one after each start of the machine.
    /// A call may be cancelled at any await, and may run beside any other call of the driver.
    ///
    /// An error means that not even the status is known.
    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading>;

    /// What the programs of the machine use now, or `None` if it is off. It starts no counters.
    async fn read_usage(&mut self, _cx: &Context, _state: &State) -> Result<Option<Usage>> {
        Ok(None)
    }

    /// The last lines that the main process or the console has printed, at most `count`.
    async fn last_lines(&mut self, _cx: &Context, _state: &State, _count: usize) -> Vec<String> {
        Vec::new()
    }

    /// Removes the counters from a machine that outlives the run.
    async fn close(&mut self, _cx: &Context, _state: &State) {}
}

/// A machine at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading {
    /// Whether it exists and runs.
    pub status: Status,
    /// Why it last ended, if it is off or was restarted, and the driver knows the reason.
    pub ending: Option<Ending>,
    /// How often it has started again by itself, for example by a restart policy.
    pub restarts: u64,
    /// Whether its settings allow it to end, or it is a job that has done its work.
    pub may_exit: bool,
    /// Whether `may_exit` is set only because nothing says that it must keep running.
    pub is_presumed_job: bool,
    /// Whether it has booted an init system. The kitchen then asks systemd for failed units, by the transport.
    pub has_init: bool,
    /// Its addresses in all networks, without loopback. Empty if it has only the state's `address`.
    pub addresses: Vec<IpAddr>,
    /// `None` if they cannot be measured.
    pub listeners: Option<Listeners>,
    /// The counters, or the reason why there are none. While the machine is off, it has counters
    /// only if they include the attempts of the workstation to reach it.
    pub traffic: std::result::Result<Traffic, String>,
}

impl Reading {
    /// A reading that has only the status.
    pub fn new(status: Status) -> Self {
        Self {
            status,
            ending: None,
            restarts: 0,
            may_exit: false,
            is_presumed_job: false,
            has_init: false,
            addresses: Vec::new(),
            listeners: None,
            traffic: Err("its driver counts no packets".into()),
        }
    }
}

/// What the programs of a machine use at one moment. Memory is in bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Changes whenever the machine starts again.
    pub epoch: u64,
    /// The memory that they have written to, without files and shared memory.
    pub memory: u64,
    /// The private memory that they have asked the kernel for, whether they have used it or not.
    pub reserved_memory: u64,
    /// The limit of the machine, or else all memory of its host.
    pub memory_limit: u64,
    /// Those of all processes.
    pub threads: u64,
    /// `None` unless the machine has a limit of its own.
    pub thread_limit: Option<u64>,
    /// The open files and sockets of the process that has most.
    pub files: u64,
    /// The limit of that process.
    pub file_limit: u64,
    /// The server of each TCP connection that they have opened.
    pub connections: Vec<SocketAddr>,
}

/// Why a machine or its main process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    /// The main process has ended by itself, with this exit code.
    Exit(i64),
    /// It has used more memory than its limit.
    OutOfMemory,
    /// Its own system has switched it off, or has crashed.
    Shutdown,
    /// It was stopped or killed from the outside, by the kitchen or by anybody else.
    Outside,
}

/// The sockets on which the programs of a machine accept connections.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listeners {
    /// TCP sockets, without those of the driver and its engine.
    pub tcp: Vec<SocketAddr>,
    /// Whether a program other than the driver and the init system listens on a Unix socket.
    pub has_unix_socket: bool,
}

/// The packets of a machine. Packets that a network fault drops or delays count for their sender.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Changes whenever the counters begin at zero again.
    pub epoch: u64,
    /// Totals for each other side. A port scan does not affect their accuracy.
    pub peers: BTreeMap<Endpoint, PeerCounts>,
    /// Details by port. A connection from before the first reading has an entry without attempts.
    pub flows: BTreeMap<Flow, FlowCounts>,
    /// Whether flows are missing because there were too many.
    pub is_truncated: bool,
    /// Whether packets of the machine to itself are counted.
    pub counts_loopback: bool,
}

/// The other side of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Endpoint {
    /// An address, also one of the machine itself.
    Address(IpAddr),
    /// The workstation, if the driver knows that. The kitchen assumes it for any address that
    /// connects to a member and belongs to none.
    Workstation,
}

/// Both directions between a machine and one other side.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PeerCounts {
    /// From the machine.
    pub sent: PacketCounts,
    /// To the machine.
    pub received: PacketCounts,
}

/// The packets in one direction: TCP, UDP and echo requests. Protocols without ports, such as VRRP, may
/// count like UDP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PacketCounts {
    /// All of them.
    pub packets: u64,
    /// Those that can begin an exchange: TCP with SYN and without ACK, UDP and echo requests.
    pub attempts: u64,
    /// Those for a program: TCP with PSH, and UDP.
    pub messages: u64,
}

/// The traffic between a machine and one other side for one port of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Flow {
    /// The other side.
    pub remote: Endpoint,
    /// Whether the machine is the client.
    pub is_outgoing: bool,
    /// TCP or UDP.
    pub protocol: Protocol,
    /// The port of the server.
    pub port: u16,
}

/// A protocol with ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
}

/// The counters of a [`Flow`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FlowCounts {
    /// The client's SYN packets or datagrams.
    pub attempts: u64,
    /// The SYN packets that were answered with a reset.
    pub refused: u64,
}
