//! Turns attempts of steps into evidence, and gives a time limit's failure its right cause.

use std::sync::Arc;

use super::properties::describe_check;
use crate::event::{Cause, Failure, FailureKind};
use crate::matrix::{Action, Effect, Step};
use crate::run::api::handles::StepContext;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::timeline::Observed;
use crate::timeline::checks::Check;
use crate::verdict::rules::{Timing, Viewpoint};

/// Records one attempt of a check that began at `began`. Heartbeats and workloads record their own.
pub(crate) fn observe_check(
    job: &Job<'_>,
    step: &Arc<Step>,
    scope: &Scope,
    began: u64,
    result: &Result<(), Failure>,
) {
    if step.form().watches {
        return;
    }
    let timing = if step.form().polls {
        Timing::LastProbe
    } else {
        Timing::Once
    };
    let viewpoint = step.behavior().viewpoint(StepContext { job, step, scope });
    observe(job, scope, (viewpoint, timing), began, result);
}

/// Records an observation, unless the check ended without a result.
pub(crate) fn observe(
    job: &Job<'_>,
    scope: &Scope,
    (viewpoint, timing): (Viewpoint, Timing),
    began: u64,
    result: &Result<(), Failure>,
) {
    if result.as_ref().is_err_and(|failure| !failure.verdict) {
        return;
    }
    let output = match (result, &scope.captured) {
        (Err(_), Some(captured)) => Some(captured.masked_summary(&job.run.sink.secrets)),
        _ => None,
    };
    let check = Check {
        began,
        viewpoint,
        passed: result.is_ok(),
        timing,
        output,
        properties: describe_check(job, &scope.step),
    };
    job.record(&scope.step, Observed::Check(Box::new(check)));
}

/// Whether a store could lose data by this step, so that a workload must read again after it.
pub(crate) fn can_lose_data(step: &Step) -> bool {
    !step.form().keeps_data && !step.form().is_read_only
}

/// A time limit that ends the user's own code is a failure of that code. It stays a timeout, which
/// build servers retry, only if the machine could not be reached.
pub(crate) fn blame_timeout(
    mut failure: Failure,
    action: &Action,
    member: Option<&Member>,
) -> Failure {
    let form = action.form;
    if !form.provisions && form.effect != Effect::Checks && !form.timeout_fails_test {
        return failure;
    }
    let cause = if form.provisions {
        Cause::Converge
    } else {
        Cause::Verify
    };
    let was_reached = member.is_none_or(|member| member.connection.is_established());
    if failure.cause == Cause::Timeout && was_reached && failure.kind != FailureKind::Stalled {
        failure.cause = cause;
    }
    failure
}
