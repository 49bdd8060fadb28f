//! One action on one instance: hooks around it, its plugin, what the state says afterwards.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use banquet_sdk::State;
use futures::FutureExt;

use super::hooks;
use crate::event::{Cause, EventKind, Failure};
use crate::matrix::{Action, Form, Kind};
use crate::run::api::handles::Machine;
use crate::run::engine::cancellation::blame_cancellation;
use crate::run::engine::infrastructure::{blame_infrastructure, until_hypervisor_fails};
use crate::run::engine::job::{BESIDE, Job};
use crate::run::engine::scope::Scope;
use crate::run::engine::stalled::blame_stall;
use crate::run::engine::work::Work;
use crate::run::logs::quoting::quote_logs;
use crate::run::members::member::Member;
use crate::run::members::ports::access::Access;
use crate::run::members::ports::plugins::local_tool;
use crate::run::observers::idle_systemd::explain_idle_systemd;
use crate::run::observers::observe::blame_timeout;
use crate::run::observers::pipefail::explain_pipefail;
use crate::run::releases::members::adapt_to_release;
use crate::state::unique_id;

/// Does `work`, one action at a time on each member.
pub(crate) async fn action(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
    scope: &Scope,
) -> Result<(), Failure> {
    let what = work.action.form.word;
    let busy = scope.limit(what, async { Ok(member.busy.lock().await) });
    let _busy = busy.await?;
    if work.action.form.runs_tests && !is_set_up(member) {
        let setup = Arc::new(Work {
            action: Action::setup(),
            ..Work::clone(work)
        });
        with_events(job, member, &setup, scope).await?;
    }
    with_events(job, member, work, scope).await
}

/// Like [`action`], as a part of a fault, which the member's own tests may have requested.
pub(crate) async fn action_of_fault(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
    scope: &Scope,
) -> Result<(), Failure> {
    let _busy = job.exclude_actions(member).await;
    with_events(job, member, work, scope).await
}

/// The action between its two events.
async fn with_events(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
    scope: &Scope,
) -> Result<(), Failure> {
    let work = &adapt_to_release(job, member, work).boxed().await?;
    let place = job.place(&work.instance, scope);
    let action = work.action.form.word;
    let attempt = Attempt::on(member);
    job.send(EventKind::Attempted {
        place: place.clone(),
        suite: work.instance.suite.clone(),
        platform: work.instance.platform.clone(),
        action: action.into(),
        action_id: attempt.id.clone(),
        session: attempt.session.clone(),
    })
    .await;
    let work = async {
        let was_stopped = job.run.stop.soon.is_cancelled();
        let ended = hooked(job, member, work, &attempt, scope).await;
        if was_stopped {
            return ended;
        }
        let ended = blame_cancellation(job, scope, ended).await;
        let is_interrupted = ended
            .as_ref()
            .is_err_and(|it| it.cause == Cause::Interrupted);
        // The cleanup outlasts the first signal, which has also ended its command.
        if is_interrupted && work.action.form.removes_member && !scope.cancel.is_cancelled() {
            return hooked(job, member, work, &attempt, scope).await;
        }
        ended
    };
    let work = work.boxed();
    job.report_action(place, action, work, |failure| job.failed(failure))
        .await
}

