//! The weak passes that a step notices by itself.

use super::evidence::{Evidence, Observation};
use crate::matrix::{WarningCode, WeakPass};
use crate::timeline::Observed;
use crate::timeline::checks::{Fact, Timing};
use crate::timeline::outline::Trait;

pub(super) fn review_facts(evidence: &Evidence, gate: bool) -> Vec<WeakPass> {
    let mut warnings = Vec::new();
    for entry in &evidence.entries {
        let Observed::Fact { fact } = &entry.observed else {
            continue;
        };
        let counts = match fact {
            Fact::Flaky { .. } => gate,
            Fact::AllowedFailure => evidence.observations.iter().all(is_preparation),
            Fact::CutOff => is_unfinished_check(evidence, &entry.step),
            _ => true,
        };
        if counts {
            warnings.push(warning_for_fact(&entry.step, fact));
        }
    }
    warnings
}

/// A `wait` or `ready` usually only prepares the real check.
fn is_preparation(observation: &Observation) -> bool {
    matches!(observation.timing, Timing::LastProbe | Timing::Recovery)
}

/// A plain command that is cut off is a background job if another check of its block has a result.
fn is_unfinished_check(evidence: &Evidence, path: &[usize]) -> bool {
    let steps = &evidence.plan.steps;
    let Some(step) = steps.get(path) else {
        return false;
    };
    let has_background = |length: &usize| {
        steps
            .get(&path[..*length])
            .is_some_and(|block| block.background.is_some())
    };
    let block = &path[..(1..path.len()).rfind(has_background).unwrap_or(path.len())];
    !evidence.observations.iter().any(|check| {
        check.step == path
            || (step.has(Trait::PlainCommand)
                && check.step.starts_with(block)
                && !is_preparation(check))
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
        Fact::StaleReads(description) | Fact::StaleLastRead(description) => (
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
    let fails = code.is_certain() || matches!(fact, Fact::StaleLastRead(_));
    WeakPass::new(code, step, message, help).fails_if(fails)
}
