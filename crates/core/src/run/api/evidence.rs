//! Takes the observations of a step for the verdict, and tells it what else has happened.

use std::collections::BTreeSet;

use crate::event::{Failure, Sample};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::stalled::find_expired_limit;
use crate::run::observers::clock::{Clock, micros};
use crate::run::observers::observe::observe;
use crate::run::observers::stalls::Stalls;
use crate::run::search_cache::SearchCache;
use crate::timeline::{Observed, Period};
use crate::verdict::rules::statistics::Begun;
use crate::verdict::rules::trouble::Circumstances;
use crate::verdict::rules::{Fact, FaultClass, Timing, Viewpoint, stalls};

/// Its times are those of its [`Clock`].
#[derive(Clone, Copy)]
pub(crate) struct EvidenceService<'a> {
    pub(super) job: &'a Job<'a>,
    pub(super) scope: &'a Scope,
}

impl<'a> EvidenceService<'a> {
    pub fn clock(self) -> Clock {
        self.job.clock
    }

    pub fn record(self, observed: Observed) {
        self.job.record(&self.scope.step, observed);
    }

    pub(crate) fn add_fact(self, fact: Fact) {
        self.job.recorder.add_fact(&self.scope.step, fact);
    }

    /// Records the result of a step that watches. The engine records those of other checks.
    pub fn observe(self, check: (Viewpoint, Timing), began: u64, result: &Result<(), Failure>) {
        observe(self.job, self.scope, check, began, result);
    }

    /// For a step that counts its own test cases: at least one has run.
    pub(crate) fn mark_tested(self) {
        self.job.tested();
    }

    /// Adds to `met` the indices of the faults that were in force during one of `samples`.
    pub(crate) fn find_overlapping_faults(self, samples: &[Sample], met: &mut BTreeSet<usize>) {
        self.job.recorder.find_overlapping_faults(samples, met);
    }

    /// The moment from which reports count their times.
    pub(crate) fn run_start(self) -> u64 {
        self.clock()
            .now()
            .saturating_sub(micros(self.job.run.started.elapsed()))
    }

    /// Only the experiments of a search have one.
    pub(crate) fn search_cache(self) -> Option<&'a SearchCache> {
        self.job.run.control.search_cache.as_ref()
    }

    /// Only the experiments of a search have one.
    pub(crate) fn work_memory<T: std::any::Any>(self) -> Option<&'a T> {
        self.job.run.control.work_memory.as_deref()?.downcast_ref()
    }

    pub fn stalls(self) -> &'a Stalls {
        &self.job.stalls
    }

    /// The time that stalls have taken from the step's limit, if that is over; otherwise 0.
    pub(crate) fn time_lost_to_stalls(self) -> u64 {
        let limit = find_expired_limit(self.scope, self.clock().now());
        limit.map_or(0, |it| {
            stalls::stalled_time(&self.stalls().since(it.began), it)
        })
    }

    pub(crate) fn was_fault_in_force(self, periods: &[Period]) -> bool {
        self.job
            .recorder
            .read(|evidence| stalls::hit_a_fault(periods, evidence))
    }

    /// What else has happened since a heartbeat or workload `began`.
    pub(crate) fn circumstances(self, began: u64) -> Circumstances {
        let healed = self.job.recorder.read(|evidence| {
            let faults = evidence
                .faults
                .iter()
                .filter(|it| it.class != FaultClass::Converge);
            faults.filter_map(|it| it.until).max().unwrap_or(0)
        });
        Circumstances {
            changes: self.job.recorder.changes_since(began),
            stalls: self.stalls().since(began),
            healed: self.job.ledger.in_force().is_empty().then_some(healed),
        }
    }

    /// The steps that have disturbed the cluster, without the faults that were over when an observer `began`.
    pub(crate) fn disturbances(self, began: u64) -> Vec<Begun> {
        let mut steps = self.job.ledger.begun();
        self.job.recorder.read(|evidence| {
            steps.retain(|step| {
                let spans = || {
                    evidence
                        .faults
                        .iter()
                        .filter(|it| it.text == step.what && it.from <= began)
                };
                let is_over = spans().any(|it| it.from >= step.at)
                    && spans().all(|it| it.until.is_some_and(|end| end <= began));
                !is_over
            });
        });
        steps
    }

    /// Whether this run has set a fault on `instance`, other than one of the network.
    pub(crate) fn has_disturbed(self, instance: &str) -> bool {
        self.job.recorder.read(|evidence| {
            evidence
                .faults
                .iter()
                .any(|it| it.class == FaultClass::Machine && it.concerns(instance))
        })
    }

    /// The observations of all steps since `moment` for which `select` has a value.
    pub(crate) fn select_since<T>(
        self,
        moment: u64,
        select: impl Fn(&Observed) -> Option<T>,
    ) -> Vec<T> {
        self.job.recorder.read(|evidence| {
            let recent = evidence.entries.iter().filter(|entry| entry.at >= moment);
            recent.filter_map(|it| select(&it.observed)).collect()
        })
    }

    /// The names of the faults that were in force at `moment`.
    pub(crate) fn faults_at(self, moment: u64) -> Vec<String> {
        self.job.ledger.at(moment)
    }

    pub(crate) fn has_full_volume(self) -> bool {
        let faults = self.job.ledger.broken();
        faults.iter().any(|entry| entry.fault.fills_volumes())
    }

    /// The time and the text of the last step by which a store could have lost data.
    pub(crate) fn last_change(self) -> Option<(u64, String)> {
        let last_fault = self.job.ledger.begun().pop().map(|it| (it.at, it.what));
        last_fault.max(self.job.recorder.last_change())
    }
}
