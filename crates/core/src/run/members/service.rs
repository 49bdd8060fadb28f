//! `start` and `ready` of a suite: a member that is switched on again is in service again.

use futures::StreamExt;
use futures::stream::FuturesUnordered;

use super::member::Member;
use crate::event::{Cause, Failure};
use crate::matrix::{Action, ActionKind, Step};
use crate::run::actions::command::exec;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::observers::observe::{blame_timeout, observe};
use crate::run::observers::wait::wait;
use crate::run::services::health::is_service;
use crate::verdict::rules::{Timing, Viewpoint};

/// Runs the commands of `start`.
pub(crate) async fn start(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    for step in member
        .instance
        .service
        .start
        .iter()
        .filter(|_| is_installed(job, member))
    {
        if let Action::Exec {
            command,
            environment,
            expect,
        } = &step.action
        {
            let scope = scope.within(step.options.limit.as_ref());
            let ran = scope
                .limit(
                    &step.text,
                    Box::pin(exec(
                        job,
                        member,
                        step,
                        (command, environment),
                        expect,
                        &scope,
                    )),
                )
                .await;
            ran.map_err(|failure| no_recovery(failure, member))?;
        }
    }
    Ok(())
}

/// Waits until `ready` holds, unless the member is off or paused.
pub(crate) async fn ready(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<(), Failure> {
    let Some(
        step @ Step {
            action:
                Action::Wait {
                    condition,
                    interval,
                },
            ..
        },
    ) = &member.instance.service.ready
    else {
        return Ok(());
    };
    if !is_installed(job, member) || job.ledger.is_down(&member.instance.name) {
        return Ok(());
    }
    let scope = scope.within(step.options.limit.as_ref());
    let began = job.clock.now();
    let waited = Box::pin(wait(job, step, condition, *interval, &scope)).await;
    waited.map_err(|failure| no_recovery(failure, member))?;
    observe(
        job,
        &scope,
        (
            Viewpoint {
                observer: Some(member.instance.name.clone()),
                ..Viewpoint::default()
            },
            Timing::Recovery,
        ),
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
    last_attempt.is_some_and(|it| it == ActionKind::Reinstall.word()) && !is_installed(job, member)
}

/// Before its first converge, a machine has nothing to start.
fn is_installed(job: &Job<'_>, member: &Member) -> bool {
    let converges = |step: &Step| step.does(&Action::Converge, &member.instance.suite);
    let never_converges = || {
        job.task
            .cluster
            .as_ref()
            .is_some_and(|it| !it.steps.iter().any(|node| node.has(&converges)))
    };
    let is_converged = member.last_action().as_deref() != Some("create");
    member.lives() && (is_converged || is_service(job, member) || never_converges())
}

/// A service that does not come back fails the test, but not in the way that `expect_failure` expects.
fn no_recovery(failure: Failure, member: &Member) -> Failure {
    blame_timeout(failure, &Action::Verify, Some(member)).with_verdict(false)
}
