//! The faults of a cluster: what is broken, until it is undone. A fault is on disk before it is set,
//! so that the next command undoes what a killed one left. The file is the cluster's record, which
//! also says how its steps ended and whether its members know each other.

use std::borrow::Borrow;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use jiff::Timestamp;

use super::requested::RequestedFaults;
use crate::run::fault::entry::{LedgerEntry, ReadFault};
use crate::run::mutex::locked;
use crate::run::observers::clock::Clock;
use crate::run::observers::recorder::Recorder;
use crate::state::{Broken, ClusterRecord, Damage, Ended, Error, HeldFaults, Site};
use crate::timeline::Observed;
use crate::timeline::members::Means;
pub(in crate::run) use crate::verdict::rules::statistics::Begun;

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
    entries: Mutex<Vec<LedgerEntry>>,
    read_fault: ReadFault,
    recorder: Option<Arc<Recorder>>,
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

/// A fault and its members, for messages.
pub(crate) fn named(broken: &Broken) -> String {
    format!("`{}` on {}", broken.step, broken.members())
}

/// What is still in force, in a sentence; none where nothing is.
pub(crate) fn left(broken: &[impl Borrow<Broken>]) -> Option<String> {
    let all: Vec<String> = broken.iter().map(|fault| named(fault.borrow())).collect();
    (!all.is_empty()).then(|| format!("Still in force: {}.", all.join("; ")))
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
        read_fault: ReadFault,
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
            entries: Mutex::new(record.broken.iter().cloned().map(read_fault).collect()),
            read_fault,
            recorder: None,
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
        self.update_entries(&record.broken);
        if record.broken.len() != before {
            locked(&self.timeline).push((
                self.clock.now(),
                record.broken.iter().take(8).map(named).collect(),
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
        self.recorder = Some(recorder);
        for entry in self.broken() {
            self.record_action(&entry, true);
        }
        self
    }

    fn update_entries(&self, stored: &[Broken]) {
        let mut entries = locked(&self.entries);
        let mut former = std::mem::take(&mut *entries);
        for broken in stored {
            if let Some(index) = former.iter().position(|entry| entry.stored == *broken) {
                entries.push(former.remove(index));
            } else {
                let entry = (self.read_fault)(broken.clone());
                self.record_action(&entry, true);
                entries.push(entry);
            }
        }
        for entry in &former {
            self.record_action(entry, false);
        }
    }

    fn record_action(&self, entry: &LedgerEntry, has_begun: bool) {
        let members = entry.groups.concat();
        let means = Means::Fault(entry.fault.harm());
        match &self.recorder {
            Some(recorder) if has_begun => {
                recorder.record(&[], Observed::ActionBegan { members, means });
            }
            Some(recorder) => recorder.record(&[], Observed::ActionEnded { members, means }),
            None => {}
        }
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
        what: Damage,
        groups: Vec<Vec<String>>,
    ) -> Result<LedgerEntry, Error> {
        let mut broken = Broken {
            id: 0,
            step: step.into(),
            what,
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
        Ok((self.read_fault)(broken))
    }

    /// The fault `id` has turned out to break something else.
    pub fn replace_damage(&self, id: u64, what: Damage) -> Result<(), Error> {
        self.change(|record| {
            if let Some(broken) = record.broken.iter_mut().find(|it| it.id == id) {
                broken.what = what;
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
        locked(&self.entries).clone()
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
        self.update_entries(&broken);
        *locked(&self.archived) = None;
        if broken.is_empty() {
            return ClusterRecord::remove(kitchen, cluster);
        }
        record.broken = broken;
        record.write(kitchen, cluster)
    }
}

#[cfg(test)]
mod tests {
    use std::slice::from_ref;

    use super::*;
    use crate::compat::stored::read_fault;

    fn open(kitchen: &Path) -> Ledger {
        Ledger::open(
            kitchen,
            Some("shop"),
            "run",
            false,
            Clock::start(),
            read_fault,
        )
        .unwrap()
    }

    fn on_disk(kitchen: &Path) -> ClusterRecord {
        ClusterRecord::read(kitchen, "shop").unwrap()
    }

    fn names(groups: &[&[&str]]) -> Vec<Vec<String>> {
        let group = |group: &&[&str]| group.iter().map(|it| (*it).to_owned()).collect();
        groups.iter().map(group).collect()
    }

    #[test]
    fn a_fault_is_on_disk_from_before_it_is_set_until_it_is_undone() {
        let kitchen = tempfile::tempdir().unwrap();
        let ledger = open(kitchen.path());
        let off = ledger.note("stop web", Damage::Off, names(&[&["web"]]));
        let cut = ledger.note(
            "partition web | db",
            Damage::Cut,
            names(&[&["web"], &["db"]]),
        );
        let (off, cut) = (off.unwrap(), cut.unwrap());
        assert_ne!(off.id, cut.id);
        assert_eq!(
            on_disk(kitchen.path()).broken,
            [off.stored.clone(), cut.stored.clone()]
        );
        let begun: Vec<String> = ledger.begun().into_iter().map(|it| it.what).collect();
        assert_eq!(begun, ["stop web", "partition web | db"]);
        let undoing = ledger.undoing(&[cut.id]);
        assert!(matches!(&ledger.in_force()[..], [only] if only.stored == off.stored));
        assert_eq!(
            on_disk(kitchen.path()).broken.len(),
            2,
            "it is not undone yet"
        );
        drop(undoing);
        assert_eq!(ledger.in_force().len(), 2, "it could not be undone");
        ledger.strike_off(&[cut.id]).unwrap();
        assert_eq!(on_disk(kitchen.path()).broken, from_ref(&off.stored));
        // The next command finds it.
        assert_eq!(
            open(kitchen.path()).silenced("web").unwrap().stored,
            off.stored
        );
        assert!(ledger.silenced("db").is_none());
    }

    #[test]
    fn what_was_between_a_destroyed_instance_and_others_is_broken_no_more() {
        let kitchen = tempfile::tempdir().unwrap();
        let ledger = open(kitchen.path());
        ledger
            .note("cut", Damage::Cut, names(&[&["web"], &["db", "lb"]]))
            .unwrap();
        ledger.strike_off_instance("db").unwrap();
        assert_eq!(ledger.broken()[0].groups, names(&[&["web"], &["lb"]]));
        ledger.strike_off_instance("web").unwrap();
        assert_eq!(on_disk(kitchen.path()).broken, []);
    }

    #[test]
    fn steps_are_kept_by_number_and_forgotten_where_a_test_begins_anew() {
        let ended = |number, passed| Ended {
            inputs: String::new(),
            number,
            title: format!("step {number}"),
            passed,
            error: None,
        };
        let kitchen = tempfile::tempdir().unwrap();
        let ledger = open(kitchen.path());
        for (number, passed) in [(1, true), (2, false), (3, true), (2, true)] {
            ledger.step_ended(ended(number, passed)).unwrap();
        }
        let steps = [ended(1, true), ended(3, true), ended(2, true)];
        assert_eq!(on_disk(kitchen.path()).steps, steps);
        open(kitchen.path()).begin_with(Some(3)).unwrap();
        let before = [ended(1, true), ended(2, true)];
        assert_eq!(on_disk(kitchen.path()).steps, before);
    }

    #[test]
    fn an_instance_without_a_cluster_has_no_file() {
        let kitchen = tempfile::tempdir().unwrap();
        let ledger = Ledger::open(
            kitchen.path(),
            None,
            "run",
            false,
            Clock::start(),
            read_fault,
        )
        .unwrap();
        ledger.set_all_heard(true).unwrap();
        ledger.remove().unwrap();
        assert!(!ledger.all_heard());
        assert_eq!(std::fs::read_dir(kitchen.path()).unwrap().count(), 0);
    }

    #[test]
    fn a_file_that_cannot_be_read_stops_all_but_a_new_beginning() {
        let kitchen = tempfile::tempdir().unwrap();
        std::fs::create_dir(kitchen.path().join("clusters")).unwrap();
        std::fs::write(kitchen.path().join("clusters/shop.yml"), "broken: [").unwrap();
        let open = |anew| {
            Ledger::open(
                kitchen.path(),
                Some("shop"),
                "run",
                anew,
                crate::run::observers::clock::Clock::start(),
                read_fault,
            )
        };
        assert!(open(false).is_err());
        assert!(open(true).unwrap().broken().is_empty());
    }

    #[test]
    fn faults_between_many_steps_rewrite_only_a_short_record() {
        let kitchen = tempfile::tempdir().unwrap();
        let ledger = open(kitchen.path());
        for number in 1..=330 {
            let ended = Ended {
                number,
                title: "verify".into(),
                passed: true,
                inputs: String::new(),
                error: None,
            };
            ledger.step_ended(ended).unwrap();
            if number % 20 == 0 {
                ledger.set_all_heard(true).unwrap();
            }
        }
        let text = std::fs::read_to_string(kitchen.path().join("clusters/shop.yml")).unwrap();
        assert!(text.lines().count() < 120, "{text}");
        assert_eq!(ledger.steps().len(), 330);
        assert_eq!(on_disk(kitchen.path()).steps, ledger.steps());
        let resumed = open(kitchen.path());
        resumed.begin_with(Some(151)).unwrap();
        resumed.set_all_heard(false).unwrap();
        assert_eq!(on_disk(kitchen.path()).steps, ledger.steps()[..150]);
    }
}
