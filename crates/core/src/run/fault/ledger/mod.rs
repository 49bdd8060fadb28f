//! The faults of a cluster: what is broken, until it is undone. A fault is on disk before it is set,
//! so that the next command undoes what a killed one left. The file is the cluster's record, which
//! also says how its steps ended and whether its members know each other.

mod entries;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use jiff::Timestamp;

use self::entries::Entries;
use super::requested::RequestedFaults;
use crate::run::fault::entry::{LedgerEntry, describe_fault};
use crate::run::mutex::locked;
use crate::run::observers::clock::Clock;
use crate::run::observers::recorder::Recorder;
use crate::state::{Broken, ClusterRecord, Ended, Error, HeldFaults, Site, StoredFault};
use crate::verdict::rules::statistics::Begun;

/// What is broken in one cluster. An instance without a cluster has an empty ledger, which is never
/// written.
pub(crate) struct Ledger {
    /// `.kitchen`, and the name of the cluster.
    place: Option<(PathBuf, String)>,
    /// Id of this run.
    run: String,
    clock: Clock,
    record: Mutex<ClusterRecord>,
    /// The number of its steps in the archive. `None` if the next write must be of the whole record.
    archived: Mutex<Option<usize>>,
    /// The faults of `record`.
    entries: Entries,
    /// The faults of this run, in the order in which they were set.
    begun: Mutex<Vec<Begun>>,
    /// Numbers of the faults that are being undone.
    undoing: Mutex<Vec<u64>>,
    /// Numbers of the faults that stay in force when the run ends.
    held: Mutex<Vec<u64>>,
    /// The highest number that this run has given to a fault.
    last_id: AtomicU64,
    /// What was broken from each moment on, in microseconds since 1970.
    timeline: Mutex<Vec<(u64, Vec<String>)>>,
}

/// Faults that are being undone, until it is dropped.
pub(crate) struct Undoing<'a> {
    all: &'a Mutex<Vec<u64>>,
    these: Vec<u64>,
}

impl Drop for Undoing<'_> {
    fn drop(&mut self) {
        locked(self.all).retain(|id| !self.these.contains(id));
    }
}

impl Ledger {
    /// That of `cluster` in directory `kitchen` (`.kitchen`), for run `run`. `anew`: all members are
    /// destroyed first, so that a file that cannot be read says nothing that matters.
    pub fn open(
        kitchen: &Path,
        cluster: Option<&str>,
        run: &str,
        anew: bool,
        clock: Clock,
    ) -> Result<Self, Error> {
        let record = match cluster.map(|name| ClusterRecord::read(kitchen, name)) {
            None => ClusterRecord::default(),
            Some(Err(Error::Broken { .. })) if anew => ClusterRecord::default(),
            Some(record) => record?,
        };
        Ok(Self {
            place: cluster.map(|name| (kitchen.into(), name.into())),
            run: run.into(),
            clock,
            entries: Entries::new(&record.broken),
            archived: Mutex::default(),
            record: Mutex::new(record),
            begun: Mutex::default(),
            undoing: Mutex::default(),
            held: Mutex::default(),
            last_id: AtomicU64::new(0),
            timeline: Mutex::default(),
        })
    }

    /// Changes the record, and puts it on disk.
    fn change(&self, change: impl FnOnce(&mut ClusterRecord)) -> Result<(), Error> {
        let Some((kitchen, cluster)) = &self.place else {
            return Ok(());
        };
        let mut record = locked(&self.record);
        let before = record.broken.len();
        change(&mut record);
        self.entries.update(&record.broken);
        if record.broken.len() != before {
            locked(&self.timeline).push((
                self.clock.now(),
                record.broken.iter().take(8).map(describe_fault).collect(),
            ));
        }
        record.run.clone_from(&self.run);
        let mut archived = locked(&self.archived);
        let brief = archived.and_then(|count| record.write_briefly(count, kitchen, cluster).ok());
        *archived = brief;
        if brief.is_none() {
            record.write(kitchen, cluster)?;
            *archived = Some(0);
        }
        Ok(())
    }

    /// Like [`Self::change`], if steps are removed or replaced.
    fn change_steps(&self, change: impl FnOnce(&mut ClusterRecord)) -> Result<(), Error> {
        *locked(&self.archived) = None;
        self.change(change)
    }

    /// Tells the timeline for how long each fault is in the ledger.
    pub fn with_recorder(mut self, recorder: Arc<Recorder>) -> Self {
        self.entries.set_recorder(recorder);
        self
    }

