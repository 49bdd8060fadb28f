//! What the search asks of a copy of the cluster, and what comes back.

use std::time::Duration;

use tokio::time::Instant;

use super::diagnosis::Attempt;
use super::output::Output;
use super::script::{Line, Phase};
use super::trace::Trace;
use crate::event::Failure;
use crate::timeline::work::Damage;

pub(crate) struct Job {
    pub name: String,
    pub machines: Machines,
    /// They follow the setup.
    pub lines: Vec<Line>,
    /// The file of an earlier run that stands for the setup and the lines.
    pub reproducer: Option<String>,
    /// Whether its steps share what they learn, and leave damaged work to the search. A reproducer stands alone.
    pub is_search: bool,
    /// A port that has closed by itself gets this time to open again.
    pub port_wait: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Machines {
    Same,
    New,
    Removed,
}

pub(crate) enum JobEnd {
    Ran(Box<Observation>),
    /// The job had no lines.
    Done,
    /// The cluster cannot have the lines. Nothing has run.
    Refused(Failure),
    /// The new machines do not work.
    NotSetUp(Failure),
    Cancelled,
}

/// How far a running job is.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    pub phase: Phase,
    /// The start of its step, or the last time at which the check passed steadily.
    pub worked_at: Instant,
    /// See [`Trace::time_of_fault`].
    pub held: Duration,
}

impl Progress {
    pub fn new(now: Instant) -> Self {
        Self {
            phase: Phase::Setup,
            worked_at: now,
            held: Duration::ZERO,
        }
    }

    /// The time for which it has only waited for the cluster.
    pub fn waited(&self, now: Instant) -> Duration {
        if self.phase < Phase::Watch {
            return Duration::ZERO;
        }
        now - self.worked_at
    }
}

/// One run.
pub(crate) struct Observation {
    /// Its name in the record.
    pub subject: String,
    pub trace: Trace,
    pub output: Output,
    /// A caveat, if the workstation was overloaded for most of the time.
    pub overload: Option<String>,
    pub began: Instant,
    pub fault_began: Option<Instant>,
    pub ended: Instant,
    pub writes: Writes,
    /// The cures that were tried after its failure.
    pub attempts: Vec<Attempt>,
}

impl Observation {
    pub fn empty(now: Instant) -> Self {
        Self {
            subject: String::new(),
            trace: Trace::default(),
            output: Output::default(),
            overload: None,
            began: now,
            fault_began: None,
            ended: now,
            writes: Writes::default(),
            attempts: Vec::new(),
        }
    }

    /// The end of its last fault, or the last change of a member.
    pub fn calm_since(&self) -> Instant {
        self.ended - self.trace.measure_calm().min(self.ended - self.began)
    }
}

/// What the last reads have shown of all writes that the search has made on these machines.
#[derive(Clone, Default)]
pub(crate) struct Writes {
    /// The oldest piece comes first.
    pub damage: Vec<Damage>,
    /// The lines of each `read`.
    pub lengths: Vec<usize>,
    pub read_at: Option<Instant>,
    /// When a missing piece last appeared.
    pub repaired_at: Option<Instant>,
}
