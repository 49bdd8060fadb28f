//! Starts the relays of heartbeats before their block, because a relay needs a moment. Otherwise a
//! short fault at the start of the block could be over before the first request.

use crate::matrix::{Action, Block, Probe, Shape, Step, StepNode};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;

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
        let from = step.suite.as_ref().map(|_| job.living(step)).transpose()?;
        job.dialer().start_relay(from, scope).await
    };
    let _ = scope.limit(&step.text, starting).await;
}
