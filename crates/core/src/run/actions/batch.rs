//! Calls a provisioner or verifier that runs once for all members of a step.

use banquet_sdk::{Batch, Context, Converged, Error, Output, TestCase};

use super::machines::ClusterMachines;
use crate::event::{Cause, Failure};
use crate::matrix::Kind;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::seat::{Reply, Request};
use crate::run::engine::work::Work;
use crate::run::events::sink::Printed;

/// Converges one member, together with the others of its step.
pub(crate) async fn converge_in_batch(
    job: &Job<'_>,
    work: &Work,
    cx: &Context,
    scope: &Scope,
) -> Result<Result<Converged, Error>, Failure> {
    let Reply::Converged(result) = submit(job, Kind::Provisioner, work, cx, scope).await? else {
        return Err(no_result());
    };
    if let Err(error) = &result {
        scope.record_failure_text(&error.message);
    }
    Ok(result)
}

/// Tests one member, together with the others of its step. Also returns whether any of them ran a test.
pub(crate) async fn verify_in_batch(
    job: &Job<'_>,
    work: &Work,
    cx: &Context,
    scope: &Scope,
) -> Result<(Result<Vec<TestCase>, Error>, bool), Failure> {
    match submit(job, Kind::Verifier, work, cx, scope).await? {
        Reply::Verified {
            cases,
            has_batch_tests,
        } => Ok((cases, has_batch_tests)),
        Reply::Converged(_) => Err(no_result()),
    }
}

async fn submit(
    job: &Job<'_>,
    kind: Kind,
    work: &Work,
    cx: &Context,
    scope: &Scope,
) -> Result<Reply, Failure> {
    let request = Request {
        kind,
        instance: work.instance.clone(),
        cx: cx.clone(),
    };
    match &scope.seat {
        Some(seat) => seat.submit(request).await,
        None => run_batch(job, vec![request], scope)
            .await?
            .pop()
            .ok_or_else(no_result),
    }
}

/// Runs `requests`, which all have the same plugin, and returns one reply for each.
pub(crate) async fn run_batch(
    job: &Job<'_>,
    requests: Vec<Request>,
    scope: &Scope,
) -> Result<Vec<Reply>, Failure> {
    let first = requests.first().ok_or_else(no_result)?;
    let (kind, name) = (first.kind, first.instance.plugin(first.kind).name.clone());
    let (instances, contexts): (Vec<_>, Vec<_>) =
        requests.into_iter().map(|it| (it.instance, it.cx)).unzip();
    let machines = ClusterMachines::new(job, &instances, scope);
    let shared_output = Printed::new(&job.run.sink, job.place_of_subject(scope), scope);
    let output: &dyn Output = match &contexts[..] {
        [only] => &*only.output,
        _ => &shared_output,
    };
    let batch = Batch::new(&contexts, &machines, output);
    let registry = &job.run.kitchen.registry;
    let replies: Vec<Reply> = if kind == Kind::Provisioner {
        let provisioner = registry.provisioner(&name)?;
        let results = provisioner
            .as_batch()
            .ok_or_else(no_result)?
            .converge_batch(&batch)
            .await;
        results.into_iter().map(Reply::Converged).collect()
    } else {
        let verifier = registry.verifier(&name)?;
        let results = verifier
            .as_batch()
            .ok_or_else(no_result)?
            .verify_batch(&batch)
            .await;
        let mut all_cases = results.iter().flatten().flatten();
        let has_batch_tests = all_cases.any(TestCase::has_run);
        let reply = |cases| Reply::Verified {
            cases,
            has_batch_tests,
        };
        results.into_iter().map(reply).collect()
    };
    if replies.len() != contexts.len() {
        return Err(no_result());
    }
    Ok(replies)
}

fn no_result() -> Failure {
    Failure::new(
        Cause::Internal,
        "the plugin did not return one result for each member",
    )
}
