//! Runs a step with several members: chooses them, runs them at the same time, and collects those
//! whose plugin works on all of them at once into batches.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use banquet_system::cleanup;
use banquet_system::tasks::join_all;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;

use super::block::concurrent;
use super::job::Job;
use super::node::RunNode;
use super::scope::Scope;
use super::seat::{Message, ReplySender, Request, Seat};
use crate::event::{EventKind, Failure, Outcome};
use crate::matrix::{Block, Step, StepGroup, StepNode};
use crate::plan::title::title;
use crate::run::actions::batch::run_batch;
use crate::run::fault::choose_groups;
use crate::run::releases::updates::sort_into_waves;
use crate::run::services::health::is_service;

/// Runs `block`, which has one step for each member of `group`.
pub(crate) async fn run_group(
    job: &Job<'_>,
    block: &Block,
    group: &StepGroup,
    scope: &Scope,
) -> Result<(), Failure> {
    let chosen = choose_suites(job, block, group, scope).await?;
    let mut nodes = Vec::new();
    let mut scopes = Vec::new();
    for (index, node) in block.children.iter().enumerate() {
        let inner = scope.at(block.number(index));
        let suite = step_of(node).and_then(|step| step.suite.as_ref());
        if chosen
            .as_ref()
            .zip(suite)
            .is_some_and(|(all, suite)| !all.contains(suite))
        {
            report_skipped(job, node, &inner, "the member was not chosen").await;
            continue;
        }
        nodes.push(node);
        scopes.push(inner);
    }
    let run = |scopes: Vec<Scope>| run_in_waves(job, nodes.into_iter().zip(scopes).collect());
    with_batches(job, scopes, scope, run).await
}

/// Gives each of `scopes` a seat, and serves their batches while `work` runs. Each must leave its batch at its end.
pub(crate) async fn with_batches<F: Future<Output = Result<(), Failure>>>(
    job: &Job<'_>,
    mut scopes: Vec<Scope>,
    scope: &Scope,
    work: impl FnOnce(Vec<Scope>) -> F,
) -> Result<(), Failure> {
    let (sender, receiver) = mpsc::unbounded_channel();
    for (index, inner) in scopes.iter_mut().enumerate() {
        let sender = sender.clone();
        inner.seat = Some(Seat { index, sender });
    }
    let count = scopes.len();
    let result = tokio::select! {
        result = work(scopes) => result,
        () = collect_batches(job, count, receiver, scope) => Err(Failure::interrupted()),
    };
    // A batch that was dropped may still be ending its commands.
    cleanup::settled().await;
    result
}

/// The update of a service follows the updates of those that it depends on. All other steps run at once.
async fn run_in_waves(job: &Job<'_>, children: Vec<(&StepNode, Scope)>) -> Result<(), Failure> {
    let find_updated = |(node, _): &(&StepNode, Scope)| {
        let step = step_of(node).filter(|step| step.form().provisions)?;
        let member = job
            .of_step(step)
            .ok()
            .filter(|member| is_service(job, member))?;
        let instance = member.instance.for_step(step);
        (instance.provisioner.name == instance.driver.name).then_some(member)
    };
    let waves = sort_into_waves(job, children, find_updated);
    for (_, inner) in waves.iter().skip(1).flatten() {
        inner.leave_batch();
    }
    let mut result = Ok(());
    for wave in &waves {
        let mut members: Vec<BoxFuture<'_, Outcome>> = Vec::new();
        for (node, inner) in wave {
            if result.is_err() {
                report_skipped(
                    job,
                    node,
                    inner,
                    "an earlier service of the step has failed",
                )
                .await;
                continue;
            }
            members.push(Box::pin(async move {
                let outcome = job.node(node, inner).await;
                inner.leave_batch();
                outcome
            }));
        }
        result = result.and(concurrent(job, members).await);
    }
    result
}

fn step_of(node: &StepNode) -> Option<&Step> {
    match node {
        StepNode::Step(step) => Some(step),
        StepNode::Block(_) => None,
    }
}

/// The suites that a choice at run time takes; `None` if the step has no such choice.
async fn choose_suites(
    job: &Job<'_>,
    block: &Block,
    group: &StepGroup,
    scope: &Scope,
) -> Result<Option<HashSet<String>>, Failure> {
    let first = block.children.iter().find_map(step_of);
    let Some(first) = first.filter(|_| !group.choices.is_empty()) else {
        return Ok(None);
    };
    let whole = Step {
        text: group.text.clone(),
        choices: vec![group.choices.clone()],
        ..Step::clone(first)
    };
    let members = choose_groups(job, &whole, scope).await?.concat();
    Ok(Some(
        members.iter().map(|it| it.instance.suite.clone()).collect(),
    ))
}

async fn report_skipped(job: &Job<'_>, node: &StepNode, scope: &Scope, reason: &str) {
    let place = job.place_of_node(node, scope);
    job.report_step_start(&place, &title(node), 1).await;
    job.send(EventKind::StepFinished {
        place,
        title: title(node),
        attempts: 1,
        outcome: Outcome::Skipped(reason.into()),
        duration: Duration::ZERO,
    })
    .await;
}

/// Starts the batches whenever all members that have not left are ready.
async fn collect_batches(
    job: &Job<'_>,
    count: usize,
    mut receiver: mpsc::UnboundedReceiver<(usize, Message)>,
    scope: &Scope,
) {
    let mut expected: HashSet<usize> = (0..count).collect();
    let mut ready: BTreeMap<usize, (Request, ReplySender)> = BTreeMap::new();
    let mut running = FuturesUnordered::new();
    loop {
        let received = tokio::select! {
            received = receiver.recv() => received,
            Some(()) = running.next() => continue,
        };
        match received {
            None => return,
            Some((index, Message::Left)) => drop(expected.remove(&index)),
            Some((index, Message::Ready(request, reply))) => {
                expected.insert(index);
                ready.insert(index, (*request, reply));
            }
        }
        ready.retain(|_, (_, reply)| !reply.is_closed());
        if ready.len() < expected.len() {
            continue;
        }
        let mut by_plugin: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for (request, reply) in std::mem::take(&mut ready).into_values() {
            let name = request.instance.plugin(request.kind).name.clone();
            by_plugin.entry(name).or_default().push((request, reply));
        }
        for batch in by_plugin.into_values() {
            running.push(answer_batch(job, batch, scope));
        }
    }
}

/// Runs one batch, unless all of its members stop waiting first.
async fn answer_batch(job: &Job<'_>, batch: Vec<(Request, ReplySender)>, scope: &Scope) {
    let (requests, mut senders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
    let abandoned: Vec<_> = senders.iter_mut().map(ReplySender::closed).collect();
    let result = tokio::select! {
        result = run_batch(job, requests, scope) => result,
        _ = join_all(abandoned) => return,
    };
    let replies: Vec<_> = match result {
        Ok(replies) => replies.into_iter().map(Ok).collect(),
        Err(failure) => senders.iter().map(|_| Err(failure.clone())).collect(),
    };
    for (sender, reply) in senders.into_iter().zip(replies) {
        // The member may have reached its time limit.
        let _ = sender.send(reply);
    }
}
