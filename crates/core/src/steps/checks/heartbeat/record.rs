//! Samples on their way: they are counted, and reported in lots.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use super::keys::{Heartbeat, Probe};
use crate::event::Sample;
use crate::step::clock::micros;
use crate::step::*;
use crate::timeline::Period;
use crate::verdict::rules::heartbeat::{Limits, awaits_steadiness, can_still_pass, demands};
use crate::verdict::rules::stalls::AFTERMATH;
use crate::verdict::rules::statistics::Statistics;

/// Samples are reported in lots of at most so many, at least so often.
const LOT: usize = 500;
pub(crate) const OFTEN: Duration = Duration::from_secs(1);
/// Microseconds between two checks whether the answers are steady again. Each reads all outages.
pub(crate) const RECHECK: u64 = 100_000;
/// The wait for steady answers leaves this much of a time limit to the last requests.
const RESERVE: Duration = Duration::from_secs(10);

/// Whether a heartbeat or workload may go on after its steps, to see steady answers.
pub(crate) fn has_spare_time(scope: &Scope) -> bool {
    scope
        .enough
        .as_ref()
        .is_none_or(|it| !it.failed.is_cancelled())
        && scope
            .deadline
            .is_none_or(|it| Instant::now() + RESERVE < it)
}

/// What is counted, and where it is reported.
pub(crate) struct Record<'a> {
    pub evidence: EvidenceService<'a>,
    pub events: ReportService<'a>,
    pub statistics: Statistics,
    /// The number of requests with an answer, for a reader beside the step.
    pub answered: Arc<AtomicU64>,
    pub lot: Vec<Sample>,
    /// The indices of the faults that were in force during a request.
    pub met_faults: BTreeSet<usize>,
    /// From this moment on, the heartbeat only waits for one more answer.
    pub over: Option<u64>,
    /// Whether that answer has come.
    pub has_final_answer: bool,
    pub began: u64,
    /// Set if it ends early, so that the run can hold during the outage.
    pub early_failure: Option<Failure>,
    scope: &'a Scope,
    /// From the first to the last check for steady answers, and whether they are still awaited.
    settling: Option<(Period, bool)>,
}

impl<'a> Record<'a> {
    pub fn new(cx: StepContext<'a>, statistics: Statistics) -> Self {
        Self {
            evidence: cx.evidence(),
            events: cx.report(),
            statistics,
            answered: Arc::default(),
            lot: Vec::new(),
            met_faults: BTreeSet::new(),
            over: None,
            has_final_answer: false,
            began: cx.evidence().clock().now(),
            early_failure: None,
            scope: cx.scope,
            settling: None,
        }
    }

    /// Adds a sample of `beat`. Returns whether the heartbeat can end, because its result is known.
    pub(crate) async fn add_and_check_end(&mut self, sample: Sample, beat: &Heartbeat) -> bool {
        let is_final = self.over.is_some_and(|over| sample.planned >= over);
        self.has_final_answer |= is_final && sample.error.is_none();
        self.report_delays(&sample, beat);
        self.add(sample).await;
        if self.scope.hold.is_armed()
            && !self.scope.may_fail
            && let Some(failure) = self.find_certain_failure(beat)
        {
            self.scope.prepare_hold(&failure);
            self.early_failure = Some(failure);
        }
        self.early_failure.is_some()
            || (is_final && (self.is_complete(beat) || !self.can_still_pass(beat)))
    }

    /// A failure that no later answer can repair. Latencies, and a lack of any answer, can still change.
    fn find_certain_failure(&self, beat: &Heartbeat) -> Option<Failure> {
        if self.can_still_pass(beat) || self.statistics.lost() == self.statistics.sent() {
            return None;
        }
        let limits = Limits {
            max_latency: None,
            ..beat.limits.clone()
        };
        let faults = self.evidence.disturbances(self.began);
        let stalls = self.evidence.stalls().since(self.began);
        let judged = demands(&limits, &self.statistics, &faults, &stalls, true);
        judged.err().filter(|failure| failure.verdict)
    }

    pub(crate) fn can_still_pass(&self, beat: &Heartbeat) -> bool {
        can_still_pass(
            &beat.limits,
            &self.statistics,
            &self.evidence.stalls().since(self.began),
        )
    }

    /// Whether the service has answered after the steps, and more requests would tell nothing new.
    pub fn is_complete(&mut self, beat: &Heartbeat) -> bool {
        self.has_final_answer && !self.awaits_steadiness(beat)
    }

    pub(crate) fn awaits_steadiness(&mut self, beat: &Heartbeat) -> bool {
        let now = self.evidence.clock().now();
        let waited = match self.settling {
            Some((waited, awaits)) if !awaits || now < waited.ended + RECHECK => return awaits,
            Some((waited, _)) => Period::new(waited.began, now),
            None => Period::new(now, now),
        };
        let around = self.evidence.circumstances(self.began);
        let awaits = has_spare_time(self.scope)
            && awaits_steadiness(&beat.limits, &self.statistics, &around, waited);
        self.settling = Some((waited, awaits));
        awaits
    }

    /// An asker or a relay can stall while the kitchen runs. Its timers are then late.
    fn report_delays(&self, sample: &Sample, beat: &Heartbeat) {
        if matches!(beat.probe, Probe::Exec(_)) {
            return;
        }
        let (stalls, timeout) = (self.evidence.stalls(), micros(beat.timeout));
        let (sent, ended) = (sample.planned + sample.late, sample.planned + sample.took);
        stalls.report_delay(Period::new(sent.saturating_add(timeout), ended));
        // Otherwise slow answers can delay a request too.
        if micros(beat.every).saturating_mul(beat.concurrency as u64) > timeout {
            stalls.report_delay(Period::new(sample.planned, sent));
        }
    }

    pub async fn add(&mut self, sample: Sample) {
        let since = sample.planned.saturating_sub(AFTERMATH).max(self.began + 1);
        let is_disturbed = self
            .evidence
            .stalls()
            .overlaps(since, sample.planned + sample.took);
        self.statistics.add(&sample, is_disturbed);
        let answered = self.statistics.sent() - self.statistics.lost();
        self.answered.store(answered, Ordering::Relaxed);
        self.lot.push(sample);
        if self.lot.len() >= LOT {
            self.report().await;
        }
    }

    pub async fn report(&mut self) {
        if self.lot.is_empty() {
            return;
        }
        self.evidence
            .find_overlapping_faults(&self.lot, &mut self.met_faults);
        let samples = std::mem::take(&mut self.lot);
        self.events
            .send(|place| EventKind::HeartbeatSampled { place, samples })
            .await;
    }

    pub(crate) async fn report_summary(&self) {
        let summary = self
            .statistics
            .summary(&self.evidence.disturbances(self.began));
        self.events
            .send(|place| EventKind::HeartbeatFinished { place, summary })
            .await;
    }
}
