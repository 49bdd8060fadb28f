//! Weak passes that the plan shows before anything runs.

use std::collections::HashSet;

use indexmap::IndexSet;

use crate::matrix::{Cluster, Matrix, Omission, StepNode, WarningCode, WeakPass};
use crate::plan::{Command, Gap, Item, Task};
use crate::verdict::text::TRACE;

/// The weak passes of `task` that need no observation, without those that the file accepts.
pub fn review_plan(task: &Task, matrix: &Matrix, command: Command) -> Vec<WeakPass> {
    if !matches!(command, Command::Test | Command::Verify) {
        return Vec::new();
    }
    let mut warnings: Vec<_> = missing_driver(task).into_iter().collect();
    warnings.extend(task.gaps.iter().map(warning_for_gap));
    warnings.extend(step_warnings(task));
    if let (Some(cluster), Command::Test) = (task.whole_cluster(), command) {
        let omissions = matrix
            .omissions
            .get(&cluster.name)
            .map_or(&[][..], Vec::as_slice);
        warnings.extend(
            omissions
                .iter()
                .map(|omission| warning_for_omission(cluster, omission, omissions)),
        );
        warnings.extend(unused_shared_verifier(cluster, matrix, &warnings));
    }
    for warning in &mut warnings {
        warning.fails &= !task.only_warns;
    }
    without_accepted(warnings, |code, step| {
        task.cluster
            .as_ref()
            .is_some_and(|cluster| cluster.accepts(code, step))
    })
}

/// Removes duplicates, and the warnings that their step, a block around it or the multisuite accepts.
pub(super) fn without_accepted(
    mut warnings: Vec<WeakPass>,
    accepts: impl Fn(WarningCode, &[usize]) -> bool,
) -> Vec<WeakPass> {
    let is_accepted = |warning: &WeakPass| {
        let is_accepted =
            WarningCode::from_name(&warning.code).is_some_and(|code| accepts(code, &warning.step));
        tracing::debug!(target: TRACE, code = warning.code, step = ?warning.step, is_accepted, "{}", warning.message);
        is_accepted
    };
    let mut seen = HashSet::new();
    warnings.retain(|it| !is_accepted(it) && seen.insert(it.to_string()));
    warnings.sort_by(|a, b| a.step.cmp(&b.step));
    warnings
}

fn missing_driver(task: &Task) -> Option<WeakPass> {
    Some(WeakPass::new(
        WarningCode::NoDriver,
        &[],
        task.missing_driver()?,
        "Add `driver: sandbox`, `driver: docker` or another one. Write `driver: dummy` if you want no machine.",
    ))
}

fn warning_for_gap(gap: &Gap) -> WeakPass {
    match gap {
        Gap::ShadowedTests {
            step,
            directory,
            chosen,
        } => WeakPass::new(
            WarningCode::TestsNotRun,
            step,
            format!(
                "the tests in {} are not run: {chosen} holds tests as well, and comes first",
                directory.display()
            ),
            "Add a `verify` step with `tests_dir` for them, or remove them.",
        ),
        Gap::UnverifiedTests { suite, directory } => WeakPass::new(
            WarningCode::TestsNotRun,
            &[],
            format!(
                "no step of any multisuite runs the tests in {}",
                directory.display()
            ),
            format!("Add the step `verify {suite}`, or remove them."),
        ),
        Gap::IgnoredSetting {
            step,
            instance,
            ignored,
            winner,
        } => WeakPass::new(
            WarningCode::IgnoredSetting,
            step,
            format!("`{ignored}` of {instance} does not run, because `{winner}` is set too"),
            format!("Write `{winner}: null` beside `{ignored}`, or remove one of them."),
        ),
        Gap::IgnoredNegation {
            step,
            description,
            is_list: true,
        } => WeakPass::new(
            WarningCode::IgnoredNegation,
            step,
            format!(
                "the shell ignores a failure before the last `&&` of {description}, even with `set -e`"
            ),
            "Put each assertion on its own line, or add `|| exit 1`. For a condition, write `if`.",
        ),
        Gap::IgnoredNegation {
            step,
            description,
            is_list: false,
        } => WeakPass::new(
            WarningCode::IgnoredNegation,
            step,
            format!("the shell ignores the result of {description}, even with `set -e`"),
            "Write `! COMMAND || exit 1`, or use `exec` with `expect: {not_contains: TEXT}`.",
        ),
        Gap::IgnoredByCmd { step, operator } => WeakPass::new(
            WarningCode::IgnoredNegation,
            step,
            format!("cmd.exe ignores a failure before `{operator}`"),
            "Join the commands with `&&`. In place of a pipe, write the output to a file.",
        ),
        Gap::NotConverged {
            instance,
            converge_step,
        } => WeakPass::new(
            WarningCode::NotConverged,
            &[],
            format!(
                "{instance} was never converged, because the run begins after step {converge_step}"
            ),
            format!("Run `kitchen converge` first, or begin with `--from {converge_step}`."),
        ),
    }
}

