//! Creates members. The kitchen asks for each one, but only one call of Compose can keep the order
//! of `depends_on`. So the first request creates all members that were announced, and the others
//! collect their results.

use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, Health, Result};
use banquet_stack::compose::{Lifetime, Model};
use banquet_system::tasks::join_all;

use tokio::time::Instant;

use super::explain::StartError;
use super::health::{Subject, find_culprit};
use super::isolation::container_name;
use super::resolved::Resolved;
use super::settling::settle;
use super::shared::{Outcome, Queue};
use super::stack::Stack;
use super::{cleanup, output};

/// Creates the member of `stack.cx`, unless an earlier request has done it.
pub async fn create(
    stack: &Stack<'_>,
    resolved: &Resolved,
    subject: Subject,
    limit: Duration,
) -> Result<()> {
    let suite = &stack.cx.identity.suite;
    let mut queue = stack.cluster.queue.lock().await;
    if !queue.results.contains_key(suite) {
        if !queue.pending.iter().any(|it| it.suite == *suite) {
            queue.pending.push(subject);
        }
        let instance = stack.cx.identity.instance.clone();
        queue.instances.insert(suite.clone(), instance);
        create_pending(stack, resolved, &mut queue, limit).await?;
    }
    let outcome = queue.results.remove(suite);
    drop(queue);
    let Some(Outcome { result, output }) = outcome else {
        return Ok(());
    };
    for line in output {
        stack.cx.output.line(line).await;
    }
    result
}

async fn create_pending(
    stack: &Stack<'_>,
    resolved: &Resolved,
    queue: &mut Queue,
    limit: Duration,
) -> Result<()> {
    let (cx, engine) = (stack.cx, stack.engine);
    for warning in &resolved.warnings {
        cx.note(format!("warning of Compose: {warning}")).await;
    }
    let subject = |pending: &Subject| {
        let service = resolved.outline.service_of(&pending.suite);
        Subject {
            lifetime: service.map_or(Lifetime::Unknown, |service| service.lifetime),
            is_dispensable: service.is_some_and(|service| service.is_optional),
            ..pending.clone()
        }
    };
    let subjects: Vec<Subject> = queue.pending.iter().map(subject).collect();
    let members: Vec<&str> = subjects.iter().map(|it| it.suite.as_str()).collect();
    let result = match stack
        .define(resolved, queue.instances.clone(), &members, |_| {})
        .await
    {
        Ok(model) => start(stack, &model, &subjects, &["--no-recreate"], limit).await,
        Err(error) => Err(error.into()),
    };
    let service = result.as_ref().err().and_then(|it| it.service.as_deref());
    let blamed = members.iter().position(|member| Some(*member) == service);
    let result = result.map_err(Error::from);

    // A cluster that never came up has nothing to look at but its output.
    let is_rolled_back = result.is_err() && cx.peers.0.is_empty();
    let mut outputs = vec![Vec::new(); subjects.len()];
    if is_rolled_back {
        outputs = join_all(
            subjects
                .iter()
                .map(|it| output::last_lines(engine, &it.container)),
        )
        .await;
        // At its first error, Compose abandons the requests for the other containers.
        let may_be_busy = result
            .as_ref()
            .is_err_and(|it| it.kind != ErrorKind::Action);
        if let Err(error) = cleanup::remove_cluster(engine, cx, may_be_busy).await {
            cx.note(format!("warning: {error}. Run `kitchen destroy`."))
                .await;
        }
    } else {
        queue.pending.clear();
    }
    for (index, (subject, output)) in subjects.into_iter().zip(outputs).enumerate() {
        let is_blamed = index == blamed.unwrap_or_default();
        let result = result
            .clone()
            .map_err(|error| if is_blamed { error } else { shorten(&error) });
        queue
            .results
            .insert(subject.suite, Outcome { result, output });
    }
    Ok(())
}

fn shorten(error: &Error) -> Error {
    let first_line = error.message.lines().next().unwrap_or_default();
    let reason = first_line.split("; ").next().unwrap_or_default();
    Error {
        is_consequence: true,
        ..Error::new(error.kind, format!("the cluster did not start: {reason}"))
    }
}

/// Builds and starts `subjects`, and waits until they are ready. `options` are those of `compose up`.
pub async fn start(
    stack: &Stack<'_>,
    model: &Model,
    subjects: &[Subject],
    options: &[&str],
    limit: Duration,
) -> Result<(), StartError> {
    let members: Vec<&str> = subjects.iter().map(|it| it.suite.as_str()).collect();
    stack.build(model, &members).await?;
    let deadline = Instant::now() + limit;
    launch(stack, model, subjects, options, limit).await?;
    settle(stack.engine, subjects, deadline).await
}

/// Like [`start`], but it builds nothing, and waits only for what `depends_on` demands.
pub async fn launch(
    stack: &Stack<'_>,
    model: &Model,
    subjects: &[Subject],
    options: &[&str],
    limit: Duration,
) -> Result<(), StartError> {
    let members: Vec<&str> = subjects
        .iter()
        .map(|subject| subject.suite.as_str())
        .collect();
    if let Err(failure) = stack.up(model, &members, options, limit).await {
        // An error with advice has a cause outside of the services.
        if !failure.error.hints.is_empty() {
            return Err(failure);
        }
        let has_timed_out = failure.error.kind == ErrorKind::Timeout;
        return Err(find_culprit(stack.engine, subjects, has_timed_out)
            .await
            .unwrap_or(failure));
    }
    Ok(())
}

/// Replaces the running containers that are still in the network stack of the old container of `owner`.
pub async fn restart_sidecars(
    stack: &Stack<'_>,
    model: &Model,
    owner: &Subject,
    is_done: impl Fn(&str) -> bool,
    limit: Duration,
) -> Result<()> {
    let mut sidecars = Vec::new();
    for name in model.list_sidecars(&owner.suite) {
        let sidecar = Subject {
            suite: name.into(),
            container: container_name(&stack.cx.identity, name),
            ..owner.clone()
        };
        if !is_done(name)
            && matches!(
                sidecar.health(stack.engine).await?,
                Health::Ready | Health::NotReady(_)
            )
        {
            sidecars.push(sidecar);
        }
    }
    if !sidecars.is_empty() {
        start(stack, model, &sidecars, &["--force-recreate"], limit).await?;
    }
    Ok(())
}
