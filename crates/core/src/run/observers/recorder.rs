//! Collects the evidence of one job. The engine and the checks write here, and the verdict reads it.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard};

use super::clock::Clock;
use crate::event::Sample;
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::link_effect::PeerSet;
use crate::run::mutex::locked;
use crate::timeline::Entry;
use crate::verdict::rules::{Evidence, Fact, FaultClass, FaultSpan, Observation, Timing};

pub(crate) struct Recorder {
    clock: Clock,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    evidence: Evidence,
    timeline: Vec<Entry>,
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
    pub fn new(clock: Clock) -> Self {
        Self {
            clock,
            state: Mutex::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// Calls `read` with everything that was observed so far.
    pub fn read<T>(&self, read: impl FnOnce(&Evidence, &[Entry]) -> T) -> T {
        let state = self.state();
        read(&state.evidence, &state.timeline)
    }

    pub fn add_entry(&self, entry: Entry) {
        self.state().timeline.push(entry);
    }

    /// Returns the index of the span.
    pub fn fault_set(&self, broken: &LedgerEntry, step: &[usize]) -> usize {
        let class = match broken.link_effect().map(|it| it.peers) {
            Some(PeerSet::NameServers) => FaultClass::Dns,
            Some(_) => FaultClass::Network,
            None => FaultClass::Machine,
        };
        let index = self.begin_span(step, &broken.step, class, broken.groups.clone());
        self.state().spans.insert(broken.id, index);
        index
    }

    /// Returns the index of the span, for [`Recorder::converge_ended`].
    pub fn converge_began(&self, step: &[usize], text: &str) -> usize {
        self.begin_span(step, text, FaultClass::Converge, Vec::new())
    }

    fn begin_span(
        &self,
        step: &[usize],
        text: &str,
        class: FaultClass,
        groups: Vec<Vec<String>>,
    ) -> usize {
        let faults = &mut self.state().evidence.faults;
        faults.push(FaultSpan {
            step: step.to_vec(),
            text: text.into(),
            class,
            groups,
            from: self.clock.now(),
            undo_began: None,
            until: None,
        });
        faults.len() - 1
    }

    pub fn converge_ended(&self, index: usize) {
        if let Some(span) = self.state().evidence.faults.get_mut(index) {
            span.until = Some(self.clock.now());
        }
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
        for broken in faults {
            self.update_span(broken, |span, now| {
                span.undo_began = span.undo_began.or(Some(now));
            });
        }
    }

    pub fn fault_undone(&self, broken: &LedgerEntry) {
        self.update_span(broken, |span, now| span.until = Some(now));
    }

    fn update_span(&self, broken: &LedgerEntry, update: impl FnOnce(&mut FaultSpan, u64)) {
        let mut state = self.state();
        if let Some(index) = state.spans.get(&broken.id).copied() {
            update(&mut state.evidence.faults[index], self.clock.now());
        }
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

    pub fn observe(&self, observation: Observation) {
        self.state().evidence.observations.push(observation);
    }

    pub fn add_fact(&self, step: &[usize], fact: Fact) {
        self.state().evidence.facts.push((step.to_vec(), fact));
    }

    /// An attempt of `step` that began at `since` has failed and is repeated, so it proves nothing.
    pub fn discard_attempt(&self, step: &[usize], since: u64) {
        self.state()
            .evidence
            .observations
            .retain(|it| it.began < since || !it.step.starts_with(step));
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
