//! Holds the requests of several writers, and lets them pass together. All then read before the first one writes.

use std::time::Duration;

use banquet_network::links::tap::Decision;
use tokio::time::{Instant, sleep_until};

use super::network::{Network, Sighting};

/// A writer that sends nothing in this time waits for a lock, or has ended.
const QUIET_TIME: Duration = Duration::from_millis(60);
/// It is well below the timeouts of clients.
const LONGEST_HOLD: Duration = Duration::from_millis(300);

/// Runs `work`, in which so many `writers` take part. The taps of `network` must ask about each message.
pub(crate) async fn hold_during<T>(
    network: &mut Network<'_>,
    writers: usize,
    work: impl Future<Output = T>,
) -> T {
    let mut work = std::pin::pin!(work);
    let mut held: Vec<Sighting> = Vec::new();
    let mut latest = Instant::now();
    let mut due = latest;
    loop {
        tokio::select! {
            result = &mut work => {
                release(network, &mut held).await;
                return result;
            }
            () = sleep_until(due), if !held.is_empty() => release(network, &mut held).await,
            sighting = network.next_message() => {
                if sighting.message.is_reply {
                    network.decide(&sighting, Decision::Pass).await;
                    continue;
                }
                let now = Instant::now();
                if held.is_empty() {
                    latest = now + LONGEST_HOLD;
                }
                held.push(sighting);
                due = if held.len() < writers { latest.min(now + QUIET_TIME) } else { now };
            }
        }
    }
}

async fn release(network: &mut Network<'_>, held: &mut Vec<Sighting>) {
    for sighting in held.drain(..) {
        network.decide(&sighting, Decision::Pass).await;
    }
}
