//! Rounds of writes at the same moment, which show races.

use std::time::Duration;

use futures::future::try_join_all;
use tokio::time::{Instant, sleep};

use super::round_keys::Rounds;
use super::writers::Writing;
use crate::steps::taps::lockstep::hold_during;
use crate::steps::taps::network::Network;
use crate::steps::work::error::WorkError;

/// Workers can race too, so the requests stay in step for the time of one piece of work, within these limits.
const SHORTEST_TAIL: Duration = Duration::from_millis(100);
const LONGEST_TAIL: Duration = Duration::from_secs(1);

impl Writing<'_> {
    pub(super) async fn write_in_rounds(&self, rounds: &Rounds) -> Result<(), WorkError> {
        let replicas = self
            .cx
            .planned_cluster()
            .map(|cluster| cluster.replicas.clone());
        let mut network = Network::new(self.cx, &[], &rounds.servers, replicas.unwrap_or_default());
        if rounds.together > 1
            && let Err(failure) = network.ask_servers().await
        {
            let text = format!(
                "not all requests wait for each other, so a race may be missed: {}",
                failure.message
            );
            self.cx.report().warn(text).await;
        }
        let result = hold_during(
            &mut network,
            rounds.together,
            self.write_until_last_round(rounds),
        )
        .await;
        network.taps.close().await;
        if result.is_ok() && self.cx.scope.enough.is_some() {
            self.end_of_input.cancelled().await;
        }
        result
    }

    async fn write_until_last_round(&self, rounds: &Rounds) -> Result<(), WorkError> {
        let mut remaining = self.writers.count.unwrap_or(usize::MAX);
        let began = Instant::now();
        let has_time = || {
            self.writers
                .length
                .is_none_or(|length| began.elapsed() < length)
        };
        while remaining > 0 && has_time() && !self.end_of_input.is_cancelled() {
            let count = rounds.together.min(remaining);
            remaining -= count;
            let pieces: Vec<usize> = (0..count).map(|_| self.client.new_piece().0).collect();
            let writes = try_join_all(pieces.iter().map(|piece| self.write(*piece)));
            if rounds.repeats {
                let repeat = || try_join_all(pieces.iter().map(|piece| self.client.write(*piece)));
                tokio::try_join!(writes, repeat())?;
                repeat().await?;
            } else {
                writes.await?;
            }
            let tail = self.usual_time.clamp(SHORTEST_TAIL, LONGEST_TAIL);
            sleep(self.writers.every.unwrap_or(tail)).await;
        }
        Ok(())
    }
}
