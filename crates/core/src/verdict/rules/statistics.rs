//! What comes of samples: counts, quantiles, outages; flat in memory however long it goes on.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;

use super::silences::Silences;
use super::stalls::{SHORTEST_STALL, undisturbed_time};
use super::trouble::Trouble;
use crate::event::{HeartbeatSummary, Outage, Sample};
use crate::timeline::Period;

/// Most outages that are reported.
const MOST: usize = 1000;

/// When a fault began to be set, for heartbeats to name it.
#[derive(Clone, Debug, PartialEq)]
pub struct Begun {
    /// Microseconds since 1970.
    pub at: u64,
    /// The step, as written.
    pub what: String,
}

/// Samples so far.
pub struct Statistics {
    every: u64,
    is_workload: bool,
    sent: u64,
    lost: u64,
    took: Quantiles,
    late: Quantiles,
    /// Runs of lost questions by the number of the first.
    runs: BTreeMap<u64, Run>,
    /// Number of the last question of all.
    newest: u64,
    silences: Silences,
    /// Late answers count as an outage if they last longer than this, in microseconds.
    tolerated_silence: u64,
    undisturbed: Undisturbed,
    delayed: u64,
}

/// The requests that no stall of the kitchen has touched.
#[derive(Default)]
pub struct Undisturbed {
    pub lost: u64,
    took: Quantiles,
}

impl Undisturbed {
    pub fn p99(&self) -> u64 {
        self.took.at(0.99)
    }

    fn add(&mut self, sample: &Sample) {
        match sample.error {
            Some(_) => self.lost += 1,
            None => self.took.add(sample.took),
        }
    }
}

/// Questions that were lost one after another.
struct Run {
    /// Number of the last one, and when it was given up.
    last: u64,
    ended: u64,
    /// When the first was to be asked, and when it was given up.
    since: u64,
    known: u64,
    error: String,
}

impl Statistics {
    /// With a question every `every` microseconds; 0 for the operations of a workload.
    pub fn new(every: u64) -> Self {
        Self {
            every,
            is_workload: every == 0,
            sent: 0,
            lost: 0,
            took: Quantiles::default(),
            late: Quantiles::default(),
            runs: BTreeMap::new(),
            newest: 0,
            silences: Silences::new(every),
            tolerated_silence: u64::MAX,
            undisturbed: Undisturbed::default(),
            delayed: 0,
        }
    }

    /// For requests that follow each other without a fixed interval.
    pub(crate) fn for_probe() -> Self {
        Self {
            is_workload: false,
            ..Self::new(0)
        }
    }

    /// With `max_outage`, late answers are an outage too. Zero cannot mean that answers take no time,
    /// so it tolerates one interval.
    pub(crate) fn with_max_outage(mut self, max_outage: Option<Duration>) -> Self {
        self.tolerated_silence =
            match max_outage.map(|it| u64::try_from(it.as_micros()).unwrap_or(u64::MAX)) {
                Some(0) => self.every,
                limit => limit.unwrap_or(u64::MAX),
            };
        self
    }

    pub fn sent(&self) -> u64 {
        self.sent
    }

    pub fn lost(&self) -> u64 {
        self.lost
    }

    pub(crate) fn count_slower_than(&self, micros: u64) -> u64 {
        let counts = &self.took.counts;
        counts.count_between(micros.saturating_add(1), u64::MAX)
    }

    pub(crate) fn undisturbed(&self) -> &Undisturbed {
        &self.undisturbed
    }

    /// The number of requests that a stall has kept from being sent in time.
    pub(crate) fn delayed(&self) -> u64 {
        self.delayed
    }

    pub(crate) fn is_last_lost(&self) -> bool {
        self.runs
            .last_key_value()
            .is_some_and(|(_, run)| run.last == self.newest)
    }

    /// Takes a sample; they come in the order in which they ended. `is_disturbed` says that a stall
    /// has touched it.
    pub fn add(&mut self, sample: &Sample, is_disturbed: bool) {
        if is_disturbed {
            self.delayed += u64::from(sample.late >= SHORTEST_STALL);
        } else {
            self.undisturbed.add(sample);
        }
        self.sent += 1;
        self.newest = self.newest.max(sample.number);
        self.late.add(sample.late);
        if self.tolerated_silence < u64::MAX {
            self.silences.add(sample);
        }
        let Some(error) = &sample.error else {
            self.took.add(sample.took);
            return;
        };
        self.lost += 1;
        let mut run = Run {
            last: sample.number,
            ended: sample.planned + sample.took,
            since: sample.planned,
            known: sample.planned + sample.took,
            error: error.clone(),
        };
        let first = sample.number;
        if let Some(next) = self.runs.remove(&(sample.number + 1)) {
            run.last = next.last;
            run.ended = next.ended;
        }
        let before = self.runs.range_mut(..first).next_back();
        if let Some((_, before)) = before
            && before.last + 1 == first
        {
            before.last = run.last;
            before.ended = run.ended;
            return;
        }
        self.runs.insert(first, run);
    }

