//! The track of the units of systemd.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A service of systemd has failed, or has ended although it is enabled or has a restart policy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UnitEnd {
    pub member: String,
    pub unit: String,
    /// The earliest moment at which it can have happened.
    pub since: u64,
    pub ending: UnitEnding,
    /// The time since its start, in microseconds. 0 if it did not start, or there is no journal.
    pub uptime: u64,
    pub was_restarted: bool,
    /// Whether systemd had been asked to stop it.
    pub was_stopping: bool,
    /// Whether it happened while the machine booted, before the steps.
    pub at_boot: bool,
    /// Whether the unit is meant to end, like one that a timer starts.
    pub is_job: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnitEnding {
    /// With the exit code 0, or by a signal that asks it to end.
    Clean,
    Exit(i64),
    Signal(i64),
    OutOfMemory,
    /// Such as a timeout of its start or of its watchdog.
    Failure,
    /// Only its restart is known.
    #[default]
    Unknown,
}

/// Continues a sentence that begins with the name of the unit.
impl fmt::Display for UnitEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ending {
            UnitEnding::Clean | UnitEnding::Unknown => f.write_str("ended"),
            UnitEnding::Exit(code) => write!(f, "failed with exit code {code}"),
            UnitEnding::Signal(number) => write!(f, "died of signal {number}"),
            UnitEnding::OutOfMemory => f.write_str("ran out of memory"),
            UnitEnding::Failure => f.write_str("failed"),
        }?;
        if self.was_restarted {
            f.write_str(" and restarted")?;
        }
        Ok(())
    }
}
