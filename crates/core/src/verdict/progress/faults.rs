//! What a cluster is put through: faults from when they are in force to when they are healed, and
//! heartbeats with what has come of them so far.

use crate::event::{EventKind, Place};
use crate::verdict::faults::{Fault, Heartbeat};
use crate::verdict::part::seconds;
use jiff::Timestamp;

/// Faults and heartbeats of a subject, each in the order in which they began.
#[derive(Clone, Debug, Default)]
pub struct FaultsAndHeartbeats {
    pub faults: Vec<Fault>,
    /// The number that events give to each of `faults`, in the same order.
    fault_numbers: Vec<u64>,
    /// Heartbeats; one that is tried again is another.
    pub heartbeats: Vec<LiveHeartbeat>,
    /// The evidence: histories of workloads, and files of members.
    pub files: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct LiveHeartbeat {
    /// Until it has finished, only the counts are set.
    pub result: Heartbeat,
    /// How long the last answer took, in microseconds; none while questions are lost.
    pub last: Option<u64>,
}

impl FaultsAndHeartbeats {
    /// Takes an event into account; `title` is that of its step.
    pub fn event(&mut self, at: Timestamp, kind: &EventKind, title: Option<&str>) {
        match kind {
            EventKind::FaultSet {
                place,
                fault,
                what,
                members,
                took,
            } => {
                self.fault_numbers.push(*fault);
                self.faults.push(Fault {
                    what: what.clone(),
                    step: place.step.clone(),
                    members: members.clone(),
                    set: at,
                    took: seconds(*took),
                    healed: None,
                });
            }
            EventKind::Collected { path, .. } => self.files.push(path.clone()),
            EventKind::FaultHealed { fault, .. } => {
                let mut numbered = self.faults.iter_mut().zip(&self.fault_numbers);
                let open = numbered.rfind(|(set, number)| set.healed.is_none() && *number == fault);
                if let Some((open, _)) = open {
                    open.healed = Some(at);
                }
            }
            EventKind::HeartbeatSampled { place, samples } => {
                let heartbeat = self.heartbeat(place, title);
                for sample in samples {
                    heartbeat.result.count_sample(sample);
                    heartbeat.last = sample.error.is_none().then_some(sample.took);
                }
            }
            EventKind::HeartbeatFinished { place, summary } => {
                self.heartbeat(place, title).result.finish(summary);
            }
            _ => {}
        }
    }

    /// Index of the heartbeat that goes on at `place`.
    pub fn current(&self, place: &Place) -> Option<usize> {
        self.heartbeats.iter().rposition(|heartbeat| {
            let result = &heartbeat.result;
            !result.finished && result.step == place.step && result.instance == place.instance
        })
    }

    /// The heartbeat that goes on at `place`; a new one where none does.
    fn heartbeat(&mut self, place: &Place, title: Option<&str>) -> &mut LiveHeartbeat {
        let index = self.current(place).unwrap_or_else(|| {
            let result = Heartbeat {
                title: title.unwrap_or("heartbeat").into(),
                step: place.step.clone(),
                instance: place.instance.clone(),
                ..Heartbeat::default()
            };
            self.heartbeats.push(LiveHeartbeat { result, last: None });
            self.heartbeats.len() - 1
        });
        &mut self.heartbeats[index]
    }
}
