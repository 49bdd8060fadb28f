//! Predicts which faults are in force at a step.

use std::sync::Arc;

use crate::matrix::{Cluster, Step, StepNode};

/// The faults that the steps before number `from` leave in force, with their numbers, in order.
fn in_force(cluster: &Cluster, from: usize) -> Vec<(usize, Arc<Step>)> {
    let mut in_force: Vec<(usize, Arc<Step>)> = Vec::new();
    for (node, number) in cluster.steps.iter().zip(1..from) {
        node.visit(&mut vec![number], &mut |path, node| {
            let StepNode::Step(step) = node else { return };
            in_force.retain(|(_, set)| !ends(step, set));
            if leaves_fault(step) && !ends_with_block(cluster, path) {
                in_force.push((number, step.clone()));
            }
        });
    }
    in_force
}

/// Whether the step at `path` is in the `during` of a block.
pub(in crate::plan) fn ends_with_block(cluster: &Cluster, path: &[usize]) -> bool {
    (1..path.len()).any(|depth| match cluster.node_at(&path[..depth]) {
        Some(StepNode::Block(block)) => {
            block.background().is_some_and(|it| path[depth] <= it.len())
        }
        _ => false,
    })
}

/// The last step up to number `from` before which no fault is in force. A run undoes its faults when
/// it ends, so a step that failed under a fault would pass if it were resumed alone.
pub(in crate::plan) fn last_healthy(cluster: &Cluster, mut from: usize) -> usize {
    while let Some((number, _)) = in_force(cluster, from).first() {
        from = *number;
    }
    from
}

/// Warns of the faults that a run lacks which begins at step `from`.
pub(in crate::plan) fn missed(cluster: &Cluster, from: usize) -> Vec<String> {
    let warned = in_force(cluster, from).into_iter().map(|(number, step)| {
        let text = &step.text;
        format!("`{text}` is not in force at step {from}: `--from {number}` begins with it")
    });
    warned.collect()
}

/// Whether a fault of `step` stays in force after it.
pub(in crate::plan) fn leaves_fault(step: &Step) -> bool {
    step.form().sets_faults
        && matches!(step.behavior().fault(), Some((fault, None)) if fault.lasts())
}

/// Whether `later` ends the fault that `set` has left.
pub(in crate::plan) fn ends(later: &Step, set: &Step) -> bool {
    let mut suites = set.groups.iter().flatten();
    let is_concerned =
        later.suites().next().is_none() || suites.any(|it| later.suites().any(|suite| suite == it));
    is_concerned
        && set
            .behavior()
            .fault()
            .is_some_and(|(fault, _)| later.behavior().ends_fault(fault.impact()))
}
