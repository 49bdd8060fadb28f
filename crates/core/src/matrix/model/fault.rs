//! What can be broken, and the chance by which `chaos` does it.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{DiskFault, Power};
use serde::{Deserialize, Serialize};

/// Something that is done to members' machines or links.
#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    /// Stop, start, kill, reboot, pause, resume.
    Power(Power),
    /// No packet passes between the groups, in either direction.
    Partition,
    /// Packets to the peers leave later.
    Delay {
        /// By so much.
        by: Duration,
        /// More or less so much.
        jitter: Duration,
    },
    /// Packets from and to the peers are lost.
    Drop {
        /// So many of a hundred.
        percent: f64,
    },
    /// Other faults of the network.
    Packets(Packets),
    /// Faults that a script of the kitchen sets on the member.
    Inside(Inside),
    /// An entry of `faults` at the top of the file.
    Own(Arc<OwnFault>),
    /// The disk of a virtual machine is slow or fails.
    Disk(DiskFault),
}

/// What happens to packets. Fractional numbers are percentages.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Packets {
    /// Those from the first group to the second are lost.
    OneWay(f64),
    /// Those between the groups are lost.
    Between(f64),
    /// TCP connections to peers are reset.
    Reset,
    /// Each link to a peer carries so many bytes a second.
    Limit(u64),
    /// Name servers do not answer.
    Dns,
    Duplicate(f64),
    Reorder(f64),
    Corrupt(f64),
}

/// A fault of a machine that keeps running.
#[derive(Clone, Debug, PartialEq)]
pub enum Inside {
    /// Processes get a signal; `STOP` pauses them. Without a pattern, the `process` of the suite counts.
    Signal {
        pattern: Option<String>,
        signal: String,
    },
    /// The disk of `path` has only `free` bytes left.
    Fill { path: String, free: u64 },
    /// So many busy processes, and so many bytes of memory in use.
    Stress { cpu: u16, memory: u64 },
    /// The clock is so many seconds ahead. With `strobe`, it jumps back and forth at this interval.
    Clock { by: i64, strobe: Option<Duration> },
}

/// A fault made of the user's commands, which may hold expressions.
#[derive(Clone, Debug, PartialEq)]
pub struct OwnFault {
    pub name: String,
    pub set: String,
    pub undo: String,
    /// Must succeed after `set`.
    pub check: Option<String>,
    /// Must succeed before `set`.
    pub needs: Option<String>,
    /// Whether the commands run on the workstation.
    pub local: bool,
    /// The limit of each command.
    pub timeout: Duration,
}

/// Members that are chosen when a step runs. All names are suites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    /// Those of these that exist.
    Among(Vec<String>),
    /// Those that answer to the command of a role.
    Asked { role: String, command: String },
    /// A part of others, by the seed of the run.
    Share(Share, Box<Self>),
    /// All that the step does not choose otherwise.
    Rest,
}

impl Choice {
    /// The released type cannot get a variant, so `busiest:S` is a role with this command.
    const BUSIEST: &str = "exit 1 # busiest";

    pub(crate) fn busiest_of(suites: &[String]) -> Self {
        Self::Asked {
            role: serde_json::json!(suites).to_string(),
            command: Self::BUSIEST.into(),
        }
    }

    /// The suites of `busiest:S`.
    pub(crate) fn as_busiest(&self) -> Option<Vec<String>> {
        match self {
            Self::Asked { role, command } if command == Self::BUSIEST => {
                serde_json::from_str(role).ok()
            }
            _ => None,
        }
    }
}

/// The word before the colon in `any:web*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    Any,
    Minority,
    Half,
    Majority,
}

impl Share {
    /// How many that is of `all`.
    pub fn of(self, all: usize) -> usize {
        match self {
            Self::Any => 1,
            Self::Minority => all.saturating_sub(1) / 2,
            Self::Half => all / 2,
            Self::Majority => all / 2 + 1,
        }
    }
}

/// Faults by chance; the seed decides all of it.
#[derive(Clone, Debug, PartialEq)]
pub struct Chaos {
    /// What may happen.
    pub faults: Vec<Fault>,
    /// From one fault to the next.
    pub every: Duration,
    /// How long faults are set; then those that are left are healed.
    pub lasts: Duration,
    /// How long each fault lasts; none: by chance, from half of `every` to one and a half.
    pub fault_lasts: Option<Duration>,
    /// The same seed gives the same schedule.
    pub seed: u64,
    /// So many members always have no fault.
    pub min_in_service: usize,
    /// For `--shrink`: only the faults at these moments of the schedule are set.
    pub only: Option<Vec<Duration>>,
}
