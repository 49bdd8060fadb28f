//! An expected failure must have the right reason, and must concern everything in its block.

use std::collections::{BTreeSet, HashSet};

use super::evidence::{Evidence, FailureOutput, FaultClass, Observation};
use crate::matrix::{WarningCode, WeakPass};
use crate::plan::title::title;
use crate::plan::tree::{Cluster, Step, StepNode, Task};
use crate::plan::{CommandFacts, and_more, host_words};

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

pub(super) fn doubtful_failures(
    task: &Task,
    cluster: &Cluster,
    evidence: &Evidence,
) -> Vec<WeakPass> {
    let mut warnings = Vec::new();
    cluster.visit_nodes(&mut |path, node| {
        let options = node.options();
        if !options.expect_failure {
            return;
        }
        let inside = evidence.observations.iter().filter(|it| {
            it.step.starts_with(path) && it.timing != super::evidence::Timing::Recovery
        });
        let inside: Vec<&Observation> = inside.collect();
        if inside.is_empty() {
            return;
        }
        if options.failure_reason.is_none() {
            warnings.extend(inside.iter().find_map(|it| {
                mistake_warning(cluster, evidence, task.command_facts.get(&it.step)?, it)
            }));
        }
        if let StepNode::Block(block) = node {
            let unreached = unreached_warning(path, node, &inside);
            let is_per_member = block.shape.form.has_equal_branches;
            warnings.extend(
                unreached.or_else(|| partial_warning(path, &inside).filter(|_| is_per_member)),
            );
        }
    });
    warnings
}

fn unreached_warning(
    path: &[usize],
    block: &StepNode,
    observations: &[&Observation],
) -> Option<WeakPass> {
    let reached: HashSet<&[usize]> = observations.iter().map(|it| &it.step[..]).collect();
    let mut unreached = Vec::new();
    block.visit(&mut path.to_vec(), &mut |path, node| {
        if matches!(node, StepNode::Step(step) if step.checks()) && !reached.contains(path) {
            unreached.push(title(node));
        }
    });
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
    cluster: &Cluster,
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
        .or_else(|| unknown_name(cluster, evidence, command, failure).filter(|_| !is_dns_down))?;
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
    cluster: &Cluster,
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
    let mut may_be_absent = cluster.members.iter().filter(|member| {
        let is_removed = |step: &Step| step.form().changes_members() && step.is_on(&member.suite);
        let is_switched = |span: &super::FaultSpan| {
            span.class == FaultClass::Machine && span.groups.concat().contains(&member.name)
        };
        cluster.steps.iter().any(|node| node.has(&is_removed))
            || evidence.faults.iter().any(is_switched)
    });
    let is_explained = may_be_absent.any(|member| {
        command.named_suites.contains(&member.suite)
            || host_words(line).any(|it| it == member.suite || it == member.name)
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
