//! A member has a new network stack after a restart, so requests `from` it must start again there.
//! They also start again if their target is a service whose address has changed.

use super::record::Record;
use crate::matrix::Heartbeat;
use crate::run::engine::scope::{Enough, Scope};
use crate::run::members::member::Member;

/// One period of a heartbeat, which ends when its member has restarted.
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

    /// Stops new requests when `member` has restarted or the target has `moved`. Never returns.
    pub async fn watch(&self, member: Option<&Member>, moved: impl Future<Output = ()>) {
        let restarted = async {
            match member {
                Some(member) => member.restarted.notified().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = restarted => {}
            () = moved => {}
        }
        self.inner.failed.cancel();
        std::future::pending::<()>().await;
    }

    /// The period after this one, if a restart ended it before the heartbeat was over.
    pub fn next(self, record: &Record<'_>, scope: &Scope) -> Option<Self> {
        let sent = record.statistics.sent() - self.sent_before;
        let count = self.beat.count.map(|count| count.saturating_sub(sent));
        let was_restarted = self.inner.failed.is_cancelled() && !self.outer.failed.is_cancelled();
        (was_restarted && !record.has_final_answer && count != Some(0))
            .then(|| Self::new(Heartbeat { count, ..self.beat }, record, scope))
    }
}
