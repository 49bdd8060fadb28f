//! Reads the run of a stage: what has changed, what was measured, and whether its promise is broken.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::wording::time;

use super::restart::HOLD_TIME;
use super::stage::{Author, OWN_ROUND, Stage, Traffic};
use crate::explore::experiments::script::Phase;
use crate::explore::findings::describe::name_reproducer;
use crate::explore::lab::copy::Observation;
use crate::explore::lab::output::Shapes;
use crate::explore::lab::trace::{Trace, last_error};
use crate::explore::results::{Evidence, Finding, Severity, Trial};
use crate::explore::rules::list_crashed;
use crate::explore::stack::Stack;
use crate::explore::symptoms::describe_damage;
use crate::timeline::{Observed, count_messages};

/// Starting members can make the check so many times as slow.
const LOAD_FACTOR: u64 = 4;
const LEAST_HANG_MICROS: u64 = 1_000_000;
const HOLD_HINT: &str = "Before some stops, a short delay kept a request open in the replica. A plain stop may lose none.";

/// The changes of each suite that has any. `None` if the upgrade did not get so far.
pub(super) fn read_changes(trace: &Trace) -> Option<BTreeMap<String, Vec<String>>> {
    let mut all: Option<BTreeMap<String, Vec<String>>> = None;
    for entry in &trace.entries {
        if let Observed::Upgraded {
            member, changes, ..
        } = &entry.observed
        {
            let known = all.get_or_insert_default();
            if let Some(suite) = trace.suite(member).filter(|_| !changes.is_empty()) {
                known.entry(suite.into()).or_insert_with(|| changes.clone());
            }
        }
    }
    all
}

/// Why the run says nothing about its stage.
pub(super) fn find_doubt(trace: &Trace) -> Option<String> {
    let failure = trace.failure()?;
    if trace.last_round() != OWN_ROUND {
        return Some(format!(
            "the steps that lead to it have failed: {}",
            failure.message
        ));
    }
    if trace.last_phase() == Phase::Health {
        return Some(format!(
            "the new check does not pass before it: {}",
            failure.message
        ));
    }
    trace.find_doubt()
}

/// Why a pass does not show that the stage is safe.
fn find_gap(stage: &Stage, trace: &Trace) -> Option<String> {
    let unfinished = trace
        .entries
        .iter()
        .find_map(|entry| match &entry.observed {
            Observed::FaultIneffective { message, .. } if stage.is_by_command() => {
                Some(message.clone())
            }
            _ => None,
        });
    let unmet = || {
        let (_, period) = trace.probe(Phase::Return)?;
        let counts = count_messages(&trace.entries, period);
        let active = counts.iter().filter(|(_, count)| **count > 0);
        let active: BTreeSet<&str> = active
            .filter_map(|(instance, _)| trace.suite(instance))
            .collect();
        let mut groups = stage.witnesses.iter();
        let idle =
            groups.find(|group| !group.iter().any(|member| active.contains(member.as_str())))?;
        Some(format!(
            "no traffic was seen to reach {}",
            idle.join(" or ")
        ))
    };
    unfinished.or_else(unmet)
}

fn list_omissions(stage: &Stage, trace: &Trace) -> Vec<String> {
    let entries = trace.entries.iter().filter(|_| stage.is_by_command());
    let describe = |observed: &Observed| match observed {
        Observed::FaultDoubtful { message, help } => Some(format!("Warning: {message}. {help}")),
        _ => None,
    };
    entries
        .filter_map(|entry| describe(&entry.observed))
        .collect()
}

/// The time by which the slowest run of a move has exceeded a `usual` one, unless load can explain it.
/// A request can wait for a lock or for a new container, and then pass.
fn measure_hang(slowest: u64, usual: u64) -> u64 {
    if slowest > usual * LOAD_FACTOR + LEAST_HANG_MICROS {
        slowest - usual
    } else {
        0
    }
}

fn find_work_rule(trace: &Trace) -> Option<&'static str> {
    let damage = trace
        .work_problem()
        .filter(|problem| !problem.pieces.is_empty());
    damage?.kind.rule()
}

pub(super) fn has_damaged_work(trace: &Trace) -> bool {
    find_work_rule(trace).is_some()
}

fn name_broken_rule(stage: &Stage, trace: &Trace) -> &'static str {
    find_work_rule(trace).unwrap_or(stage.promise.word)
}

fn describe_symptom(stage: &Stage, trace: &Trace) -> String {
    let writes = trace.work_problem().map_or(0, |problem| problem.count);
    describe_damage(name_broken_rule(stage, trace), writes)
}

/// The first clause of the failure. The rest of its message quotes the member.
fn shorten_failure(trace: &Trace) -> &str {
    let failure = trace.failure();
    let clause = failure.and_then(|failure| failure.message.split(['\n', ';']).next());
    clause.unwrap_or_default().trim_end_matches(['.', ':'])
}

/// The symptom for a row of the table, whose question already names the rule.
fn describe_breach(stage: &Stage, trace: &Trace) -> String {
    let runs = trace.repetitions(trace.last_phase());
    match (trace.last_phase(), runs.filter(|runs| !runs.passed)) {
        _ if has_damaged_work(trace) => describe_symptom(stage, trace),
        _ if let Some(problem) = trace.work_problem() => problem.summary.clone(),
        (Phase::Fault, Some(_)) => "loses a request".into(),
        (Phase::Recovery, Some(runs)) if runs.failures == runs.runs => {
            "the check keeps failing".into()
        }
        (_, Some(_)) => "some checks fail".into(),
        (_, None) => shorten_failure(trace).into(),
    }
}

