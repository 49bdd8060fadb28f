//! Sends requests at fixed moments from within this process, however long each takes.
//!
//! A [`Pacer`] sends them and a [`Collector`] records the samples. They share only channels, so the
//! pacer can be a task of its own, which the work of the run does not delay.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;

use super::keys::Heartbeat;
use super::record::{OFTEN, Record};
use crate::event::Sample;
use crate::step::clock::micros;
use crate::step::*;

/// The outcome of one request.
pub(super) struct Reply {
    pub took: Duration,
    /// Why the request counts as lost.
    pub error: Option<String>,
}

pub(super) struct Pacer {
    every: Duration,
    count: Option<u64>,
    concurrency: usize,
    first_number: u64,
    /// The first moment, also on the clock of the run.
    start: (Instant, u64),
    /// Each message asks for one more request, at this moment on the clock of the run. The end of
    /// the channel ends the requests.
    extra: mpsc::UnboundedReceiver<u64>,
    samples: mpsc::UnboundedSender<Result<Sample, Failure>>,
}

pub(super) struct Collector {
    extra: Option<mpsc::UnboundedSender<u64>>,
    samples: mpsc::UnboundedReceiver<Result<Sample, Failure>>,
}

pub(super) fn pair(beat: &Heartbeat, record: &Record<'_>) -> (Pacer, Collector) {
    let (extra, samples) = (mpsc::unbounded_channel(), mpsc::unbounded_channel());
    let pacer = Pacer {
        every: beat.every,
        count: beat.count,
        concurrency: beat.concurrency,
        first_number: record.statistics.sent(),
        start: (Instant::now(), record.evidence.clock().now()),
        extra: extra.1,
        samples: samples.0,
    };
    let collector = Collector {
        extra: Some(extra.0),
        samples: samples.1,
    };
    (pacer, collector)
}

impl Pacer {
    /// Calls `ask` until the heartbeat ends. A failure of `ask` is not a sample, and ends it at once.
    pub async fn run<F>(mut self, ask: impl Fn() -> F)
    where
        F: Future<Output = Result<Reply, Failure>>,
    {
        let (slots, ask) = (&Semaphore::new(self.concurrency), &ask);
        let ((started, began), first_number) = (self.start, self.first_number);

        let one = |number: u64, due: Instant| async move {
            let _slot = slots.acquire().await;
            let late = due.elapsed();
            let Reply { took, error } = ask().await?;
            Ok(Sample {
                number: first_number + number,
                planned: began + micros(due - started),
                late: micros(late),
                took: micros(late + took),
                error,
            })
        };
        let (mut running, mut number, mut more) = (FuturesUnordered::new(), 0, true);
        while more || !running.is_empty() {
            let offset = self.every.as_secs_f64() * number as f64;
            let due = started + Duration::try_from_secs_f64(offset).unwrap_or(Duration::MAX / 4);
            let due = tokio::select! {
                extra = self.extra.recv(), if more => {
                    extra.map(|at| started + Duration::from_micros(at.saturating_sub(began)))
                }
                () = tokio::time::sleep_until(due), if more => Some(due),
                Some(sample) = running.next() => {
                    let has_failed = Result::is_err(&sample);
                    if self.samples.send(sample).is_err() || has_failed {
                        return;
                    }
                    continue;
                }
            };
            running.extend(due.map(|due| one(number, due)));
            number += 1;
            more = due.is_some() && self.count.is_none_or(|count| number < count);
        }
    }
}

impl Collector {
    /// Records samples until the pacer has ended. Returns the error of the last one.
    pub async fn run(
        mut self,
        beat: &Heartbeat,
        record: &mut Record<'_>,
        scope: &Scope,
    ) -> Result<Option<String>, Failure> {
        let enough = scope.enough.clone().unwrap_or_default();
        let (mut often, mut last) = (tokio::time::interval(OFTEN), None);
        loop {
            let is_asking = self.extra.is_some();
            tokio::select! {
                () = enough.failed.cancelled(), if is_asking => self.extra = None,
                () = enough.over.cancelled(), if is_asking && record.over.is_none() => {
                    let now = *record.over.insert(record.evidence.clock().now());
                    // A pacer that has reached its count needs no further request.
                    let _ = self.extra.as_ref().map(|extra| extra.send(now));
                }
                sample = self.samples.recv() => {
                    let Some(sample) = sample.transpose()? else {
                        return Ok(last);
                    };
                    last.clone_from(&sample.error);
                    if record.add_and_check_end(sample, beat).await {
                        self.extra = None;
                    }
                }
                _ = often.tick() => record.report().await,
            }
        }
    }
}
