//! Makes the jobs of an upgrade late, or interrupts them.

use std::time::Duration;

use banquet_sdk::{CRASH_LOOP, Error, ErrorKind, Health, Power, Result};
use tokio::time::{Instant, sleep};

use crate::compose::health::Subject;
use crate::compose::stack::Stack;
use crate::containers::power::switch;
use crate::containers::{container, find};
use crate::engine::client::Engine;

/// No kill begins after this time.
const INTERRUPTION_LIMIT: Duration = Duration::from_secs(60);
/// After so many kills they grow further apart, so that they also reach the end of a long job.
const EVEN_KILLS: u32 = 20;
const GROWTH: f64 = 1.2;
const POLL: Duration = Duration::from_millis(20);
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
                Health::Exited(how) if !how.starts_with(CRASH_LOOP) => {
                    let message = format!("{} does not wait for the jobs, and {how}", member.suite);
                    return Err(Error::new(ErrorKind::Action, message));
                }
                Health::NotReady(_) | Health::Exited(_) => are_healthy = false,
                _ => {}
            }
        }
        if are_healthy {
            deadline = deadline.min(Instant::now() + HEAD_START);
        }
    }
    Ok(())
}

/// Kills `job` a little later in each run, until one ends by itself. Returns whether that one has succeeded.
pub async fn interrupt(stack: &Stack<'_>, job: &Subject, step: Duration) -> Result<bool> {
    let engine = stack.engine;
    let limit = Instant::now() + INTERRUPTION_LIMIT;
    let mut delay = step;
    let mut kills = 0;
    let mut has_succeeded = false;
    while Instant::now() < limit {
        switch(engine, &job.container, Power::Start).await?;
        if ends_within(engine, job, delay).await? {
            has_succeeded = job.health(engine).await? == Health::Finished;
            break;
        }
        switch(engine, &job.container, Power::Kill).await?;
        kills += 1;
        delay = if kills < EVEN_KILLS {
            delay + step
        } else {
            delay.mul_f64(GROWTH)
        };
    }
    let text = match kills {
        0 => format!("{} has ended before its first kill", job.suite),
        1 => format!("killed {} once", job.suite),
        _ => format!("killed {} {kills} times, each a little later", job.suite),
    };
    stack.cx.note(text).await;
    Ok(has_succeeded)
}

async fn ends_within(engine: &Engine, job: &Subject, time: Duration) -> Result<bool> {
    let deadline = Instant::now() + time;
    loop {
        let found = find::inspect(engine, &job.container).await?;
        if found.is_none_or(|found| container::has_ended(&found)) {
            return Ok(true);
        }
        let remaining = deadline.saturating_duration_since(Instant::now());
        if remaining.is_zero() {
            return Ok(false);
        }
        sleep(POLL.min(remaining)).await;
    }
}