    /// The seed for a random choice: `own`, or if the run `resumes`, that of the run before.
    pub fn choose_seed(&self, own: u32, resumes: bool) -> Result<u32, Error> {
        let stored = locked(&self.record).seed;
        let seed = stored.filter(|_| resumes).unwrap_or(own);
        if stored != Some(seed) {
            self.change(|record| record.seed = Some(seed))?;
        }
        Ok(seed)
    }

    /// Notes on disk what `step` is about to break. `groups` are names of instances.
    pub fn note(
        &self,
        step: &str,
        fault: StoredFault,
        groups: Vec<Vec<String>>,
    ) -> Result<LedgerEntry, Error> {
        let mut broken = Broken {
            id: 0,
            step: step.into(),
            fault,
            groups,
            since: Timestamp::now(),
        };
        self.change(|record| {
            // No number is used twice in a run: a step with `for` may still hold that of a fault that has ended.
            let highest = record.broken.iter().map(|it| it.id).max().unwrap_or(0);
            let highest = highest.max(self.last_id.load(Ordering::Relaxed));
            broken.id = highest.max(locked(&self.begun).len() as u64) + 1;
            self.last_id.store(broken.id, Ordering::Relaxed);
            if let Some(requested) = RequestedFaults::current() {
                requested.add(broken.id);
            }
            record.broken.push(broken.clone());
        })?;
        self.begins(step);
        Ok(LedgerEntry::new(broken))
    }

    /// The fault `id` has turned out to break something else.
    pub fn replace_fault(&self, id: u64, fault: StoredFault) -> Result<(), Error> {
        self.change(|record| {
            if let Some(broken) = record.broken.iter_mut().find(|it| it.id == id) {
                broken.fault = fault;
            }
        })
    }

    /// Notes for heartbeats and workloads that `step` disturbs the cluster now.
    pub fn begins(&self, step: &str) {
        locked(&self.begun).push(Begun {
            at: self.clock.now(),
            what: step.into(),
        });
    }

    /// What is broken, also what is being undone.
    pub fn broken(&self) -> Vec<LedgerEntry> {
        self.entries.list()
    }

    /// Keeps the faults that an earlier `kitchen step` has left in force.
    pub fn load_held(&self) {
        let broken = self.broken();
        if let Some((kitchen, cluster)) = self.place.as_ref().filter(|_| !broken.is_empty()) {
            let stored = HeldFaults::read(kitchen, cluster);
            let held = broken.iter().filter(|fault| stored.contains(fault));
            *locked(&self.held) = held.map(|fault| fault.id).collect();
            // A new fault must not get the number of a held one that has been healed.
            let highest = locked(&self.held).iter().copied().max().unwrap_or(0);
            self.last_id.fetch_max(highest, Ordering::Relaxed);
        }
    }

    /// Keeps all current faults in force, in this run and in later ones.
    pub fn hold_all(&self) -> Result<(), Error> {
        let broken = locked(&self.record).broken.clone();
        if let Some((kitchen, cluster)) = &self.place {
            HeldFaults::write(kitchen, cluster, &broken)?;
        }
        *locked(&self.held) = broken.iter().map(|fault| fault.id).collect();
        Ok(())
    }

    /// Lets the end of the run undo the held faults too.
    pub fn release_held(&self) {
        locked(&self.held).clear();
    }

    /// The faults that stay in force when the run ends, and the others.
    pub fn held_and_transient(&self) -> (Vec<LedgerEntry>, Vec<LedgerEntry>) {
        let held = locked(&self.held).clone();
        let broken = self.broken().into_iter();
        broken.partition(|fault| held.contains(&fault.id))
    }

    /// What is broken and is to stay so.
    pub fn in_force(&self) -> Vec<LedgerEntry> {
        let undoing = locked(&self.undoing).clone();
        let mut broken = self.broken();
        broken.retain(|it| !undoing.contains(&it.id));
        broken
    }

    /// All that keeps an instance from answering: it was switched off or frozen.
    pub fn silences(&self, instance: &str) -> Vec<LedgerEntry> {
        let mut broken = self.broken();
        broken.retain(|it| it.concerns(instance) && it.impact().is_power());
        broken
    }

    /// The first of the [`silences`](Self::silences) of an instance.
    pub fn silenced(&self, instance: &str) -> Option<LedgerEntry> {
        self.silences(instance).into_iter().next()
    }

