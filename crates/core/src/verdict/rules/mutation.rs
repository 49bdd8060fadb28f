//! Under `--mutate`, each check must fail with at least one change.

use std::collections::BTreeMap;

use crate::matrix::{StepNode, WarningCode, WeakPass};
use crate::plan::Task;
use crate::plan::title::title;

/// What a check did in a changed test. Of several results, the greatest counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CheckResult {
    NotReached,
    /// It could not ask its question, for example because its member was off.
    Blocked,
    /// It ended with the steps beside it, like a background job.
    CutOff,
    Passed,
    Failed,
}

/// By the paths of the checks.
pub(crate) type CheckResults = BTreeMap<Vec<usize>, CheckResult>;

/// The checks that must fail. Changes only break things, so a step that expects a failure is none.
pub(crate) fn list_checks(task: &Task) -> CheckResults {
    let mut checks = CheckResults::new();
    let Some(cluster) = task.cluster.as_ref().filter(|_| !task.subject.is_member()) else {
        return checks;
    };
    cluster.visit_nodes(&mut |path, node| {
        let StepNode::Step(step) = node else { return };
        let mut options =
            (1..=path.len()).filter_map(|end| Some(cluster.node_at(&path[..end])?.options()));
        let is_exempt = options.any(|it| {
            it.is_exempt_from_mutation || it.expect_failure || it.allow_failure || it.allow_empty
        }) || task
            .member_of(step)
            .is_some_and(|it| it.service.is_exempt_from_mutation)
            || cluster.accepts(WarningCode::CheckNeverFailed, path);
        if step.checks() && !step.form().provisions && !is_exempt {
            checks.insert(path.to_vec(), CheckResult::NotReached);
        }
    });
    checks
}

pub(crate) fn checks_that_never_failed(task: &Task, results: &CheckResults) -> Vec<WeakPass> {
    let warning = |(path, result): (&Vec<usize>, &CheckResult)| {
        let cluster = task.cluster.as_ref()?;
        let is_optional = (1..=path.len())
            .filter_map(|end| cluster.node_at(&path[..end]))
            .any(|node| match node {
                StepNode::Block(block) => block.form.has_optional_steps,
                StepNode::Step(step) => step.chooses_members(),
            });
        let finding = match result {
            CheckResult::Failed | CheckResult::CutOff => return None,
            CheckResult::NotReached if is_optional => return None,
            CheckResult::NotReached | CheckResult::Blocked => {
                "could not run with any change, so it has not shown that it can fail"
            }
            CheckResult::Passed => "passed with every change under which it ran",
        };
        Some(WeakPass::new(
            WarningCode::CheckNeverFailed,
            path,
            format!("`{}` {finding}", title(cluster.node_at(path)?)),
            "Let it check what a converge installs or another member serves. If it only prepares the test, write `mutate: false` on it.",
        ))
    };
    results.iter().filter_map(warning).collect()
}
