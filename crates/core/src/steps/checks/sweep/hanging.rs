//! Leaves requests unanswered. A client without a timeout loses a thread or a connection to each of them.

use std::time::Duration;

use banquet_network::links::tap::{Decision, Report};
use futures::future::join_all;
use tokio::time::{sleep, timeout};

use super::strike::{Strike, Striker};
use crate::steps::taps::network::Sighting;
use crate::steps::work::client::Client;

/// So many more requests use up the threads of most workers.
const FURTHER_WRITES: u32 = 16;
const INTERVAL: Duration = Duration::from_millis(100);
/// The time in which they get no answer either.
const FURTHER_TIME: Duration = Duration::from_secs(4);

impl Striker<'_, '_> {
    /// Waits until the client gives up on the `swallowed` request. If it does not, more of its kind follow.
    pub(super) async fn keep_hanging(
        &mut self,
        client: &Client<'_>,
        swallowed: &Sighting,
    ) -> Strike {
        if timeout(self.hold, self.await_giving_up(None)).await.is_ok() {
            return Strike::Hit;
        }
        let point = self.point;
        let write = |number: u32| async move {
            sleep(number * INTERVAL).await;
            let (piece, _) = client.new_piece();
            client.book().entries[piece].point = Some(point);
            client.write(piece).await
        };
        let writing = async {
            // The book has their results.
            join_all((0..FURTHER_WRITES).map(write)).await;
            std::future::pending().await
        };
        tokio::select! {
            result = timeout(FURTHER_TIME, self.await_giving_up(Some(swallowed))) => {
                result.map_or(Strike::Outlasted, |()| Strike::Hit)
            }
            never = writing => never,
        }
    }

    /// Swallows the requests that look like `model`, and lets all other messages pass.
    async fn await_giving_up(&mut self, model: Option<&Sighting>) {
        while let (suite, Report::Message(message)) = self.network.taps.next_report().await {
            let sighting = self.network.identify(suite, message);
            let is_alike = model.is_some_and(|model| {
                sighting.link == model.link
                    && !sighting.message.is_reply
                    && sighting.message.shape == model.message.shape
            });
            let decision = if is_alike {
                Decision::Swallow
            } else {
                Decision::Pass
            };
            self.network.decide(&sighting, decision).await;
        }
    }
}
