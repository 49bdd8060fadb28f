//! A timeline, arranged for the questions of the rules. A run and `report --judge` fill it in the same way.

use super::members::tracks::Tracks;
pub(crate) use super::spans::{FaultSpan, Observation};
use crate::timeline::outline::Outline;
use crate::timeline::traffic::FaultProperties;
use crate::timeline::{Entry, Observed};

#[derive(Default)]
pub(crate) struct Evidence {
    pub plan: Outline,
    /// Faults and converges, in the order in which they began.
    pub faults: Vec<FaultSpan>,
    /// One for each attempt of a check that counts.
    pub observations: Vec<Observation>,
    pub members: Tracks,
    /// The entries that no other field holds.
    pub entries: Vec<Entry>,
    /// The number of all entries.
    pub count: usize,
}

impl Evidence {
    /// `store` gets the entry with the fields that the verdict has filled in.
    pub fn add(&mut self, mut entry: Entry, store: impl FnOnce(&Entry)) {
        self.count += 1;
        self.members.add(&mut entry);
        store(&entry);
        match entry.observed {
            Observed::Plan(plan) => self.plan = *plan,
            Observed::Step(step) => {
                self.plan.steps.insert(entry.step, step);
            }
            Observed::SpanBegan {
                text,
                class,
                groups,
                properties,
            } => {
                self.faults.push(FaultSpan {
                    step: entry.step,
                    text,
                    class,
                    groups,
                    from: entry.at,
                    undo_began: None,
                    until: None,
                    properties: FaultProperties {
                        index: self.faults.len(),
                        ..properties
                    },
                });
            }
            Observed::SpanEnding { index } => {
                if let Some(fault) = self.faults.get_mut(index) {
                    fault.undo_began.get_or_insert(entry.at);
                }
            }
            Observed::SpanEnded { index } => {
                if let Some(fault) = self.faults.get_mut(index) {
                    fault.until = Some(entry.at);
                }
            }
            Observed::Check(ref mut check) => {
                self.observations.push(Observation {
                    step: entry.step.clone(),
                    viewpoint: check.viewpoint.clone(),
                    timing: check.timing.clone(),
                    began: check.began,
                    ended: entry.at,
                    failure: (!check.passed).then(|| check.output.take().unwrap_or_default()),
                    properties: check.properties.clone(),
                });
                // A discarded attempt still explains its packets.
                self.entries.push(entry);
            }
            Observed::Discarded { began } => self
                .observations
                .retain(|check| check.began < began || !check.step.starts_with(&entry.step)),
            Observed::Member(_)
            | Observed::ActionBegan { .. }
            | Observed::ActionEnded { .. }
            | Observed::ReadyHeld { .. }
            | Observed::Connected { .. } => {}
            _ => self.entries.push(entry),
        }
    }
}
