//! Makes the jobs of an upgrade late.

use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, Health, Result};
use tokio::time::{Instant, sleep};

use crate::compose::health::Subject;
use crate::engine::client::Engine;

const HEALTH_POLL: Duration = Duration::from_millis(250);
/// A member that is healthy may need this time to use what the job has yet to change.
const HEAD_START: Duration = Duration::from_secs(3);

/// Returns when `members` have been healthy for a moment, or else after `limit`. Fails if one has ended for good.
pub async fn wait_for_early_members(
    engine: &Engine,
    members: &[Subject],
    limit: Duration,
) -> Result<()> {
    let mut deadline = Instant::now() + limit;
    while Instant::now() < deadline {
        sleep(HEALTH_POLL).await;
        let mut are_healthy = true;
        for member in members {
            match member.health(engine).await? {
                // Its restart policy is its way to wait for the job.
                Health::Exited(how) => {
                    let message = format!("{} does not wait for the jobs, and {how}", member.suite);
                    return Err(Error::new(ErrorKind::Action, message));
                }
                Health::NotReady(_) | Health::CrashLoop(_) => are_healthy = false,
                _ => {}
            }
        }
        if are_healthy {
            deadline = deadline.min(Instant::now() + HEAD_START);
        }
    }
    Ok(())
}