    /// The time since the last answer; empty if the last request was answered.
    pub(crate) fn silence(&self) -> Period {
        let last = self.runs.last_key_value().map(|(_, run)| run);
        let open = last.filter(|run| run.last == self.newest);
        open.map_or_else(Period::default, |run| Period::new(run.since, run.ended))
    }

    fn measure(&self, first: u64, run: &Run) -> Trouble {
        let mut ended = run.since + (run.last - first + 1) * self.every;
        if self.every == 0 {
            ended = run.ended;
        } else if run.last == self.newest {
            // No later question was answered: it is known to have lasted so long.
            ended = ended.min(run.ended);
        }
        Trouble::outage(Period::new(run.since, ended), first, run.last)
    }

    /// All runs of lost requests, in order.
    pub fn outages(&self) -> Vec<Trouble> {
        self.runs
            .iter()
            .map(|(first, run)| self.measure(*first, run))
            .collect()
    }

    /// The length of the longest outage, if the time of `stalls` does not count.
    pub(crate) fn longest_without(&self, stalls: &[Period]) -> u64 {
        let outages = self
            .outages()
            .into_iter()
            .filter(|_| self.undisturbed.lost > 0);
        let lengths = outages.map(|it| undisturbed_time(stalls, it.period));
        let silence = Some(undisturbed_time(stalls, self.silences.longest));
        lengths
            .chain(silence.filter(|it| *it > self.tolerated_silence))
            .max()
            .unwrap_or(0)
    }

    /// The last of `faults` that began before the answer to a request of the moment `since` was due.
    /// Without one, it is the first that began while the request was waiting, until `known`.
    fn find_cause(&self, faults: &[Begun], since: u64, known: u64) -> Option<String> {
        let usual = self.took.at(0.9).max(self.every);
        let due = known.min(since + usual);
        let before = faults.iter().rfind(|fault| fault.at <= due);
        let fault = before.or(faults.first().filter(|fault| fault.at <= known))?;
        Some(fault.what.clone())
    }

    /// What came of it, with the fault that each outage follows.
    pub fn summary(&self, faults: &[Begun]) -> HeartbeatSummary {
        let outage = |(first, run): (&u64, &Run)| {
            let Trouble { period, lost, .. } = self.measure(*first, run);
            Outage {
                since: run.since,
                lasted: period.length(),
                lost,
                error: run.error.clone(),
                follows: self.find_cause(faults, run.since, run.known),
            }
        };
        let mut outages: Vec<_> = self.runs.iter().take(MOST).map(outage).collect();
        let mut longest = self
            .runs
            .iter()
            .map(|run| outage(run).lasted)
            .max()
            .unwrap_or(0);
        let silence = self.silences.longest;
        if silence.length() > self.tolerated_silence && longest <= self.tolerated_silence {
            let late = Outage {
                since: silence.began,
                lasted: silence.length(),
                lost: 0,
                error: "the answers came too late".into(),
                follows: self.find_cause(
                    faults,
                    silence.began,
                    silence.began + self.tolerated_silence,
                ),
            };
            outages.insert(outages.partition_point(|it| it.since < late.since), late);
            longest = silence.length();
        }
        HeartbeatSummary {
            workload: self.is_workload,
            sent: self.sent,
            answered: self.sent - self.lost,
            lost: self.lost,
            p50: self.took.at(0.5),
            p90: self.took.at(0.9),
            p99: self.took.at(0.99),
            max: self.took.largest,
            late_p99: self.late.at(0.99),
            longest,
            outages,
        }
    }

    /// The longest outage; none where nothing was lost.
    pub fn longest(&self, faults: &[Begun]) -> Option<Outage> {
        let outages = self.summary(faults).outages;
        // Of several the first.
        outages.into_iter().rev().max_by_key(|it| it.lasted)
    }
}

/// Counts of values, exact below 256 and within 1% above.
struct Quantiles {
    counts: Histogram<u64>,
    /// Exact, which the maximum of the histogram is not.
    largest: u64,
}

impl Default for Quantiles {
    fn default() -> Self {
        let counts = Histogram::new_with_max(u64::MAX, 2);
        Self {
            counts: counts.expect("a histogram can have two significant digits"),
            largest: 0,
        }
    }
}

impl Quantiles {
    fn add(&mut self, value: u64) {
        self.counts.saturating_record(value);
        self.largest = self.largest.max(value);
    }

