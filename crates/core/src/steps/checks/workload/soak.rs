//! Writes as quickly as the cluster works the writes off, until the rule `steady` has its verdict.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::try_join_all;
use tokio::time::{Instant, sleep};

use super::writers::Writing;
use crate::steps::steady::watch::Watch;
use crate::steps::work::contract::Rules;
use crate::steps::work::error::WorkError;
use crate::timeline::work::ProblemKind;

/// More would take the workstation from other tests.
const WRITERS: usize = 3;
/// After so many writes, their work must be done. A backlog would look like a leak.
const BATCH: usize = 200;
/// If something has grown, work that stops for this time shows that it has reached a limit.
const STALL: Duration = Duration::from_secs(8);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

impl Writing<'_> {
    pub(super) async fn soak(&self, watch: &Watch<'_>) -> Result<(), WorkError> {
        let rules = self.writers.rules;
        let impatient = Rules {
            recovers: rules.recovers.min(STALL),
            ..rules
        };
        let mut reported_at = Instant::now();
        while !watch.is_decided() {
            let remaining = AtomicUsize::new(BATCH);
            try_join_all((0..WRITERS).map(|_| self.write_batch(&remaining, watch))).await?;
            match self.client.settle(impatient).await {
                Err(WorkError::Problem(problem))
                    if problem.kind == ProblemKind::Unavailable && !watch.has_leak(true) =>
                {
                    self.client.settle(rules).await?
                }
                result => result?,
            };
            if reported_at.elapsed() >= PROGRESS_INTERVAL {
                reported_at = Instant::now();
                let count = self.client.book().entries.len();
                self.cx
                    .report()
                    .note(format!("{count} writes so far"))
                    .await;
            }
        }
        Ok(())
    }

    /// A write that fails ends the batch.
    async fn write_batch(
        &self,
        remaining: &AtomicUsize,
        watch: &Watch<'_>,
    ) -> Result<(), WorkError> {
        let claim = || {
            remaining.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |count| {
                count.checked_sub(1)
            })
        };
        while !watch.is_decided() && claim().is_ok() {
            if !self.write_one().await? {
                remaining.store(0, Ordering::Relaxed);
            }
            if let Some(pause) = self.writers.every {
                sleep(pause * WRITERS as u32).await;
            }
        }
        Ok(())
    }
}
