//! Starts the relays of heartbeats before their block, because a relay needs a moment. Otherwise a
//! short fault at the start of the block could be over before the first request.

use banquet_sdk::RelayPlace;

use crate::matrix::{Action, Block, Probe, Shape, Step, StepNode};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::{network_of, relay_of, relay_to};

/// Failures are left to the heartbeats, which meet them again.
pub(in crate::run) async fn prepare_relays(job: &Job<'_>, block: &Block, scope: &Scope) {
    if !matches!(block.shape, Shape::Concurrent(_) | Shape::During { .. }) {
        return;
    }
    let mut nodes: Vec<&StepNode> = block.shape.children().collect();
    while let Some(node) = nodes.pop() {
        match node {
            StepNode::Block(inner) => nodes.extend(inner.shape.children()),
            StepNode::Step(step) if uses_network(step) => prepare(job, step, scope).await,
            StepNode::Step(_) => {}
        }
    }
}

fn uses_network(step: &Step) -> bool {
    matches!(&step.action, Action::Heartbeat(beat) if !matches!(beat.probe, Probe::Exec(_)))
}

async fn prepare(job: &Job<'_>, step: &Step, scope: &Scope) {
    let starting = async {
        if step.suite.is_some() {
            let from = job.living(step)?;
            if network_of(job, from, scope).await?.is_none() {
                relay_of(job, from, RelayPlace::Machine, scope).await?;
            }
        } else if let Some(member) = job.members.living().next() {
            relay_to(job, member, scope).await?;
        }
        Ok(())
    };
    let _ = scope.limit(&step.text, starting).await;
}