    /// A value that this share of all does not exceed; 0 of none.
    fn at(&self, share: f64) -> u64 {
        self.counts.value_at_quantile(share).min(self.largest)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sample(number: u64, lost: bool) -> Sample {
        Sample {
            number,
            planned: 1000 + number * 10,
            late: 0,
            took: 5,
            error: lost.then(|| format!("lost {number}")),
        }
    }

    fn statistics(lost: &[u64], order: impl Iterator<Item = u64>) -> Statistics {
        let mut statistics = Statistics::new(10);
        order.for_each(|number| statistics.add(&sample(number, lost.contains(&number)), false));
        statistics
    }

    #[test]
    fn outage_of_a_probe_lasts_as_long_as_its_failed_runs() {
        let mut statistics = Statistics::for_probe();
        (0..4).for_each(|number| statistics.add(&sample(number, number < 2), false));
        let summary = statistics.summary(&[]);
        assert_eq!((summary.longest, summary.workload), (15, false));
    }

    #[test]
    fn outages_are_runs_of_lost_questions_in_whatever_order_they_end() {
        let lost = [3, 4, 5, 9];
        for statistics in [
            statistics(&lost, 0..12),
            statistics(&lost, (0..12).rev()),
            statistics(&lost, [0, 1, 2, 6, 7, 8, 9, 10, 11, 5, 3, 4].into_iter()),
        ] {
            let summary = statistics.summary(&[]);
            assert_eq!((summary.sent, summary.answered, summary.lost), (12, 8, 4));
            let outages: Vec<_> = summary
                .outages
                .iter()
                .map(|it| (it.since, it.lasted, it.lost))
                .collect();
            assert_eq!(outages, [(1030, 30, 3), (1090, 10, 1)]);
            assert_eq!(statistics.longest(&[]).map(|it| it.lost), Some(3));
        }
    }

    #[test]
    fn an_outage_lasts_no_longer_than_questions_were_asked() {
        for (lost, order) in [
            (vec![10, 11], (0..12).collect::<Vec<_>>()),
            (vec![10, 11], (0..12).rev().collect()),
        ] {
            let summary = statistics(&lost, order.into_iter()).summary(&[]);
            // The last of two questions, 10 apart, was given up after 5.
            assert_eq!(summary.outages[0].lasted, 15);
            assert_eq!(summary.longest, 15);
        }
    }

    #[test]
    fn silence_lasts_since_the_last_answer() {
        assert_eq!(statistics(&[3], 0..12).silence().length(), 0);
        let lost = statistics(&[3, 10, 11], 0..12);
        assert_eq!(lost.silence().length(), 15);
    }

    #[test]
    fn an_outage_follows_the_last_fault_before_it() {
        let begun = |at, what: &str| Begun {
            at,
            what: what.into(),
        };
        let faults = [
            begun(900, "kill a"),
            begun(1034, "pause b"),
            begun(1091, "kill c"),
        ];
        let summary = statistics(&[3, 9], 0..12).summary(&faults);
        let follows: Vec<_> = summary
            .outages
            .iter()
            .map(|it| it.follows.as_deref())
            .collect();
        // A question may be asked before the fault and given up after it.
        assert_eq!(follows, [Some("pause b"), Some("kill c")]);
        let summary = statistics(&[3], 0..12).summary(&[begun(2000, "kill a")]);
        assert_eq!(summary.outages[0].follows, None);
    }

    #[test]
    fn fault_during_the_wait_for_a_timeout_is_not_the_cause() {
        let mut statistics = statistics(&[], 0..3);
        let timed_out = Sample {
            took: 5000,
            ..sample(3, true)
        };
        statistics.add(&timed_out, false);
        let faults = [(1025, "pause a"), (3000, "kill b")].map(|(at, what)| Begun {
            at,
            what: what.into(),
        });
        let outage = statistics.longest(&faults).unwrap();
        assert_eq!(outage.follows.as_deref(), Some("pause a"));
    }

    #[test]
    fn quantiles_of_nothing_are_zero() {
        assert_eq!(Quantiles::default().at(0.99), 0);
    }

    proptest! {
        #[test]
        fn quantiles_are_within_one_percent(mut values in proptest::collection::vec(0u64..100_000_000, 1..300)) {
            let mut quantiles = Quantiles::default();
            for value in &values { quantiles.add(*value); }
            values.sort_unstable();
            for share in [0.5, 0.9, 0.99, 1.0] {
                let exact = values[((values.len() as f64) * share).ceil() as usize - 1];
                let quantile = quantiles.at(share);
                prop_assert!(quantile >= exact && quantile <= exact + exact / 100 + 1, "{} for {}", quantile, exact);
            }
        }

        #[test]
        fn outages_are_the_same_in_every_order(lost in proptest::collection::hash_set(0u64..40, 0..30), seed: u64) {
            let lost: Vec<u64> = lost.into_iter().collect();
            let mut order: Vec<u64> = (0..40).collect();
            order.sort_by_key(|number| number.wrapping_mul(seed | 1).rotate_left(17));
            let expected = statistics(&lost, 0..40).summary(&[]);
            let outages = statistics(&lost, order.into_iter()).summary(&[]).outages;
            let ranges = |outages: &[Outage]| -> Vec<_> { outages.iter().map(|it| (it.lasted, it.lost)).collect() };
            prop_assert_eq!(ranges(&outages), ranges(&expected.outages));
        }
    }
}
