//! Keeps a cancelled job from looking like a failed test.
//!
//! Jenkins and GitLab's Docker executor signal the kitchen's commands before the kitchen, so a
//! command fails first. A failure that would end the test therefore waits for the kitchen's own signal.

use std::time::Duration;

use banquet_system::Owner;
use tokio::time::Instant;

use super::job::Job;
use super::scope::Scope;
use crate::event::{Cause, Failure};

/// Jenkins waits up to five seconds for all children, and GitLab one second for each.
const LONG_WAIT: Duration = Duration::from_secs(6);
/// Enough for a supervisor that goes on as soon as a child has ended.
const SHORT_WAIT: Duration = Duration::from_millis(200);
const TIME_TO_REPORT: Duration = Duration::from_secs(1);

/// Replaces a failure by an interruption if the run is stopped just before or after it.
///
/// Only the first failure of a run waits: if that one is real, the run has a failed test anyway.
pub(crate) async fn blame_cancellation(
    job: &Job<'_>,
    scope: &Scope,
    result: Result<(), Failure>,
) -> Result<(), Failure> {
    let run = job.run;
    let failure = match result {
        Err(failure) if run.control.is_stopped_by_signals && !scope.may_fail => failure,
        other => return other,
    };
    if matches!(failure.cause, Cause::Interrupted | Cause::Config) {
        return Err(failure);
    }
    let deadline = *run.signal_deadline.get_or_init(|| {
        let is_likely = run.control.is_signalled_last || Owner::was_command_terminated(LONG_WAIT);
        Instant::now() + if is_likely { LONG_WAIT } else { SHORT_WAIT }
    });
    // The step's time limit must not replace the failure while it waits.
    let limit = scope.deadline.and_then(|it| it.checked_sub(TIME_TO_REPORT));
    let deadline = limit.map_or(deadline, |it| it.min(deadline));
    // Boxed, because every running step has room for this future.
    let stopped = Box::pin(tokio::time::timeout_at(deadline, run.stop.soon.cancelled()));
    if Instant::now() < deadline && stopped.await.is_ok() {
        let hint = format!("At the same time, this failed: {}", failure.message);
        return Err(Failure::interrupted().hint(hint));
    }
    Err(failure)
}

/// Fails if the job is being cancelled, although its steps have passed: a step that may fail also
/// passes if the build server ends its command.
pub(crate) async fn confirm_pass(job: &Job<'_>) -> Result<(), Failure> {
    let is_in_doubt = job.run.control.is_signalled_last && Owner::was_command_terminated(LONG_WAIT);
    if is_in_doubt
        && tokio::time::timeout(LONG_WAIT, job.run.stop.soon.cancelled())
            .await
            .is_ok()
    {
        return Err(Failure::interrupted());
    }
    Ok(())
}
