//! Chooses the steps that `kitchen verify` runs on a cluster.

use std::collections::HashSet;
use std::sync::Arc;

use super::in_force::{ends, leaves_fault};
use crate::matrix::{Cluster, Step, StepNode};

/// The `verify` steps, and the waits after the last converge, that do not depend on a fault or on a
/// destroyed member. Steps are known by their addresses, because two can be written alike.
pub(in crate::plan) fn independent_checks(cluster: &Cluster) -> HashSet<*const Step> {
    let mut walk = Walk::default();
    for node in &cluster.steps {
        walk.visit(node, false);
    }
    if walk.verifies.is_empty() {
        return HashSet::new();
    }
    walk.verifies.into_iter().chain(walk.waits).collect()
}

#[derive(Default)]
struct Walk {
    /// Faults without an end of their own, and destroyed members.
    in_force: Vec<Arc<Step>>,
    verifies: Vec<*const Step>,
    waits: Vec<*const Step>,
}

impl Walk {
    fn visit(&mut self, node: &StepNode, is_beside_fault: bool) {
        let block = match node {
            StepNode::Step(step) => return self.visit_step(step, is_beside_fault),
            StepNode::Block(block) => block,
        };
        let is_parallel = block.form.is_parallel;
        // A block that must fail may need any of its other steps for that.
        let needs_other_steps =
            block.options.expect_failure && (node.has(&breaks) || !self.in_force.is_empty());
        let is_beside_fault =
            is_beside_fault || needs_other_steps || (is_parallel && node.has(&breaks));
        for child in &block.children {
            self.visit(child, is_beside_fault);
        }
        if let Some(beside) = block.background() {
            let ends_with_block = |set: &Arc<Step>| {
                !set.form().removes_member
                    && beside
                        .iter()
                        .any(|it| it.has(&|step| std::ptr::eq(step, &**set)))
            };
            self.in_force.retain(|set| !ends_with_block(set));
        }
    }

    fn visit_step(&mut self, step: &Arc<Step>, is_beside_fault: bool) {
        let recreates = |set: &Step| {
            set.form().removes_member && step.form().adds_member && set.suite == step.suite
        };
        let restores = step.form().resets_cluster;
        self.in_force
            .retain(|set| !restores && !ends(step, set) && !recreates(set));
        let is_independent = !is_beside_fault && self.in_force.is_empty();
        // The RFC asks for the `verify` steps after a `destroy`. Only one that must fail depends on it.
        let follows_only_destroys = !is_beside_fault
            && !step.options.expect_failure
            && self.in_force.iter().all(|it| it.form().removes_member);
        let form = step.form();
        if form.removes_member || leaves_fault(step) {
            self.in_force.push(step.clone());
        } else if form.changes_release || (form.provisions && !step.options.idempotent) {
            self.waits.clear();
        } else if form.runs_tests && (is_independent || follows_only_destroys) {
            self.verifies.push(Arc::as_ptr(step));
        } else if form.polls && is_independent {
            self.waits.push(Arc::as_ptr(step));
        }
    }
}

fn breaks(step: &Step) -> bool {
    step.form().sets_faults || step.form().removes_member
}
