//! Runs a step or block of a changed test, so that the checks after the first failure get their turn.

use futures::future::BoxFuture;
use tokio::time::Instant;

use super::job::Job;
use super::scope::Scope;
use crate::event::{Cause, Failure, Outcome};
use crate::matrix::{Effect, Step, StepNode};
use crate::plan::Mutation;
use crate::run::fault::requested::RequestedFaults;
use crate::run::mutation::MutatedRun;
use crate::run::services::health::is_service;
use crate::verdict::rules::mutation::CheckResult;

/// `run_node` runs `node` in the ordinary way.
pub(super) async fn run_mutated(
    job: &Job<'_>,
    run: &MutatedRun,
    node: &StepNode,
    scope: &Scope,
    run_node: for<'a> fn(&'a Job<'a>, &'a StepNode, &'a Scope) -> BoxFuture<'a, Outcome>,
) -> Outcome {
    // The test that has requested a step needs its real result.
    if RequestedFaults::current().is_some() {
        return run_node(job, node, scope).await;
    }
    let StepNode::Step(step) = node else {
        return defer_failure(run, node, scope, run_node(job, node, scope).await);
    };
    if run.first_failure().is_some() && is_skipped(run, step, scope) {
        return Outcome::Skipped("the change has been noticed".into());
    }
    let scope = &limit_step(run, step, scope);
    let has_time = scope.deadline.is_none_or(|it| it > Instant::now());
    let can_start = has_time && job.services.check_exits().is_ok();
    let was_off = is_member_off(job, step);
    let mut outcome = run_node(job, node, scope).await;
    if step.checks() {
        let result = match &outcome {
            Outcome::Failed(failure) if can_start && is_own_failure(job, step, failure) => {
                CheckResult::Failed
            }
            Outcome::Failed(_) => CheckResult::Blocked,
            Outcome::Skipped(_) => CheckResult::CutOff,
            _ => CheckResult::Passed,
        };
        run.coverage.record(&scope.step, result);
    }
    // An ordinary run refuses this step, and so notices the change.
    if was_off
        && job.may_test_without_member(step)
        && !step.options.allow_failure
        && !scope.cancel.is_cancelled()
    {
        let message = format!("{}: its member is off", step.text);
        outcome = Outcome::Failed(Failure::new(Cause::Verify, message));
    }
    defer_failure(run, node, scope, outcome)
}

fn limit_step(run: &MutatedRun, step: &Step, scope: &Scope) -> Scope {
    let mut scope = scope.clone();
    if run.first_failure().is_some() {
        // Failed checks may have used up the time of their block.
        (scope.deadline, scope.limit) = (None, None);
    }
    let ends_with_others = step.form().watches && scope.enough.is_some();
    let is_unlimited = step.options.limit.is_none() && !ends_with_others;
    scope.within(is_unlimited.then_some(&run.coverage.step_limit))
}

/// A wait that has failed before would only use up its time, and a fault could undo the change.
fn is_skipped(run: &MutatedRun, step: &Step, scope: &Scope) -> bool {
    let names_victim = matches!(&run.mutation, Mutation::SwitchOff { suite, .. } if step.suites().any(|it| it == suite));
    (step.form().polls && !run.coverage.is_open(&scope.step))
        || (names_victim && (step.form().effect == Effect::Breaks || step.form().changes_members()))
}

fn is_member_off(job: &Job<'_>, step: &Step) -> bool {
    job.of_step(step).is_ok_and(|it| {
        !it.lives()
            || job.ledger.silenced(&it.instance.name).is_some()
            || job.services.has_ended(&it.instance.suite)
    })
}

/// Whether the check itself has failed. Any command fails on a member that is off.
fn is_own_failure(job: &Job<'_>, step: &Step, failure: &Failure) -> bool {
    if failure.cause != Cause::Verify {
        return false;
    }
    if !is_member_off(job, step) {
        return true;
    }
    if step.form().polls {
        // A service is its process, so a wait for it asks whether it runs.
        return !step.behavior().has_command()
            || job.of_step(step).is_ok_and(|it| is_service(job, it));
    }
    failure.verdict && job.may_test_without_member(step)
}

/// Keeps a failure for the end of the run, if a check can still have its turn.
fn defer_failure(run: &MutatedRun, node: &StepNode, scope: &Scope, outcome: Outcome) -> Outcome {
    // A block around it may expect the failure, or try again.
    let failure = match outcome {
        Outcome::Failed(failure) if !scope.may_fail && failure.may_pass() => failure,
        other => return other,
    };
    if matches!(failure.cause, Cause::Verify | Cause::Converge) {
        run.first_failure.get_or_init(|| failure.clone());
    }
    let has_open_check = scope
        .step
        .first()
        .is_some_and(|it| run.coverage.has_open_check_from(*it));
    if run.first_failure().is_some() && has_open_check && !node.has(&|it| it.form().needs_person) {
        Outcome::Allowed(failure)
    } else {
        Outcome::Failed(failure)
    }
}
