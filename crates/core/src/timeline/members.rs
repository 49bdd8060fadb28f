//! The track of the members: their condition, and each change of it.

use std::collections::BTreeSet;
use std::fmt;

pub(crate) use banquet_network::monitor::FIRST_EPHEMERAL_PORT;
use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;
use serde::{Deserialize, Serialize};

/// A change of a member, and its condition afterwards.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct MemberChange {
    pub member: String,
    /// Timelines of d0ead41d have only its `text`.
    #[serde(rename = "event")]
    pub change: Change,
    #[serde(rename = "change")]
    pub text: String,
    /// The start of the reading before, or 0.
    pub since: u64,
    /// The start of the reading that has shown it.
    pub read_at: u64,
    pub status: Status,
    /// Its listening TCP ports, if they are measured.
    pub ports: Option<BTreeSet<u16>>,
    /// Those of them that no other member can reach.
    pub loopback_ports: BTreeSet<u16>,
    /// `None` until its `ready` has held once.
    pub ready: Option<bool>,
    pub restarts: u64,
    /// Whether its settings allow it to end.
    pub may_exit: bool,
    /// Whether that is only because they do not say that it must keep running.
    pub is_presumed_job: bool,
    /// Whether it may restart because a step has started it, or the owner of its network, and it is not healthy yet.
    pub has_restart_policy: bool,
    /// Whether the kitchen has destroyed it.
    pub is_destroyed: bool,
    /// Whether a step or a fault explains it. The verdict sets this and `is_healthy`.
    pub is_planned: bool,
    pub is_healthy: bool,
}

impl Default for MemberChange {
    fn default() -> Self {
        Self {
            member: String::new(),
            change: Change::FirstSeen,
            text: String::new(),
            since: 0,
            read_at: 0,
            status: Status::Running,
            ports: None,
            loopback_ports: BTreeSet::new(),
            ready: None,
            restarts: 0,
            may_exit: false,
            is_presumed_job: false,
            has_restart_policy: false,
            is_destroyed: false,
            is_planned: false,
            is_healthy: false,
        }
    }
}

impl MemberChange {
    pub(crate) fn is_off(&self) -> bool {
        matches!(self.status, Status::Stopped | Status::Absent)
    }

    /// Whether it has ended by itself, and a restart policy is at work.
    pub(crate) fn is_restart(&self) -> bool {
        self.restarts > 0
            && matches!(self.change, Change::Ended(ending) | Change::Restarted(ending) if ending != Some(Ending::Outside))
    }

    /// Whether it has ended like a job that has done its work.
    pub(crate) fn is_finished(&self) -> bool {
        self.may_exit && self.change == Change::Ended(Some(Ending::Exit(0)))
    }
}

/// The way in which a step acts on a member. Of two at the same time, the greater one explains a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Means {
    Check,
    Provisioner,
    Driver,
    Fault(Harm),
}

/// The worst that a fault does to the programs of its member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Harm {
    /// They keep all that they need, as under a short delay or with another time.
    Slows,
    /// They cannot rely on reaching their peers.
    Cuts,
    Freezes,
    /// They lack memory or a working disk, and may end for that reason.
    Starves,
    /// The user has written the fault.
    Any,
    Kills,
    SwitchesOff,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    FirstSeen,
    Started,
    Paused,
    Ended(Option<Ending>),
    Removed,
    Restarted(Option<Ending>),
    PortOpened(u16),
    PortClosed {
        port: u16,
        /// The number that it has accepted, or 0 if they are not counted.
        connections: u64,
        /// Whether it certainly had no new client. Some servers listen anew after each one.
        was_idle: bool,
    },
    Ready,
    NotReady {
        /// Whether the steps have ended, and it has had time to recover.
        is_final: bool,
        /// Whether it has restarted or was started without waiting, and has not been `ready` since.
        is_overdue: bool,
    },
}

impl Change {
    /// Whether a machine cannot do this to itself.
    pub(crate) fn is_from_outside(self) -> bool {
        matches!(
            self,
            Self::Removed | Self::Paused | Self::Ended(Some(Ending::Outside))
        )
    }

    /// Whether the machine or its main process is known to have ended by itself.
    pub(crate) fn is_crash(self) -> bool {
        matches!(self, Self::Ended(Some(it)) | Self::Restarted(Some(it)) if it != Ending::Outside)
    }
}

/// Continues a sentence that begins with the name of the member.
impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::FirstSeen => Ok(()),
            Self::Started => f.write_str("started"),
            Self::Paused => f.write_str("was paused"),
            Self::Ended(Some(Ending::Exit(code))) => write!(f, "exited with code {code}"),
            Self::Ended(Some(Ending::OutOfMemory)) => f.write_str("ran out of memory"),
            Self::Ended(Some(Ending::Shutdown)) => f.write_str("switched itself off"),
            Self::Ended(Some(Ending::Outside)) => f.write_str("was switched off"),
            Self::Ended(_) => f.write_str("stopped"),
            Self::Removed => f.write_str("was removed"),
            Self::Restarted(None) => f.write_str("restarted"),
            Self::Restarted(ending) => write!(f, "{} and restarted", Self::Ended(ending)),
            Self::PortOpened(port) => write!(f, "began to listen on {port}"),
            Self::PortClosed { port, .. } => write!(f, "stopped listening on {port}"),
            Self::Ready => f.write_str("was ready"),
            Self::NotReady { .. } => f.write_str("was no longer `ready`"),
        }
    }
}
