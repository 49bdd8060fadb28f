//! Decides when the client's input ends: with the steps beside it, or after the service has recovered.

use banquet_history::History;
use tokio_util::sync::CancellationToken;

use crate::step::*;
use crate::steps::checks::heartbeat::{RECHECK, has_spare_time};
use crate::timeline::Period;
use crate::verdict::rules::workload::Operations;

pub(super) struct Recovery<'a> {
    cx: StepContext<'a>,
    began: u64,
    /// From the end of the steps to the last check.
    waited: Option<Period>,
    pub end_of_input: CancellationToken,
}

impl<'a> Recovery<'a> {
    pub fn new(cx: StepContext<'a>, began: u64) -> Self {
        Self {
            cx,
            began,
            waited: None,
            end_of_input: CancellationToken::new(),
        }
    }

    /// Returns when [`Self::check`] is due.
    pub(crate) async fn wait_for_check(&self) {
        let enough = self.cx.scope.enough.as_ref();
        match (
            enough.filter(|_| !self.end_of_input.is_cancelled()),
            self.waited,
        ) {
            (None, _) => std::future::pending().await,
            (Some(enough), None) => enough.over.cancelled().await,
            (Some(_), Some(waited)) => {
                let due = self
                    .cx
                    .evidence()
                    .clock()
                    .instant_at(waited.ended + RECHECK);
                tokio::time::sleep_until(due).await;
            }
        }
    }

    pub fn check(&mut self, operations: &mut Operations, history: &History) {
        let (scope, evidence) = (self.cx.scope, self.cx.evidence());
        let now = evidence.clock().now();
        let waited = Period::new(self.waited.map_or(now, |it| it.began), now);
        self.waited = Some(waited);
        let open = Vec::from_iter(history.open_operations().map(|it| (it.name(), it.times.0)));
        let around = evidence.circumstances(self.began);
        if !has_spare_time(scope) || !operations.awaits_recovery(waited, &open, &around) {
            operations.close(now, &open);
            self.end_of_input.cancel();
        }
    }
}