pub(super) fn summarize(stage: &Stage, seen: &Observation) -> Trial {
    let trace = &seen.trace;
    let doubt = find_doubt(trace);
    let has_passed = trace.failure().is_none();
    let during = trace
        .repetitions(Phase::Fault)
        .filter(|_| stage.traffic != Traffic::Absent);
    let after = trace.repetitions(Phase::Recovery).filter(|_| has_passed);
    let first_failure = during
        .iter()
        .chain(&after)
        .find_map(|runs| runs.first_failure);
    let outage = during.zip(after).map(|(during, after)| {
        let end = match after.first_failure {
            Some(_) => after.recovered_at,
            None => during.recovered_at,
        };
        let failed = first_failure.map(|first| end.unwrap_or(after.began).saturating_sub(first));
        let held = stage
            .hold
            .as_ref()
            .map_or(0, |_| HOLD_TIME.as_micros() as u64);
        let hang = measure_hang(during.slowest.saturating_sub(held), after.slowest);
        failed.unwrap_or(0).max(hang)
    });
    let seconds = |micros: u64| (micros as f64 / 1e5).round() / 10.0;
    let mut symptoms = BTreeMap::new();
    if !has_passed && doubt.is_none() {
        let rule = name_broken_rule(stage, trace).to_owned();
        symptoms.insert(rule, describe_breach(stage, trace));
    }
    Trial {
        name: stage.name(),
        subject: Some(seen.subject.clone()),
        target: stage.target.clone(),
        fault: stage.fault.into(),
        variation: "brief".into(),
        services: Vec::new(),
        broken: symptoms.keys().cloned().collect(),
        symptoms,
        delay: None,
        undecided: doubt.or_else(|| find_gap(stage, trace).filter(|_| has_passed)),
        omissions: list_omissions(stage, trace),
        outage: outage.map(seconds),
        recovery: after.and_then(|runs| Some(seconds(runs.recovered_at? - runs.began))),
        noticed: first_failure.is_some(),
        restarted: trace.has_restarts(),
        survived: during.map(|runs| runs.passing_since.is_some()),
        points: None,
        seconds: seconds(trace.took.as_micros() as u64),
    }
}

/// The unconfirmed finding of a run that has broken the promise of `stage`.
pub(super) fn describe(
    author: &Author<'_>,
    stage: &Stage,
    seen: &Observation,
    usual_lines: &Shapes,
) -> Finding {
    let trace = &seen.trace;
    let crashed = list_crashed(trace).into_iter().map(|(member, _)| member);
    let mut members: BTreeSet<String> = stage.members.iter().cloned().chain(crashed).collect();
    let troubled = seen
        .output
        .list_new(usual_lines)
        .list_troubled()
        .into_iter();
    members.extend(troubled.filter(|member| stage.old_members.contains(member)));
    let members: Vec<String> = members.into_iter().collect();
    let failed = trace
        .repetitions(trace.last_phase())
        .filter(|runs| !runs.passed);
    let event = &stage.event;
    let reason = shorten_failure(trace);
    let window = time(author.window);
    let message = match (trace.last_phase(), failed) {
        _ if let Some(problem) = trace.work_problem() => {
            format!("After {event}, {}.", problem.summary)
        }
        (Phase::Fault, Some(_)) => format!("During {event}, a request is lost."),
        (Phase::Fault, None) => format!("During {event}, {reason}."),
        (Phase::Recovery, Some(runs)) if runs.failures == runs.runs => {
            format!("After {event}, the check still fails {window} later.")
        }
        (Phase::Recovery, Some(_)) => {
            format!("After {event}, some checks still fail {window} later.")
        }
        (_, Some(_)) => format!("After {event}, some checks fail."),
        (_, None) => format!("After {event}, {reason}."),
    };
    let error = failed
        .and_then(last_error)
        .map(|error| format!("check | {error}"));
    let own_output = seen.output.list_new_of_last_round(usual_lines);
    let new_lines = own_output.quote_for_finding(&members);
    let rule = name_broken_rule(stage, trace);
    let fault = stage.fault;
    let mut suspects = own_output.list_troubled();
    let quoted = new_lines.iter().filter_map(|line| line.split(' ').next());
    suspects.extend(quoted.map(String::from));
    let member = name_in_accept(author.writer.stack, &members, &suspects, trace);
    Finding {
        rule: rule.into(),
        symptom: Some(describe_symptom(stage, trace)),
        severity: Some(Severity::Damage),
        fault: fault.into(),
        reproducer: name_reproducer(rule, &stage.name()),
        confirmed: false,
        message,
        hint: stage.hold.as_ref().map_or("", |_| HOLD_HINT).into(),
        logs: error.into_iter().chain(new_lines).collect(),
        accept: format!("{{rule: {rule}, member: {member}, fault: {fault}}}"),
        shown_by: [(stage.name(), fault.into())].into(),
        causes: members.iter().cloned().collect(),
        cumulative: false,
        doubt: None,
        work: trace
            .work_problem()
            .map(|problem| problem.pieces.clone())
            .unwrap_or_default(),
        sweep: None,
        evidence: Evidence::default(),
        members,
    }
}

/// The service of the first of the `suspects` that is among `members`, or else of the member with the most changes.
fn name_in_accept<'a>(
    stack: &'a Stack,
    members: &'a [String],
    suspects: &[String],
    trace: &Trace,
) -> &'a str {
    let changes = read_changes(trace).unwrap_or_default();
    let count_changes = |member: &&String| changes.get(*member).map_or(0, Vec::len);
    let most_changed = members.iter().rev().max_by_key(count_changes);
    let mut suspects = suspects.iter();
    let member = suspects.find_map(|suite| members.iter().find(|member| *member == suite));
    let member = member.or(most_changed).map_or("", String::as_str);
    let service = stack.outline.service_of(member);
    service.map_or(member, |service| &service.name)
}
