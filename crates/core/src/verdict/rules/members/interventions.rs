//! The steps and faults that have acted on one member, and what each of them can cause.

use crate::timeline::Period;
use crate::timeline::members::{Change, Harm, Means};

/// A change within this many microseconds after a step is that step's: a signal needs a moment.
const GRACE: u64 = 500_000;

#[derive(Clone, Copy)]
pub(super) struct Intervention {
    pub means: Means,
    pub began: u64,
    /// `u64::MAX` while it lasts.
    pub ended: u64,
}

#[derive(Default)]
pub(super) struct Interventions {
    running: Vec<Intervention>,
    /// In the order of their ends.
    ended: Vec<Intervention>,
}

impl Interventions {
    pub fn begin(&mut self, means: Means, began: u64) {
        self.running.push(Intervention {
            means,
            began,
            ended: u64::MAX,
        });
    }

    pub fn end(&mut self, means: Means, ended: u64) {
        if let Some(index) = self
            .running
            .iter()
            .position(|running| running.means == means)
        {
            self.ended.push(Intervention {
                ended,
                ..self.running.remove(index)
            });
        }
    }

    /// A signal excuses nothing once its program is back, although its fault lasts until it is undone.
    pub fn end_signals(&mut self, ended: u64) {
        let signal = Means::Fault(Harm::Kills);
        while self.running().any(|means| means == signal) {
            self.end(signal, ended);
        }
    }

    pub fn running(&self) -> impl Iterator<Item = Means> {
        self.running.iter().map(|running| running.means)
    }

    /// Those that can have had their effect within `period`.
    pub fn during(&self, period: Period) -> impl Iterator<Item = Intervention> {
        let first = self
            .ended
            .partition_point(|past| past.ended.saturating_add(GRACE) < period.began);
        let candidates = self.running.iter().chain(&self.ended[first..]).copied();
        candidates.filter(move |candidate| candidate.began <= period.ended)
    }
}

impl Means {
    pub(super) fn is_fault(self) -> bool {
        matches!(self, Self::Fault(_))
    }

    /// Whether it is a fault that can keep its member from answering.
    pub(super) fn is_outage(self) -> bool {
        self.is_fault() && self != Self::Fault(Harm::Slows)
    }

    pub(super) fn can_end_programs(self) -> bool {
        self.can_cause(Change::Ended(None))
    }

    pub(super) fn can_cause(self, change: Change) -> bool {
        match self {
            Self::Driver | Self::Fault(Harm::SwitchesOff | Harm::Any) => true,
            Self::Fault(Harm::Kills) => !matches!(change, Change::Removed | Change::Paused),
            Self::Check | Self::Provisioner | Self::Fault(Harm::Starves) => {
                !change.is_from_outside()
            }
            Self::Fault(Harm::Freezes) => {
                matches!(change, Change::FirstSeen | Change::Paused | Change::Started)
            }
            Self::Fault(Harm::Cuts | Harm::Slows) => false,
        }
    }
}
