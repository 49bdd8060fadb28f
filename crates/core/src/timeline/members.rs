//! The track of the members: their condition, and each change of it.

use std::collections::BTreeSet;
use std::fmt;

use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;
use serde::{Serialize, Serializer};

/// Linux gives ports from here on to programs that ask for any port.
pub(crate) const FIRST_EPHEMERAL_PORT: u16 = 32768;

/// A change of a member, and its condition afterwards.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MemberChange {
    pub member: String,
    pub status: Status,
    /// Its listening TCP ports, if they are measured.
    pub ports: Option<BTreeSet<u16>>,
    /// `None` until its `ready` has held once.
    pub ready: Option<bool>,
    pub restarts: u64,
    /// Whether its settings allow it to end.
    pub may_exit: bool,
    /// Whether a step or a fault was acting on it.
    pub is_planned: bool,
    pub is_healthy: bool,
    pub change: Change,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    FirstSeen,
    Started,
    Paused,
    Ended(Option<Ending>),
    Removed,
    Restarted(Option<Ending>),
    PortOpened(u16),
    PortClosed {
        port: u16,
        /// False for a listener that may be meant to end, such as that of `nc -l` in a test.
        is_service: bool,
        /// Whether it certainly had no new client. Some servers listen anew after each one.
        was_idle: bool,
    },
    Ready,
    NotReady {
        /// Whether the steps have ended, and it has had time to recover.
        is_final: bool,
    },
}

impl Change {
    /// Whether a machine cannot do this to itself.
    pub fn is_from_outside(self) -> bool {
        matches!(
            self,
            Self::Removed | Self::Paused | Self::Ended(Some(Ending::Outside))
        )
    }

    /// Whether the machine or its main process is known to have ended by itself.
    pub fn is_crash(self) -> bool {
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

impl Serialize for Change {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
