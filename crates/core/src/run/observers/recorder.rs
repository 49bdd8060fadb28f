//! The one way into the timeline of a job. Each entry goes to the file and to the verdict.

use std::collections::{BTreeSet, HashMap};
use std::hash::RandomState;
use std::sync::{Arc, Mutex, MutexGuard};

use super::clock::Clock;
use crate::event::Sample;
use crate::run::fault::entry::LedgerEntry;
use crate::run::mutex::locked;
use crate::timeline::checks::{Fact, Timing};
use crate::timeline::traffic::FaultClass;
use crate::timeline::{Entry, Observed, Timeline};
use crate::verdict::rules::evidence::Evidence;

pub(crate) struct Recorder {
    clock: Clock,
    file: Arc<Timeline>,
    subject: String,
    /// Hashes the identities of checks. Its random key keeps a stored hash from betraying a secret.
    pub hasher: RandomState,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    evidence: Evidence,
    /// The index in the evidence of each fault, by its number in the ledger.
    spans: HashMap<u64, usize>,
    /// The numbers of the faults without `for`, with the step that set them.
    untimed: Vec<(Vec<usize>, u64)>,
    /// When the last step that could lose data began or ended, and its text.
    last_change: Option<(u64, String)>,
    /// When each of those steps began or ended.
    changes: Vec<u64>,
}

impl Recorder {
    pub fn new(clock: Clock, file: Arc<Timeline>, subject: &str) -> Self {
        Self {
            clock,
            file,
            subject: subject.into(),
            hasher: RandomState::new(),
            state: Mutex::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// Calls `read` with everything that was observed so far.
    pub fn read<T>(&self, read: impl FnOnce(&Evidence) -> T) -> T {
        read(&self.state().evidence)
    }

    /// Adds an observation of an earlier moment.
    pub fn add(&self, entry: Entry) {
        self.state()
            .evidence
            .add(entry, |entry| self.file.append(&self.subject, entry));
    }

    pub fn record(&self, step: &[usize], observed: Observed) {
        self.add(Entry {
            at: self.clock.now(),
            step: step.to_vec(),
            observed,
        });
    }

    /// `span` is an [`Observed::SpanBegan`].
    pub fn fault_set(&self, broken: &LedgerEntry, step: &[usize], span: Observed) {
        let index = self.read(|evidence| evidence.faults.len());
        self.state().spans.insert(broken.id, index);
        self.record(step, span);
    }

    /// Returns the index of the span.
    pub fn converge_began(&self, step: &[usize], text: &str) -> usize {
        let index = self.read(|evidence| evidence.faults.len());
        let span = Observed::SpanBegan {
            text: text.into(),
            class: FaultClass::Converge,
            groups: Vec::new(),
            properties: Default::default(),
        };
        self.record(step, span);
        index
    }

    pub fn has_waited_for(&self, instance: &str) -> bool {
        self.state().evidence.observations.iter().any(|it| {
            it.timing == Timing::LastProbe && it.viewpoint.observer.as_deref() == Some(instance)
        })
    }

    /// The step of this run that has set the fault.
    pub fn step_of(&self, broken: &LedgerEntry) -> Option<Vec<usize>> {
        let state = self.state();
        Some(
            state.evidence.faults[*state.spans.get(&broken.id)?]
                .step
                .clone(),
        )
    }

    pub fn undo_began(&self, faults: &[LedgerEntry]) {
        for index in faults.iter().filter_map(|fault| self.span_of(fault)) {
            self.record(&[], Observed::SpanEnding { index });
        }
    }

    pub fn fault_undone(&self, broken: &LedgerEntry) {
        if let Some(index) = self.span_of(broken) {
            self.record(&[], Observed::SpanEnded { index });
        }
    }

    fn span_of(&self, broken: &LedgerEntry) -> Option<usize> {
        self.state().spans.get(&broken.id).copied()
    }

    pub fn add_untimed_faults(&self, step: &[usize], ids: &[u64]) {
        self.state()
            .untimed
            .extend(ids.iter().map(|id| (step.to_vec(), *id)));
    }

    /// Forgets and returns the faults without `for` that were set in or below these steps.
    pub fn take_untimed_faults(&self, steps: &[&[usize]]) -> Vec<u64> {
        let mut state = self.state();
        let taken = state.untimed.extract_if(.., |(path, _)| {
            steps.iter().any(|step| path.starts_with(step))
        });
        taken.map(|(_, id)| id).collect()
    }

    /// Adds to `met` the indices of the faults that were in force during one of the requests.
    pub fn find_overlapping_faults(&self, samples: &[Sample], met: &mut BTreeSet<usize>) {
        let interval =
            |sample: &Sample| (sample.planned + sample.late, sample.planned + sample.took);
        let Some(whole) = samples
            .iter()
            .map(interval)
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
        else {
            return;
        };
        for (index, span) in self.state().evidence.faults.iter().enumerate() {
            let overlaps = |(began, ended)| span.overlaps(began, ended);
            if overlaps(whole)
                && !met.contains(&index)
                && samples.iter().map(interval).any(overlaps)
            {
                met.insert(index);
            }
        }
    }

    pub fn add_fact(&self, step: &[usize], fact: Fact) {
        self.record(step, Observed::Fact { fact });
    }

    pub fn record_change(&self, text: &str) {
        let (mut state, now) = (self.state(), self.clock.now());
        state.last_change = Some((now, text.into()));
        state.changes.push(now);
    }

    /// The moments after `since` at which a fault or a changing step began or ended, in order.
    pub fn changes_since(&self, since: u64) -> Vec<u64> {
        let state = self.state();
        let faults = state.evidence.faults.iter();
        let faults = faults
            .flat_map(|it| [Some(it.from), it.undo_began, it.until])
            .flatten();
        let all = faults.chain(state.changes.iter().copied());
        let mut changes = Vec::from_iter(all.filter(|at| *at > since));
        changes.sort_unstable();
        changes
    }

    pub fn last_change(&self) -> Option<(u64, String)> {
        self.state().last_change.clone()
    }
}
