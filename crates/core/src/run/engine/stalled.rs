//! Gives the stalls of a job to the timeline, and to the rules that attribute a failure.

use tokio::time::Instant;

use super::job::Job;
use super::scope::Scope;
use crate::event::Failure;
use crate::matrix::Form;
use crate::run::observers::clock::micros;
use crate::timeline::{Entry, Observed, Period};
use crate::verdict::rules::stalls::{self, FailedAttempt};

/// Records the stalls since the last call as those of `step`.
pub(super) fn record_stalls(job: &Job<'_>, step: &[usize]) {
    for Period { began, ended } in job.stalls.take_new() {
        let entry = Entry {
            at: ended,
            step: step.to_vec(),
            observed: Observed::Stall { began },
        };
        job.recorder.add(entry);
    }
}

/// Turns the failure of an attempt that has just ended into a timeout, if a stall can explain it.
/// `form` is `None` for a failure that the engine has found, and not the step.
pub(crate) fn blame_stall(
    job: &Job<'_>,
    scope: &Scope,
    form: Option<&Form>,
    began: u64,
    failure: Failure,
) -> Failure {
    // A heartbeat or workload knows which of its requests a stall has hit.
    if failure.verdict && form.is_some_and(|it| it.watches) {
        return failure;
    }
    let (all, now) = (job.stalls.since(0), job.clock.now());
    let attempt = FailedAttempt {
        step: &scope.step,
        period: Period::new(began, now),
        expired_limit: find_expired_limit(scope, now),
        runs_tests: form.is_some_and(|it| it.runs_tests),
        was_checked_again: form.is_some_and(|it| it.polls),
    };
    let stalled = job
        .recorder
        .read(|evidence| attempt.find_stalled_time(evidence, &all));
    stalls::blame(failure, stalled)
}

/// The time from the start of the scope's limit until `now`, if the limit is over.
pub(crate) fn find_expired_limit(scope: &Scope, now: u64) -> Option<Period> {
    let overdue = Instant::now().checked_duration_since(scope.deadline?)?;
    let elapsed = scope.limit.as_ref()?.length + overdue;
    Some(Period::new(now.saturating_sub(micros(elapsed)), now))
}
