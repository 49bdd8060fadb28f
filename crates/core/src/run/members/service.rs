//! `start` and `ready` of a suite: a member that is switched on again is in service again.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;

use super::member::Member;
use crate::event::{Cause, Failure};
use crate::matrix::{Form, Step, TimeLimit};
use crate::run::api::handles::StepContext;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::monitor::checkpoints;
use crate::run::observers::observe::{blame_timeout, observe};
use crate::run::services::health::is_service;
use crate::run::services::policies::track_kept_policy;
use crate::verdict::rules::Timing;

/// A service that a converge has started gets this long to become `ready`, before `start` runs.
const STARTUP_TIME: Duration = Duration::from_secs(1);

/// Runs the commands of `start`.
pub(crate) async fn start(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let _changing = checkpoints::intervene(job, [member].into_iter());
    let commands = &member.instance.service.start;
    if commands.is_empty() || !is_installed(job, member) {
        return Ok(());
    }
    for step in commands {
        let behavior = step.behavior();
        let scope = &scope.within(step.options.limit.as_ref());
        let ran = scope
            .limit(&step.text, behavior.run(StepContext { job, step, scope }))
            .await;
        ran.map_err(|failure| no_recovery(failure, step, member))?;
    }
    Ok(())
}

/// Like [`start`], after a converge that may have started the service itself.
pub(crate) async fn start_unless_running(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let service = &member.instance.service;
    let Some(step) = member
        .instance
        .service
        .ready
        .as_ref()
        .filter(|_| !service.start.is_empty())
    else {
        return start(job, member, scope).await;
    };
    let brief = scope.within(Some(&TimeLimit::new(STARTUP_TIME, "that of one probe")));
    let cx = StepContext {
        job,
        step,
        scope: &brief,
    };
    if step.behavior().run(cx).await.is_ok() {
        return Ok(());
    }
    match start(job, member, scope).await {
        // A slow service from the converge makes a second one fail.
        Err(failure) => ready(job, member, scope).await.map_err(|_| failure),
        started => started,
    }
}

/// Waits until `ready` holds, unless the member is off or paused.
pub(crate) async fn ready(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    Box::pin(track_kept_policy(job, member)).await;
    let Some(step) = member.instance.service.ready.as_ref() else {
        return Ok(());
    };
    let is_dispensed = member
        .state()
        .get(banquet_sdk::project_copy::IS_DISPENSED)
        .is_some();
    if is_dispensed || !is_installed(job, member) || job.ledger.is_down(&member.instance.name) {
        return Ok(());
    }
    let scope = scope.within(step.options.limit.as_ref());
    let began = job.clock.now();
    let cx = StepContext {
        job,
        step,
        scope: &scope,
    };
    let waited = step.behavior().run(cx).await;
    waited.map_err(|failure| no_recovery(failure, step, member))?;
    checkpoints::ready_has_held(job, member);
    observe(
        job,
        &scope,
        (cx.own_viewpoint(), Timing::Recovery),
        began,
        &Ok(()),
    );
    Ok(())
}

/// Waits until `least` of `suites` are switched on and `ready`.
pub(crate) async fn at_least(
    job: &Job<'_>,
    suites: &[String],
    least: usize,
    scope: &Scope,
) -> Result<(), Failure> {
    let members = suites.iter().filter_map(|it| job.members.of_suite(it));
    let mut waits: FuturesUnordered<_> = members
        .filter(|it| it.lives() && !job.ledger.is_down(&it.instance.name))
        .filter(|it| !job.services.has_ended(&it.instance.suite))
        .filter(|it| !is_wiped(job, it))
        .map(|it| ready(job, it, scope))
        .collect();
    let (mut count, mut why) = (
        0,
        Failure::new(
            Cause::Verify,
            "the others are off or paused, or lack a converge after their reinstall",
        ),
    );
    while count < least {
        match waits.next().await {
            Some(Ok(())) => count += 1,
            Some(Err(failure)) => why = failure,
            None => {
                let shortage =
                    format!("`min_in_service` is {least}, and {count} would stay in service");
                return Err(why.prefixed(shortage));
            }
        }
    }
    Ok(())
}

/// Whether a `reinstall` has removed what the member's converge had installed.
fn is_wiped(job: &Job<'_>, member: &Member) -> bool {
    let last_attempt = member.state().remove("last_attempted_action");
    let form = last_attempt.and_then(|it| Form::named(it.as_str()?));
    form.is_some_and(|it| it.installs_host && !it.adds_member) && !is_installed(job, member)
}

/// Before its first converge, a machine has nothing to start.
fn is_installed(job: &Job<'_>, member: &Member) -> bool {
    let converges = |step: &Step| step.form().provisions && step.is_on(&member.instance.suite);
    let never_converges = || {
        job.task
            .cluster
            .as_ref()
            .is_some_and(|it| !it.steps.iter().any(|node| node.has(&converges)))
    };
    let is_converged = member
        .last_action()
        .and_then(|it| Form::named(&it))
        .is_none_or(|it| !it.adds_member);
    member.lives() && (is_converged || is_service(job, member) || never_converges())
}

/// A service that does not come back fails the test, but not in the way that `expect_failure` expects.
fn no_recovery(failure: Failure, step: &Step, member: &Member) -> Failure {
    blame_timeout(failure, &step.action, Some(member)).with_verdict(false)
}
