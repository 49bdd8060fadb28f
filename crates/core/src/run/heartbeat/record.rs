//! Samples on their way: they are counted, and reported in lots.

use std::time::Duration;

use super::statistics::Statistics;
use crate::event::{EventKind, Place, Sample};
use crate::run::job::Job;

/// Samples are reported in lots of at most so many, at least so often.
const LOT: usize = 500;
pub(in crate::run) const OFTEN: Duration = Duration::from_secs(1);

/// What is counted, and where it is reported.
pub(in crate::run) struct Record<'a> {
    pub job: &'a Job<'a>,
    pub place: Place,
    pub statistics: Statistics,
    pub lot: Vec<Sample>,
}

impl Record<'_> {
    /// Whether `sample`, which was added last, says how the service is after the steps beside it, which
    /// ended at `over` (microseconds since 1970): it answers, or no outage may last as long as this one.
    pub fn is_last(&self, sample: &Sample, over: u64, max_outage: Option<Duration>) -> bool {
        let too_long = || max_outage.is_none_or(|most| self.statistics.silence() > most);
        sample.planned >= over && (sample.error.is_none() || too_long())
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
        let (place, samples) = (self.place.clone(), std::mem::take(&mut self.lot));
        self.job
            .send(EventKind::HeartbeatSampled { place, samples })
            .await;
    }
}
