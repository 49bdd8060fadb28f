//! Samples on their way: they are counted, and reported in lots.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::event::Sample;
use crate::matrix::Heartbeat;
use crate::step::*;
use crate::verdict::rules::heartbeat::can_still_pass;
use crate::verdict::rules::statistics::Statistics;

/// Samples are reported in lots of at most so many, at least so often.
const LOT: usize = 500;
pub(crate) const OFTEN: Duration = Duration::from_secs(1);

/// What is counted, and where it is reported.
pub(crate) struct Record<'a> {
    pub evidence: EvidenceService<'a>,
    pub events: ReportService<'a>,
    pub statistics: Statistics,
    pub lot: Vec<Sample>,
    /// The indices of the faults that were in force during a request.
    pub met_faults: BTreeSet<usize>,
    /// From this moment on, the heartbeat only waits for one more answer.
    pub over: Option<u64>,
    /// Whether that answer has come.
    pub has_final_answer: bool,
}

impl<'a> Record<'a> {
    pub fn new(cx: StepContext<'a>, statistics: Statistics) -> Self {
        Self {
            evidence: cx.evidence(),
            events: cx.report(),
            statistics,
            lot: Vec::new(),
            met_faults: BTreeSet::new(),
            over: None,
            has_final_answer: false,
        }
    }

    /// Adds a sample of `beat`. Returns whether the heartbeat can end, because its result is known.
    pub async fn add_and_check_end(&mut self, sample: Sample, beat: &Heartbeat) -> bool {
        let is_final = self.over.is_some_and(|over| sample.planned >= over);
        self.has_final_answer |= is_final && sample.error.is_none();
        self.add(sample).await;
        is_final && (self.has_final_answer || !can_still_pass(beat, &self.statistics))
    }

    pub async fn add(&mut self, sample: Sample) {
        self.statistics.add(&sample);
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

    pub async fn report_summary(&self) {
        let summary = self.statistics.summary(&self.evidence.disturbances());
        self.events
            .send(|place| EventKind::HeartbeatFinished { place, summary })
            .await;
    }
}
