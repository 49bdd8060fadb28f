//! The hold itself: describes the cluster, and waits until somebody lets the run go on.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::time::{sleep, timeout};

use super::gate::{FirstFailure, HoldGate};
use super::prompt::{HeldFailure, Hold, HoldEnd};
use crate::event::Failure;
use crate::matrix::StepNode;
use crate::plan::Item;
use crate::plan::title::title;
use crate::run::engine::job::Job;
use crate::run::fault::entry::describe_fault;
use crate::run::members::ports::opening::open_all_ports;
use crate::state::HoldMarker;

/// The hold begins after this time, even if the failure is still being explained.
const EXPLANATION_LIMIT: Duration = Duration::from_secs(60);
const PORTS_LIMIT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(100);

/// Holds at the first failure that closes `gate` during `work`, or else at that of `work` itself.
pub(in crate::run) async fn with_hold(
    job: &Job<'_>,
    gate: &HoldGate,
    mut work: BoxFuture<'_, Result<(), Failure>>,
) -> Result<(), Failure> {
    let Some(hold) = &job.run.control.hold else {
        return work.await;
    };
    let mut holding = pin!(async {
        let stop = &job.run.stop.soon;
        let failure = stop.run_until_cancelled(gate.wait_for_failure(EXPLANATION_LIMIT));
        if let Some(Some(first)) = failure.await {
            hold_at(job, hold, first).await;
        }
        gate.open();
    });
    let result = tokio::select! {
        biased;
        result = &mut work => result,
        () = &mut holding => return work.await,
    };
    if let Err(failure) = &result {
        gate.close(&[], failure, true);
    }
    if gate.closed_at().is_some() {
        holding.await;
    }
    result
}

async fn hold_at(job: &Job<'_>, hold: &Hold, first: FirstFailure) {
    if job.members.living().next().is_none() {
        job.warn("`--hold` does not wait, because there is no machine to look at")
            .await;
        hold.is_taken.store(false, Ordering::Relaxed);
        return;
    }
    let marker = HoldMarker::create(&job.run.kitchen.project.kitchen(), job.task.subject.lock());
    if let Err(error) = &marker {
        job.warn(&format!("`kitchen heal` cannot end the hold: {error}"))
            .await;
    }
    let stop = &job.run.stop.soon;
    let describing = Box::pin(describe(job, first, hold.limit));
    let Some(held) = stop.run_until_cancelled(describing).await else {
        return;
    };
    let healed = async {
        while marker.iter().all(HoldMarker::exists) {
            sleep(POLL).await;
        }
    };
    let end = tokio::select! {
        biased;
        () = hold.prompt.wait(&held) => HoldEnd::Released,
        () = healed => HoldEnd::Released,
        () = stop.cancelled() => HoldEnd::Interrupted,
        () = sleep(hold.limit) => HoldEnd::Expired,
    };
    hold.prompt.ended(end);
}

async fn describe(job: &Job<'_>, first: FirstFailure, limit: Duration) -> HeldFailure {
    let ports = timeout(PORTS_LIMIT, open_all_ports(job)).await;
    let mask = |text: String| job.run.sink.secrets.mask(&text).into_owned();
    let node = find_node(job, &first.step);
    let own = node.and_then(|node| job.member_of(node));
    let instance = own
        .filter(|member| member.lives())
        .into_iter()
        .chain(job.members.living())
        .map(|member| member.instance.name.clone())
        .find(|name| job.ledger.silenced(name).is_none() && !has_ended(job, name));
    let mut failure = first.failure;
    job.run.sink.mask_failure(&mut failure);
    let faults = job.ledger.broken().into_iter();
    HeldFailure {
        subject: job.task.subject.name().into(),
        step: node.map(|node| (first.step, mask(title(node)))),
        failure,
        faults: faults.map(|fault| mask(describe_fault(&fault))).collect(),
        ports: ports.unwrap_or_default(),
        instance,
        limit,
    }
}

fn has_ended(job: &Job<'_>, instance: &str) -> bool {
    let member = job.members.named(instance);
    member.is_some_and(|member| job.services.has_ended(&member.instance.suite))
}

fn find_node<'a>(job: &Job<'a>, path: &[usize]) -> Option<&'a StepNode> {
    let (first, inner) = path.split_first()?;
    let top: &StepNode = job.task.items.iter().find_map(|item| match item {
        Item::Step { number, node } if number == first => Some(node),
        _ => None,
    })?;
    inner.iter().try_fold(top, |node, number| {
        let StepNode::Block(block) = node else {
            return None;
        };
        let index = (0..block.children.len()).find(|index| block.number(*index) == *number)?;
        block.children.get(index)
    })
}
