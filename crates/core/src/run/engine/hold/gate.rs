//! Stops the changes of a job from its first failure until the end of the hold.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::prompt::Hold;
use crate::event::{Cause, Failure};

/// Each scope has a clone. The default never closes.
#[derive(Clone, Debug, Default)]
pub(crate) struct HoldGate {
    shared: Option<Arc<Shared>>,
    /// Whether the deadline of its scope already leaves out the hold.
    has_moved_deadline: bool,
}

#[derive(Debug)]
struct Shared {
    is_taken: Arc<AtomicBool>,
    first: watch::Sender<Option<FirstFailure>>,
    /// How long the gate was closed.
    length: OnceLock<Duration>,
    opened: CancellationToken,
}

#[derive(Clone, Debug)]
pub(super) struct FirstFailure {
    pub step: Vec<usize>,
    pub failure: Failure,
    is_explained: bool,
    closed_at: Instant,
}

impl HoldGate {
    pub fn new(hold: Option<&Hold>) -> Self {
        let shared = hold.map(|hold| Shared {
            is_taken: hold.is_taken.clone(),
            first: watch::Sender::new(None),
            length: OnceLock::new(),
            opened: CancellationToken::new(),
        });
        Self {
            shared: shared.map(Arc::new),
            has_moved_deadline: false,
        }
    }

    /// Whether the next failure would close it.
    pub fn is_armed(&self) -> bool {
        let shared = self.shared.as_ref();
        shared.is_some_and(|shared| !shared.is_taken.load(Ordering::Relaxed))
    }

    /// Closes it, if `failure` is the first of the run. Until that `is_explained`, the same step or a
    /// block around it can replace its text.
    pub fn close(&self, step: &[usize], failure: &Failure, is_explained: bool) {
        let Some(shared) = &self.shared else { return };
        if failure.cause == Cause::Interrupted || shared.opened.is_cancelled() {
            return;
        }
        shared.first.send_modify(|first| match first {
            Some(first) if !first.is_explained && first.step.starts_with(step) => {
                first.failure = failure.clone();
                first.is_explained = is_explained;
            }
            None if !shared.is_taken.swap(true, Ordering::Relaxed) => {
                *first = Some(FirstFailure {
                    step: step.to_vec(),
                    failure: failure.clone(),
                    is_explained,
                    closed_at: Instant::now(),
                });
            }
            _ => {}
        });
    }

    /// When it was closed, even if it is open again.
    pub fn closed_at(&self) -> Option<Instant> {
        Some(self.shared.as_ref()?.first.borrow().as_ref()?.closed_at)
    }

    /// Waits while it is closed.
    pub async fn pass(&self) {
        if let (Some(shared), Some(_)) = (&self.shared, self.closed_at()) {
            shared.opened.cancelled().await;
        }
    }

    /// Waits until it closes, and then up to `patience` for the explanation. `None` without a hold.
    pub(super) async fn wait_for_failure(&self, patience: Duration) -> Option<FirstFailure> {
        let mut first = self.shared.as_ref()?.first.subscribe();
        first.wait_for(Option::is_some).await.ok()?;
        let explained = first.wait_for(|first| first.iter().any(|first| first.is_explained));
        let _ = tokio::time::timeout(patience, explained).await;
        first.borrow().clone()
    }

    /// Opens it for good.
    pub(super) fn open(&self) {
        let Some(shared) = &self.shared else { return };
        let length = self.closed_at().map(|closed_at| closed_at.elapsed());
        shared.length.get_or_init(|| length.unwrap_or_default());
        shared.opened.cancel();
    }

    /// After the hold, returns once the time by which the deadline of its scope must move.
    pub fn take_extension(&mut self) -> Option<Duration> {
        let length = *self.shared.as_ref()?.length.get()?;
        (!std::mem::replace(&mut self.has_moved_deadline, true)).then_some(length)
    }

    /// Waits for the `deadline` of its scope. The time of the hold does not count.
    pub async fn sleep_until(&self, deadline: Instant) {
        tokio::time::sleep_until(deadline).await;
        if self.has_moved_deadline || self.closed_at().is_none_or(|at| at >= deadline) {
            return;
        }
        self.pass().await;
        let extension = self.clone().take_extension().unwrap_or_default();
        tokio::time::sleep_until(deadline + extension).await;
    }
}