/// The action between its hooks; `finally_` hooks run whatever happened
/// (lib/kitchen/lifecycle_hooks.rb).
async fn hooked(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
    attempt: &Attempt,
    scope: &Scope,
) -> Result<(), Failure> {
    let mut state = member.state();
    let (mut access, began) = (None, job.clock.now());
    let mut ended = scope
        .limit(work.action.form.word, async {
            hooks::run(job, member, work, "pre", scope).boxed().await?;
            if let Some(opening) =
                local_tool(job, work).map(|it| Access::open(job, it, scope).boxed())
            {
                access = Some(Box::new(opening.await?));
            }
            let scope = access.as_ref().map_or(scope, |it| &it.scope);
            let is_destroy = work.action.form.removes_member;
            member
                .is_being_destroyed
                .store(is_destroy, Ordering::Relaxed);
            let machine = Machine {
                job,
                member,
                work: work.clone(),
                scope,
            };
            let behavior = &work.action.behavior;
            let performing = behavior.perform(&machine, &mut state);
            match work.action.form.user_code() {
                Some(_) => until_hypervisor_fails(job, member, performing).await,
                None => performing.await,
            }
        })
        .await;
    // A step that the tests requested may have changed `last_action`. In the old copy, `note` could set
    // it to the value that it has there, which is no change and would not be stored.
    if scope.step_socket.is_some() {
        ended = ended.and(state.checkpoint().map_err(Failure::from));
        state = member.state();
    }
    if let Some(access) = access {
        ended = access.close(job, ended).boxed().await;
    }
    let mut ended = ended.map_err(|mut failure| {
        if job.ended_with_others(&failure) {
            failure.message = BESIDE.into();
        }
        if scope.step.is_empty() {
            failure = explain_pipefail(job, &work.action, Some(&work.instance), None, failure);
        }
        let failure = blame_stall(job, scope, Some(work.action.form), began, failure);
        blame_timeout(failure, &work.action, Some(member))
    });
    if !work.action.form.removes_member {
        ended = blame_infrastructure(job, Some(member), ended).await;
    }
    if scope.step.is_empty()
        && let Err(failure) = ended
    {
        let mut failure = explain_idle_systemd(job, Some(member), failure)
            .boxed()
            .await;
        if work.action.form.user_code().is_some()
            && failure.may_pass()
            && failure.cause != Cause::Infrastructure
        {
            failure = quote_logs(job, Some(member), began, &[], failure)
                .boxed()
                .await;
        }
        ended = Err(failure);
    }
    let ended = match ended {
        Ok(()) if work.action.form.removes_member => member.forget(),
        ended => note(
            &mut state,
            work.action.form.word,
            attempt,
            &job.run.id,
            ended,
            |text| job.run.sink.masked(text),
        ),
    };
    member.is_being_destroyed.store(false, Ordering::Relaxed);
    // In a phase all learn together, at its end.
    let alone = !scope.step.is_empty() || job.task.subject.members().len() == 1;
    if alone && work.action.form.changes_members() {
        job.look_around();
    }
    let ended = match ended {
        Ok(()) => {
            let hooks = hooks::run(job, member, work, "post", scope).boxed();
            scope.limit("the hooks", hooks).await
        }
        failed => failed,
    };
    let last = Scope::new(&job.run.stop.now).at_step(&scope.step);
    let hooks = hooks::run(job, member, work, "finally", &last).boxed();
    ended.and(last.limit("the hooks", hooks).await)
}

/// Whether the last thing that was done needs no further preparation for tests.
fn is_set_up(member: &Member) -> bool {
    member
        .last_action()
        .and_then(|last| Form::named(&last))
        .is_some_and(|form| form.user_code() == Some(Kind::Verifier))
}

/// Ids of an attempt at an action; the session is the instance's until it is destroyed.
struct Attempt {
    id: String,
    session: String,
}

impl Attempt {
    fn on(member: &Member) -> Self {
        let state = member.state();
        let session = state.str("instance_session_id").map(str::to_owned);
        Self {
            id: unique_id(),
            session: session.unwrap_or_else(unique_id),
        }
    }
}

/// Notes how an action ended (lib/kitchen/instance.rb, `synchronize_or_call`), on disk.
fn note(
    state: &mut State,
    action: &str,
    attempt: &Attempt,
    run: &str,
    ended: Result<(), Failure>,
    mask: impl Fn(&str) -> String,
) -> Result<(), Failure> {
    state.set("instance_session_id", attempt.session.as_str());
    state.set("last_attempted_action", action);
    state.set("last_action_id", attempt.id.as_str());
    state.set("last_kitchen_run_id", run);
    match &ended {
        Ok(()) => {
            state.set("last_action", action);
            state.set("last_error", serde_json::Value::Null);
        }
        Err(failure) => {
            let first = failure.message.lines().next().unwrap_or_default();
            state.set("last_error", mask(first));
        }
    }
    ended.and(state.checkpoint().map_err(Failure::from))
}
