//! Measures how long a service gave no good answer, including the time for which answers were late.

use std::collections::BTreeMap;

use crate::event::Sample;
use crate::timeline::Period;

#[derive(Clone, Copy, Debug)]
struct Answer {
    planned: u64,
    /// From sending the request to the end of the answer. The kitchen's own delay is not in it.
    latency: u64,
}

/// A silence begins when a request is sent, and ends with the first answer to it or to a later one.
#[derive(Debug, Default)]
pub(super) struct Silences {
    interval: u64,
    /// The number of the first request after the newest answered one.
    next: u64,
    /// When request `next` was sent, if it is known to be lost.
    next_lost_since: Option<u64>,
    /// Requests that are still open although a later one has this answer.
    overtaken: BTreeMap<u64, Answer>,
    pub longest: Period,
}

impl Silences {
    pub fn new(interval: u64) -> Self {
        Self {
            interval,
            ..Self::default()
        }
    }

    /// Samples arrive in the order in which they ended.
    pub fn add(&mut self, sample: &Sample) {
        let sent = sample.planned + sample.late;
        if let Some(answer) = self.overtaken.remove(&sample.number) {
            return self.record(sent, answer);
        }
        if sample.number < self.next {
            return;
        }
        if sample.error.is_some() {
            if sample.number == self.next {
                self.next_lost_since = Some(sent);
            }
            return;
        }
        let answer = Answer {
            planned: sample.planned,
            latency: sample.took.saturating_sub(sample.late),
        };
        match self.next_lost_since.take() {
            Some(since) => self.record(since, answer),
            None if sample.number == self.next => self.record(sent, answer),
            None => drop(self.overtaken.insert(self.next, answer)),
        }
        self.next = sample.number + 1;
    }

    fn record(&mut self, since: u64, answer: Answer) {
        let gap = answer.planned.saturating_sub(since);
        // The ordinary latency of the answer that ends an outage is not a part of the outage.
        let lasted = if answer.latency > self.interval {
            gap + answer.latency
        } else {
            gap.max(answer.latency)
        };
        if lasted > self.longest.length() {
            self.longest = Period::new(since, since.saturating_add(lasted));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One request every 100 microseconds, each with its latency; `None` is lost after 1000.
    fn longest_silence(latencies: &[Option<u64>]) -> u64 {
        let sample = |(number, latency): (u64, &Option<u64>)| Sample {
            number,
            planned: number * 100,
            late: 0,
            took: latency.unwrap_or(1000),
            error: latency.is_none().then(String::new),
        };
        let mut samples: Vec<_> = (0..).zip(latencies).map(sample).collect();
        samples.sort_by_key(|it| it.planned + it.took);
        let mut silences = Silences::new(100);
        for sample in &samples {
            silences.add(sample);
        }
        silences.longest.length()
    }

    #[test]
    fn frozen_service_is_silent_until_its_first_answer() {
        assert_eq!(
            longest_silence(&[Some(5), Some(400), Some(301), Some(202), Some(103), Some(5)]),
            400
        );
    }

    #[test]
    fn one_slow_answer_among_fast_ones_lasts_one_interval() {
        assert_eq!(
            longest_silence(&[Some(5), Some(900), Some(5), Some(5)]),
            100
        );
    }

    #[test]
    fn gradually_rising_latency_counts() {
        assert_eq!(
            longest_silence(&[Some(100), Some(200), Some(300), Some(400)]),
            400
        );
    }

    #[test]
    fn lost_requests_and_a_late_answer_add_up() {
        assert_eq!(longest_silence(&[Some(5), None, None, Some(250)]), 450);
    }
}
