//! A converge: the provisioner's work, done again where it asks for that.

use banquet_sdk::{Changes, Error, ExitStatus, Retry, State, wording};
use futures::FutureExt;

use super::batch::converge_in_batch;
use super::files::Files;
use crate::event::{Cause, EventKind, Failure};
use crate::matrix::Kind;
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;
use crate::run::members::member::Member;
use crate::run::services::update::update_service;

/// Converges, and fails where that changes something and must not.
pub(crate) async fn converge(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let before = match job.baselines.take_files(&scope.step) {
        Some(files) => Some(Files(files)),
        None => Files::of(job, member, work, scope).await?,
    };
    if let Some(before) = &before {
        // If this attempt fails or runs out of time, the next one compares with the same files.
        job.baselines.keep_files(&scope.step, before.0.clone());
    }
    let reported = match update_service(job, member, work, state, scope)
        .boxed()
        .await?
    {
        Some(changes) => changes,
        None => provision(job, member, work, state, scope).await?,
    };
    let after = Files::of(job, member, work, scope).await?;
    job.baselines.take_files(&scope.step);
    let result = match (before.zip(after), reported) {
        _ if !work.idempotent => Ok(()),
        (None, reported) | (_, reported @ Changes::Changed(_)) => unchanged(&reported),
        (Some((before, after)), _) => unchanged(&after.since(&before)).map_err(|failure| {
            failure.hint("`idempotent: {files: true, except: [PATH]}` lets a path change.")
        }),
    };
    if let Err(failure @ Failure { verdict: true, .. }) = &result {
        job.baselines.mark_changed(&scope.step);
        scope.capture(None, &failure.message);
    }
    result
}

/// Converges, up to `max_retries` times more where an exit code or a lost connection asks for
/// it; each time once the machine is back.
async fn provision(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<Changes, Failure> {
    let instance = &work.instance;
    let provisioner = job.registry().provisioner(&instance.provisioner.name)?;
    let cx = context(job, work, Kind::Provisioner, state, scope).await?;
    let failure = |error: Error| {
        let answered = error
            .exit_code
            .is_none_or(|it| ExitStatus(it).is_own_code());
        let failure = Failure::plugin(Cause::Converge, error, &cx, Kind::Provisioner);
        let verdict = answered && failure.cause == Cause::Converge;
        failure.with_verdict(verdict)
    };
    let retry = provisioner.retry(&cx).map_err(failure)?;
    let mut retries = 0;
    let converged = loop {
        let connection = connect(job, member, work, state, scope).await?;
        let result = if provisioner.as_batch().is_some() {
            converge_in_batch(job, work, &cx, scope).boxed().await?
        } else {
            scope.leave_batch();
            provisioner.converge(&cx, &*connection, state).await
        };
        let error = match result {
            Ok(converged) => break converged,
            Err(error) => error,
        };
        scope.capture(error.exit_code, "");
        if work.idempotent && error.has_changes() {
            job.baselines.mark_changed(&scope.step);
            return Err(failure(error));
        }
        if !retry.is_asked_by(&error) || retries == retry.max_retries {
            return Err(failure(advised(error, &retry, retries)));
        }
        retries += 1;
        let message = format!(
            "{error}: converging again in {} (retry {retries} of {})",
            wording::time(retry.wait_for_retry.0),
            retry.max_retries
        );
        let place = job.place(instance, scope);
        job.send(EventKind::Warned { place, message }).await;
        drop(connection);
        tokio::time::sleep(retry.wait_for_retry.0).await;
        // The next one waits for the machine.
        member.connection.forget().await;
    };
    Ok(converged.changes)
}

/// The error of the last attempt, with what to do about it.
fn advised(error: Error, retry: &Retry, retries: u32) -> Error {
    if retries > 0 {
        let tries = retries + 1;
        return error.hint(format!("It was tried {tries} times (`max_retries`)."));
    }
    if error.lost && retry.retry_on_exit_code.0.is_empty() {
        error.hint(
            "If the converge reboots the machine, set `retry_on_exit_code` of the provisioner.",
        )
    } else {
        error
    }
}

fn unchanged(changes: &Changes) -> Result<(), Failure> {
    match changes {
        Changes::Unchanged => Ok(()),
        Changes::Changed(changes) => Err(Failure::verdict(
            Cause::Converge,
            format!("the converge is not idempotent, it changed: {}", changes.join("; ")),
        )),
        Changes::Unknown => Err(Failure::new(
            Cause::Converge,
            "the provisioner did not report whether the converge changed anything",
        )
        .hint("Scripts report this by writing a line for each change to the file $KITCHEN_CHANGES; an empty file says that nothing was changed.")
        .hint("Or let the kitchen compare the files: `idempotent: {files: true}`.")),
    }
}
