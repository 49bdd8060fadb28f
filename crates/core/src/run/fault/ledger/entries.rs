//! Keeps the typed faults in step with the stored ones, and tells the timeline when each comes and goes.

use std::sync::{Arc, Mutex};

use crate::run::fault::entry::LedgerEntry;
use crate::run::mutex::locked;
use crate::run::observers::recorder::Recorder;
use crate::state::Broken;
use crate::timeline::Observed;
use crate::timeline::members::Means;

pub(super) struct Entries {
    current: Mutex<Vec<LedgerEntry>>,
    recorder: Option<Arc<Recorder>>,
}

impl Entries {
    pub fn new(stored: &[Broken]) -> Self {
        Self {
            current: Mutex::new(stored.iter().cloned().map(LedgerEntry::new).collect()),
            recorder: None,
        }
    }

    /// Also records the faults that earlier commands have left.
    pub fn set_recorder(&mut self, recorder: Arc<Recorder>) {
        self.recorder = Some(recorder);
        for entry in self.list() {
            self.record_start(&entry);
        }
    }

    pub fn list(&self) -> Vec<LedgerEntry> {
        locked(&self.current).clone()
    }

    /// Reads only the faults that are new or have changed.
    pub fn update(&self, stored: &[Broken]) {
        let mut current = locked(&self.current);
        let mut former = std::mem::take(&mut *current);
        for broken in stored {
            if let Some(index) = former.iter().position(|entry| entry.stored == *broken) {
                current.push(former.remove(index));
            } else {
                let entry = LedgerEntry::new(broken.clone());
                self.record_start(&entry);
                current.push(entry);
            }
        }
        for entry in former {
            self.record(Observed::ActionEnded {
                members: entry.groups.concat(),
                means: Means::Fault(entry.fault.harm()),
            });
        }
    }

    fn record_start(&self, entry: &LedgerEntry) {
        self.record(Observed::ActionBegan {
            members: entry.groups.concat(),
            means: Means::Fault(entry.fault.harm()),
        });
    }

    fn record(&self, observed: Observed) {
        if let Some(recorder) = &self.recorder {
            recorder.record(&[], observed);
        }
    }
}
