//! The rules by which a pass needs evidence (docs/verdict.md). All functions here are pure.
//!
//! [`Session::plan`](crate::Session::plan) calls [`review_plan`] for what the file alone shows. The run
//! collects [`Evidence`], and calls [`judge`] when all steps have passed. Their results become
//! events, from which every report and the exit code are made.

mod availability;
mod contact;
mod evidence;
mod expected_failure;
pub(crate) mod faults;
pub(crate) mod heartbeat;
mod local_tests;
pub(crate) mod members;
pub(crate) mod mutation;
pub(crate) mod plan;
mod promises;
mod silences;
pub(crate) mod stalls;
pub(crate) mod statistics;
pub(crate) mod steadiness;
pub(crate) mod traffic;
pub(crate) mod trouble;
pub(crate) mod workload;

pub use crate::compat::door::{Judgement, judge, review_plan};
pub use crate::event::wording::is_weak_pass;
pub use evidence::{
    Evidence, Fact, FailureOutput, FaultClass, FaultSpan, Observation, Timing, Viewpoint,
};

use super::text::count_of;
use crate::event::Cause;
use crate::event::wording::GATE_REFUSAL;
use crate::matrix::{WarningCode, WeakPass};
use crate::outcome::{Failure, FailureKind};
use crate::plan::tree::{StepNode, Task};
use crate::timeline::Entry;

/// See [`Judgement`].
pub(crate) struct Decision {
    pub warnings: Vec<WeakPass>,
    pub failure: Option<Failure>,
}

/// As [`judge`], with the measurements for which the released [`Evidence`] has no place.
pub(crate) fn judge_timeline(
    task: &Task,
    evidence: &Evidence,
    timeline: &[Entry],
    gate: bool,
) -> Decision {
    let facts = evidence.facts.iter().filter(|(step, fact)| match fact {
        Fact::Flaky { .. } => gate,
        Fact::AllowedFailure => evidence.observations.iter().all(is_preparation),
        Fact::CutOff => is_unfinished_check(task, evidence, step),
        _ => true,
    });
    let mut warnings: Vec<_> = facts
        .map(|(step, fact)| warning_for_fact(step, fact))
        .collect();
    let mut interference = None;
    if let Some(cluster) = &task.cluster {
        let breakdowns = members::list_breakdowns(cluster, evidence, timeline);
        interference = members::blame_interference(cluster, &breakdowns);
        warnings.extend(
            breakdowns
                .iter()
                .map(|it| members::warn_of_breakdown(cluster, it)),
        );
        warnings.extend(faults::review_faults(cluster, evidence, timeline).warnings);
        warnings.extend(local_tests::review_local_tests(cluster, evidence, timeline));
        warnings.extend(faults::unobserved_converges(cluster, evidence));
        warnings.extend(expected_failure::doubtful_failures(task, cluster, evidence));
    }
    warnings.extend(promises::unkept_promises(timeline));
    warnings.extend(availability::doubtful_availability(evidence, timeline));
    let warnings = plan::without_accepted(task, warnings);
    let count = warnings.len() + task.weak_passes.len();
    let failure = (gate && count > 0).then(|| Failure {
        cause: Cause::Verify,
        message: format!("{GATE_REFUSAL} {}", count_of(count, "warning")),
        hints: vec!["Follow the advice of each warning, or accept it with `accept_warnings: [CODE]` on its step.".into()],
        verdict: false, kind: FailureKind::WeakPass, exit_code: None,
    });
    let failure = stalls::explain_warnings(task, evidence, timeline, &warnings, gate).or(failure);
    let failure = failure.map(|it| interference.unwrap_or(it));
    Decision { warnings, failure }
}

/// A `wait` or `ready` usually only prepares the real check.
fn is_preparation(observation: &Observation) -> bool {
    matches!(observation.timing, Timing::LastProbe | Timing::Recovery)
}

/// A plain command that is cut off is a background job if another check of its block has a result.
fn is_unfinished_check(task: &Task, evidence: &Evidence, path: &[usize]) -> bool {
    let Some(StepNode::Step(step)) = task.cluster.as_ref().and_then(|it| it.node_at(path)) else {
        return false;
    };
    let may_be_job = {
        let (form, behavior) = (step.form(), step.behavior());
        !form.polls && !form.watches && behavior.has_command() && !behavior.has_expectation()
    };
    let is_during = |length: &usize| {
        let node = task
            .cluster
            .as_ref()
            .and_then(|it| it.node_at(&path[..*length]));
        matches!(node, Some(StepNode::Block(block)) if block.shape.background().is_some())
    };
    let block = &path[..(1..path.len()).rfind(is_during).unwrap_or(path.len())];
    !evidence.observations.iter().any(|it| {
        it.step == path || (may_be_job && it.step.starts_with(block) && !is_preparation(it))
    })
}

fn warning_for_fact(step: &[usize], fact: &Fact) -> WeakPass {
    let (code, message, help) = match fact {
        Fact::LoopbackOnly { member, port } => (
            WarningCode::LoopbackOnly,
            format!("port {port} of {member} is open only on loopback, so no peer can reach it"),
            "Let the service listen on the member's address or on 0.0.0.0.",
        ),
        Fact::StaleLogLine { member, file } => (
            WarningCode::StaleLogLine,
            format!(
                "the only matching lines of {file} are from before the last restart or converge of {member}"
            ),
            "Start the service again with `start` of the suite, or wait for its port instead.",
        ),
        Fact::StaleReads(description) => (
            WarningCode::StaleRead,
            description.clone(),
            "If the store is only eventually consistent, accept this warning.",
        ),
        Fact::EndedEarly { observer } => (
            WarningCode::EndedEarly,
            format!(
                "the {observer} has ended before the steps beside it, and does not see the rest of them"
            ),
            "A heartbeat without `count` and `timeout` lasts as long as they do. A workload must go on until its input ends.",
        ),
        Fact::ChangedInput { input } => (
            WarningCode::ChangedInput,
            format!(
                "{input} has changed since this step ran, and `--resume` does not run it again"
            ),
            "Run `kitchen test` without `--resume`, or begin at this step with `--from`.",
        ),
        Fact::AllowedFailure => (
            WarningCode::AllowedFailure,
            "the check failed, as `allow_failure` permits, and no other check passed".into(),
            "Remove `allow_failure`, or add a check that must pass.",
        ),
        Fact::CutOff => (
            WarningCode::CutOff,
            "the steps beside the check ended before it had a result".into(),
            "Use a heartbeat to check all the time, or `concurrent` to wait for its end.",
        ),
        Fact::Flaky { attempts } => (
            WarningCode::Flaky,
            format!("the step passed only in attempt {attempts}"),
            "Fix the cause. If the step only needs time, use `wait` instead of `retries`.",
        ),
    };
    WeakPass::new(code, step, message, help)
}