    /// The first faults that were in force at a moment of this run, in words.
    pub fn at(&self, moment: u64) -> Vec<String> {
        locked(&self.timeline)
            .iter()
            .rfind(|it| it.0 <= moment)
            .map(|it| it.1.clone())
            .unwrap_or_default()
    }

    /// The faults that this run has set.
    pub fn begun(&self) -> Vec<Begun> {
        locked(&self.begun).clone()
    }

    /// Notes that these faults are being undone: they stay on disk until they are, and are in force
    /// no more.
    pub fn undoing(&self, ids: &[u64]) -> Undoing<'_> {
        locked(&self.undoing).extend(ids);
        Undoing {
            all: &self.undoing,
            these: ids.into(),
        }
    }

    /// This fault is to be undone as soon as its member is back.
    pub fn defer(&self, id: u64) {
        locked(&self.undoing).push(id);
    }

    /// The faults of `instance` that wait for it, the latest first.
    pub fn deferred(&self, instance: &str) -> Vec<LedgerEntry> {
        let ids = locked(&self.undoing).clone();
        self.broken()
            .into_iter()
            .rev()
            .filter(|it| {
                ids.contains(&it.id) && it.impact().site().is_some() && it.concerns(instance)
            })
            .collect()
    }

    /// Whether `instance` is off or paused, or its processes are.
    pub fn is_down(&self, instance: &str) -> bool {
        self.broken().iter().any(|it| {
            it.concerns(instance)
                && (it.impact().is_power() || it.impact().site() == Some(Site::Processes))
        })
    }

    /// These faults are undone.
    pub fn strike_off(&self, ids: &[u64]) -> Result<(), Error> {
        locked(&self.undoing).retain(|id| !ids.contains(id));
        self.change(|record| record.broken.retain(|it| !ids.contains(&it.id)))
    }

    /// `instance` is destroyed, and with it what was broken between it and others.
    pub fn strike_off_instance(&self, instance: &str) -> Result<(), Error> {
        self.change(|record| {
            let all = std::mem::take(&mut record.broken).into_iter();
            record.broken = all.filter_map(|it| it.without(instance)).collect();
        })
    }

    /// Whether every living member has heard of all others.
    pub fn all_heard(&self) -> bool {
        locked(&self.record).gossiped
    }

    pub fn set_all_heard(&self, all_heard: bool) -> Result<(), Error> {
        self.change(|record| record.gossiped = all_heard)
    }

    /// A new `test` begins with step `first`, or without any: how it and later steps once ended does
    /// not count any more.
    pub fn begin_with(&self, first: Option<usize>) -> Result<(), Error> {
        self.change_steps(|record| {
            let before = |it: &Ended| first.is_none_or(|first| it.number < first);
            record.steps.retain(before);
        })
    }

    /// The steps that have ended.
    pub fn steps(&self) -> Vec<Ended> {
        locked(&self.record).steps.clone()
    }

    /// The cluster is back at a snapshot after `steps`, and nothing is broken.
    pub fn go_back(&self, steps: Vec<Ended>) -> Result<(), Error> {
        self.change_steps(|record| {
            *record = ClusterRecord {
                steps,
                ..ClusterRecord::default()
            }
        })
    }

    /// Notes how a step ended, for `--resume`.
    pub fn step_ended(&self, ended: Ended) -> Result<(), Error> {
        if let Some((kitchen, cluster)) = &self.place {
            let mut record = locked(&self.record);
            let last = record.last().is_none_or(|last| last.number < ended.number);
            // What is on disk is what this run wrote: numbers grow with every step.
            if last && record.run == self.run && record.add(&ended, kitchen, cluster).is_ok() {
                return Ok(());
            }
        }
        self.change_steps(|record| {
            record.steps.retain(|it| it.number != ended.number);
            record.steps.push(ended);
        })
    }

    /// No member is left, and neither is the record, except for the faults that outlive them.
    pub fn remove(&self) -> Result<(), Error> {
        let Some((kitchen, cluster)) = &self.place else {
            return Ok(());
        };
        let mut record = locked(&self.record);
        let mut broken = std::mem::take(&mut *record).broken;
        broken.retain(Broken::outlives_members);
        self.entries.update(&broken);
        *locked(&self.archived) = None;
        if broken.is_empty() {
            return ClusterRecord::remove(kitchen, cluster);
        }
        record.broken = broken;
        record.write(kitchen, cluster)
    }
}
