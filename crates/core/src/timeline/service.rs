//! What heartbeats and workloads have measured. Times are microseconds, and moments count from 1970.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    pub began: u64,
    pub ended: u64,
}

impl Period {
    pub fn new(began: u64, ended: u64) -> Self {
        Self { began, ended }
    }

    pub fn length(self) -> u64 {
        self.ended.saturating_sub(self.began)
    }

    pub fn overlaps(self, other: Self) -> bool {
        self.began <= other.ended && other.began <= self.ended
    }

    /// The length of the time that is in both.
    pub(crate) fn shared_time(self, other: Self) -> u64 {
        Self::new(self.began.max(other.began), self.ended.min(other.ended)).length()
    }
}

/// The measurements of a heartbeat or workload that has passed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Availability {
    pub began: u64,
    pub requests: u64,
    /// The longest time between two requests.
    pub interval: u64,
    /// The longest outage that the step allows: 0 if no request may be lost, `None` for any.
    pub max_outage: Option<u64>,
    /// Whether another step or a fault changed the cluster meanwhile.
    pub has_changes: bool,
    /// The length of the stalls that could hide a missed limit.
    pub unobserved: u64,
    pub unsteady: Option<Unsteady>,
}

/// Losses that went on for longer than `max_outage`, or until the end.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Unsteady {
    /// The kind of operation of a workload.
    pub operation: Option<String>,
    #[serde(flatten)]
    pub period: Period,
    pub requests: u64,
    pub lost: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NamedOperation {
    #[serde(flatten)]
    pub period: Period,
    pub text: String,
}

/// The measurements of a check that was repeated until it was steady.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Repetitions {
    pub began: u64,
    pub runs: u32,
    pub failures: u32,
    /// The failures that followed a pass.
    pub relapses: u32,
    /// The length of the slowest run.
    pub slowest: u64,
    /// The start of the first run that failed.
    pub first_failure: Option<u64>,
    /// The start of the passes at its end.
    pub passing_since: Option<u64>,
    /// The end of the first of these passes, which may have waited for the recovery.
    pub recovered_at: Option<u64>,
    pub last_error: Option<String>,
    /// Whether the last run reached its time limit.
    pub has_hung: bool,
    pub passed: bool,
}
