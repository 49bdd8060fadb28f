//! A member has a new network stack after a restart, so requests `from` it must start again there.
//! They also start again if their target has another address.

use super::keys::Heartbeat;
use super::record::Record;
use crate::step::*;

/// One period of a heartbeat, which ends when its path is outdated.
pub(super) struct Period {
    /// The heartbeat with the requests that remain.
    pub beat: Heartbeat,
    pub scope: Scope,
    outer: Enough,
    inner: Enough,
    sent_before: u64,
}

impl Period {
    pub fn new(beat: Heartbeat, record: &Record<'_>, scope: &Scope) -> Self {
        let outer = scope.enough.clone().unwrap_or_default();
        let inner = Enough {
            failed: outer.failed.child_token(),
            ..outer.clone()
        };
        Self {
            beat,
            scope: Scope {
                enough: Some(inner.clone()),
                ..scope.clone()
            },
            outer,
            inner,
            sent_before: record.statistics.sent(),
        }
    }

    /// Stops new requests after `change`. Never returns.
    pub(crate) async fn stop_after(&self, change: impl Future<Output = ()>) {
        change.await;
        self.inner.failed.cancel();
        std::future::pending::<()>().await;
    }

    /// The period after this one, if a restart ended it before the heartbeat was over.
    pub fn next(self, record: &mut Record<'_>, scope: &Scope) -> Option<Self> {
        let sent = record.statistics.sent() - self.sent_before;
        let count = self.beat.count.map(|count| count.saturating_sub(sent));
        let was_restarted = self.inner.failed.is_cancelled() && !self.outer.failed.is_cancelled();
        (was_restarted && !record.is_complete(&self.beat) && count != Some(0))
            .then(|| Self::new(Heartbeat { count, ..self.beat }, record, scope))
    }
}
