//! Turns attempts of steps into evidence, and gives a time limit's failure its right cause.

use crate::event::{Cause, Failure};
use crate::matrix::actions::Effect;
use crate::matrix::{Action, Condition, Step};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::dialer::parse_target;
use crate::run::members::member::Member;
use crate::verdict::rules::{FailureOutput, Observation, Timing, Viewpoint};

/// Records one attempt of a check that began at `began`. Heartbeats and workloads record their own.
pub(crate) fn observe_check(
    job: &Job<'_>,
    step: &Step,
    scope: &Scope,
    began: u64,
    result: &Result<(), Failure>,
) {
    let timing = match step.action {
        Action::Heartbeat(_) | Action::Workload(_) => return,
        Action::Wait { .. } => Timing::LastProbe,
        _ => Timing::Once,
    };
    observe(job, scope, (viewpoint(job, step), timing), began, result);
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
    let output = || {
        scope.captured.as_ref().map_or_else(
            FailureOutput::default,
            super::expected_failure::Captured::summary,
        )
    };
    job.recorder.observe(Observation {
        step: scope.step.clone(),
        viewpoint,
        timing,
        began,
        ended: job.clock.now(),
        failure: result.is_err().then(output),
    });
}

fn viewpoint(job: &Job<'_>, step: &Step) -> Viewpoint {
    let Ok(member) = job.of_step(step) else {
        return Viewpoint::default();
    };
    let own = Some(member.instance.name.clone());
    match &step.action {
        Action::Verify if verifies_from_workstation(member, step) => Viewpoint::default(),
        Action::Wait {
            condition: Condition::Port(_),
            ..
        } => Viewpoint {
            observer: own.clone(),
            target: own,
            only_connects: true,
        },
        Action::Wait {
            condition: Condition::Http { url, .. },
            ..
        } => {
            let url = job
                .expressions(Some(&member.instance), step.rolling)
                .text(url, None)
                .ok();
            let host = url
                .and_then(|url| parse_target(&url).ok())
                .map(|target| target.host);
            let target =
                host.and_then(|host| job.dialer().find_instance(Some(member), host.as_deref()));
            Viewpoint {
                observer: own,
                target,
                only_connects: false,
            }
        }
        _ => Viewpoint {
            observer: own,
            ..Viewpoint::default()
        },
    }
}

/// Other verifiers run their tests on the member, even if the tool itself runs on the workstation.
fn verifies_from_workstation(member: &Member, step: &Step) -> bool {
    let verifier = member.instance.for_step(step).verifier;
    let remote_exec = verifier.section.values.get("remote_exec");
    verifier.name == "shell" && remote_exec.and_then(banquet_sdk::lenient::as_bool) != Some(true)
}

/// Whether a store could lose data by this step, so that a workload must read again after it.
pub(crate) fn can_lose_data(step: &Step) -> bool {
    let is_harmless = matches!(step.action, Action::Heal | Action::Workload(_));
    !is_harmless && !step.action.kind().form().is_read_only
}

/// A time limit that ends the user's own code is a failure of that code. It stays a timeout, which
/// build servers retry, only if the machine could not be reached.
pub(crate) fn blame_timeout(
    mut failure: Failure,
    action: &Action,
    member: Option<&Member>,
) -> Failure {
    let form = action.kind().form();
    let cause = match action {
        Action::Converge => Cause::Converge,
        _ if form.effect == Effect::Checks || form.timeout_fails_test => Cause::Verify,
        _ => return failure,
    };
    let was_reached = member.is_none_or(|member| member.connection.is_established());
    if failure.cause == Cause::Timeout && was_reached {
        failure.cause = cause;
    }
    failure
}