fn step_warnings(task: &Task) -> Vec<WeakPass> {
    let (mut warnings, mut saved) = (Vec::new(), HashSet::new());
    for item in &task.items {
        let Item::Step { number, node } = item else {
            continue;
        };
        node.visit(&mut vec![*number], &mut |path, node| {
            if let StepNode::Step(step) = node {
                warnings.extend(step.behavior().review(step, path, &mut saved));
            }
        });
    }
    warnings
}

/// The members, and all suites that are left out, so that one change ends all these warnings.
fn list_with_left_out(cluster: &Cluster, omissions: &[Omission]) -> String {
    let mut names: IndexSet<&str> = cluster
        .members
        .iter()
        .map(|member| member.suite.as_str())
        .collect();
    for omission in omissions {
        if let Omission::Suite { suite, .. } = omission {
            names.insert(suite);
        }
    }
    names.into_iter().collect::<Vec<_>>().join(", ")
}

fn warning_for_omission(cluster: &Cluster, omission: &Omission, others: &[Omission]) -> WeakPass {
    match omission {
        Omission::Verifier { suite } => WeakPass::new(
            WarningCode::VerifierNotRun,
            &first_step(
                cluster,
                &|node| matches!(node, StepNode::Step(step) if step.suite.as_ref() == Some(suite)),
            ),
            format!("no step of any multisuite runs the verifier of the suite {suite}"),
            format!("Add the step `verify {suite}`, or remove the verifier."),
        ),
        Omission::Suite {
            suite,
            pattern,
            origin,
        } => {
            let mut step = first_step(cluster, &|node| node.origin() == origin.as_ref());
            // The turns of `rolling` have the place of its pattern; the warning is about the block.
            if matches!(cluster.node_at(&step), Some(StepNode::Block(_))) && step.len() > 1 {
                step.pop();
            }
            WeakPass::new(
                WarningCode::SuiteLeftOut,
                &step,
                format!(
                    "`{pattern}` matches the suite {suite}, which is not a member because no step names it"
                ),
                format!(
                    "List the members in the multisuite, with or without {suite}: `suites: [{}]`.",
                    list_with_left_out(cluster, others)
                ),
            )
        }
    }
}

/// A verifier at the top of the file or on the platform, in a file without a `verify` step.
fn unused_shared_verifier(
    cluster: &Cluster,
    matrix: &Matrix,
    known: &[WeakPass],
) -> Option<WeakPass> {
    let is_reported = known
        .iter()
        .any(|it| it.code == WarningCode::VerifierNotRun.name());
    let member = cluster
        .members
        .iter()
        .find(|it| it.verifier.section.values.contains_key("command"))?;
    let omission = Omission::Verifier {
        suite: member.suite.clone(),
    };
    let has_verify = matrix.clusters.iter().any(|cluster| {
        let mut members = cluster.members.iter();
        members.any(|member| !cluster.verifies(&member.suite).is_empty())
    });
    // A suite outside of clusters runs it in its own test.
    let has_other_use = matrix
        .instances
        .iter()
        .any(|instance| instance.cluster.is_none());
    (!is_reported && !has_verify && !has_other_use)
        .then(|| warning_for_omission(cluster, &omission, &[]))
}

fn first_step(cluster: &Cluster, is_wanted: &dyn Fn(&StepNode) -> bool) -> Vec<usize> {
    let mut found = None;
    cluster.visit_nodes(&mut |path, node| {
        if found.is_none() && is_wanted(node) {
            found = Some(path.to_vec());
        }
    });
    found.unwrap_or_default()
}
