//! An expected failure must have the right reason, and must concern everything in its block.

use std::collections::{BTreeSet, HashSet};

use super::evidence::{Evidence, Observation};
use crate::matrix::{WarningCode, WeakPass};
use crate::plan::{and_more, host_words};
use crate::timeline::checks::{FailureOutput, Timing};
use crate::timeline::outline::{CommandFacts, Outline, Trait};
use crate::timeline::traffic::FaultClass;

/// What common tools print if a name does not resolve.
const RESOLVER_ERRORS: [&str; 9] = [
    "could not resolve host",
    "name or service not known",
    "temporary failure in name resolution",
    "name does not resolve",
    "bad address",
    "unknown host",
    "unable to resolve host",
    "could not translate host name",
    "failed to lookup address",
];

/// What they print if their arguments are wrong.
const USAGE_ERRORS: [&str; 5] = [
    "unrecognized option",
    "invalid option",
    "illegal option",
    "unknown option",
    ": is unknown",
];

/// What they print if the host has answered, so its name was resolved.
const ANSWERS: [&str; 5] = ["refused", "http/1", "returned error", "status ", "denied"];

/// The exit codes by which curl and wget say the same.
const ANSWER_CODES: [i32; 7] = [7, 8, 22, 35, 52, 56, 60];

pub(super) fn doubtful_failures(evidence: &Evidence) -> Vec<WeakPass> {
    let plan = &evidence.plan;
    let mut warnings = Vec::new();
    for (path, step) in plan
        .steps
        .iter()
        .filter(|(_, step)| step.has(Trait::MustFail))
    {
        let is_inside =
            |check: &&Observation| check.step.starts_with(path) && check.timing != Timing::Recovery;
        let inside: Vec<_> = evidence.observations.iter().filter(is_inside).collect();
        if inside.is_empty() {
            continue;
        }
        if !step.has(Trait::FailureReason) {
            warnings.extend(inside.iter().find_map(|check| {
                mistake_warning(
                    evidence,
                    plan.steps.get(&check.step)?.command.as_ref()?,
                    check,
                )
            }));
        }
        match unreached_warning(path, plan, &inside) {
            Some(warning) => warnings.push(warning),
            None if step.has(Trait::EqualBranches) => {
                warnings.extend(partial_warning(path, &inside));
            }
            None => {}
        }
    }
    warnings
}

fn unreached_warning(
    path: &[usize],
    plan: &Outline,
    observations: &[&Observation],
) -> Option<WeakPass> {
    let reached: HashSet<&[usize]> = observations.iter().map(|it| &it.step[..]).collect();
    let mut unreached = Vec::new();
    let later = plan.steps.range(path.to_vec()..).skip(1);
    for (inner, step) in later.take_while(|(inner, _)| inner.starts_with(path)) {
        if step.has(Trait::Check) && !reached.contains(&inner[..]) {
            unreached.push(&step.title);
        }
    }
    let first = unreached.first()?;
    let others = and_more(unreached.len() - 1);
    Some(WeakPass::new(
        WarningCode::ChecksNotReached,
        path,
        format!("the block failed as expected before it reached `{first}`{others}"),
        "Put `expect_failure` on each step that must fail, not on the block.",
    ))
}

fn partial_warning(path: &[usize], observations: &[&Observation]) -> Option<WeakPass> {
    let branches = |has_failed: bool| -> BTreeSet<usize> {
        let chosen = observations
            .iter()
            .filter(|it| it.failure.is_some() == has_failed);
        chosen
            .filter_map(|it| it.step.get(path.len()).copied())
            .collect()
    };
    let (failed, passed) = (branches(true), branches(false));
    let branch = passed
        .difference(&failed)
        .next()
        .filter(|_| !failed.is_empty())?;
    Some(WeakPass::new(
        WarningCode::PartialFailure,
        path,
        format!("the block failed as expected, but its part {branch} passed"),
        "A block fails if one step fails. Put `expect_failure` on each step that must fail.",
    ))
}

fn mistake_warning(
    evidence: &Evidence,
    command: &CommandFacts,
    observation: &Observation,
) -> Option<WeakPass> {
    let failure = observation.failure.as_ref()?;
    let is_dns_down = evidence.faults.iter().any(|span| {
        span.class == FaultClass::Dns && span.overlaps(observation.began, observation.ended)
    });
    let mistake = command
        .misspelt_expression
        .as_ref()
        .map(|it| format!("`{it}` is not an expression, and stayed in the command as text"))
        .or_else(|| usage_error(command, failure))
        .or_else(|| unknown_name(evidence, command, failure).filter(|_| !is_dns_down))?;
    Some(WeakPass::new(
        WarningCode::FailedByMistake,
        &observation.step,
        format!("the step failed as expected, but perhaps only because {mistake}"),
        "Correct the step. If this is the failure that you expect, write `expect_failure: {contains: TEXT}`.",
    ))
}

fn usage_error(command: &CommandFacts, failure: &FailureOutput) -> Option<String> {
    if let Some(line) = find_line(&failure.text, &USAGE_ERRORS) {
        return Some(format!("a program refused its arguments: {line}"));
    }
    let is_curl_usage = command.runs_curl && failure.exit_code == Some(3);
    is_curl_usage.then(|| "the URL is malformed (exit code 3 of curl)".into())
}

fn unknown_name(
    evidence: &Evidence,
    command: &CommandFacts,
    failure: &FailureOutput,
) -> Option<String> {
    let has_answer = find_line(&failure.text, &ANSWERS).is_some()
        || failure
            .exit_code
            .is_some_and(|it| ANSWER_CODES.contains(&it));
    if let Some(host) = command.unknown_host.as_ref().filter(|_| !has_answer) {
        return Some(format!("`{host}` is not a member of the cluster"));
    }
    let is_curl_dns = command.runs_curl && failure.exit_code == Some(6);
    let line = find_line(&failure.text, &RESOLVER_ERRORS)
        .or(is_curl_dns.then_some("exit code 6 of curl"))?;
    // The name of a member stops resolving while it is destroyed, and on some engines while it is off.
    let is_explained = evidence.plan.members.iter().any(|(name, member)| {
        let is_switched = evidence
            .faults
            .iter()
            .any(|span| span.class == FaultClass::Machine && span.concerns(name));
        let is_named = command.named_suites.contains(&member.suite)
            || host_words(line).any(|word| word == member.suite || word == name);
        (member.may_be_absent || is_switched) && is_named
    });
    (!is_explained).then(|| format!("a name does not resolve: {line}"))
}

fn find_line<'a>(text: &'a str, needles: &[&str]) -> Option<&'a str> {
    let has_needle = |line: &&str| {
        let line = line.to_lowercase();
        needles.iter().any(|needle| line.contains(needle))
    };
    text.lines().rfind(has_needle).map(str::trim)
}
