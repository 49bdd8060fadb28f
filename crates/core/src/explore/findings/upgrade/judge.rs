//! Reads the run of a stage: what has changed, what was measured, and whether its promise is broken.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banquet_sdk::wording::time;

use crate::explore::model::{HOLD_TIME, Phase, Stack, Stage, Trace, Traffic, Trial, last_error};
use crate::explore::rules::{self, Breach, Symptom, list_crashed};
use crate::explore::scripts::stages::OWN_ROUND;
use crate::timeline::work::Problem;
use crate::timeline::{Observed, count_messages};

/// Starting members can make the check so many times as slow.
const LOAD_FACTOR: u64 = 4;
const LEAST_HANG_MICROS: u64 = 1_000_000;
const USED_UP: &str = "Only requests end these errors, so they last longer with more data.";
pub(crate) const HOLD_HINT: &str = "Before some stops, a short delay kept a request open in the replica. A plain stop may lose none.";

/// The changes of each suite that has any. `None` if the upgrade did not get so far.
pub(crate) fn read_changes(trace: &Trace) -> Option<BTreeMap<String, Vec<String>>> {
    let mut all: Option<BTreeMap<String, Vec<String>>> = None;
    for observed in trace.list_observed() {
        if let Observed::Upgraded {
            member, changes, ..
        } = observed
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
pub(crate) fn doubt_stage(trace: &Trace) -> Option<String> {
    let message = &trace.failure()?.message;
    match (trace.last_round(), trace.last_phase()) {
        (OWN_ROUND, Phase::Health) => {
            Some(format!("the new check does not pass before it: {message}"))
        }
        (OWN_ROUND, _) => trace.find_doubt(),
        _ => Some(format!("the steps that lead to it have failed: {message}")),
    }
}

/// Why a pass does not show that the stage is safe.
fn find_unreached(stage: &Stage, trace: &Trace) -> Option<String> {
    let (_, period) = trace.probe(Phase::Return)?;
    let counts = count_messages(&trace.entries, period);
    let active = counts.iter().filter(|(_, count)| **count > 0);
    let active: BTreeSet<&str> = active.filter_map(|(name, _)| trace.suite(name)).collect();
    let mut groups = stage.witnesses.iter();
    let idle = groups.find(|group| !group.iter().any(|member| active.contains(&**member)))?;
    Some(format!(
        "no traffic was seen to reach {}",
        idle.join(" or ")
    ))
}

/// A stage has only steps that must pass, so any failure breaks its promise, or a rule about the work.
pub(crate) fn judge_stage(stage: &Stage, trace: &Trace, window: Duration) -> Option<Symptom> {
    // The rest of the message quotes the member.
    let reason = trace.failure()?.message.split(['\n', ';']).next()?;
    let reason = reason.trim_end_matches(['.', ':']);
    let problem = trace.work_problem();
    let damage = problem.filter(|problem| !problem.pieces.is_empty());
    let rule = damage.and_then(|problem| problem.kind.rule());
    let runs = trace.repetitions(trace.last_phase());
    let failed = runs.filter(|runs| !runs.passed);
    let (event, window) = (&stage.event, time(window));
    let after = |effect: &str| format!("After {event}, {effect}.");
    // The words are for a row of the table, whose question already names the rule.
    let (message, words) = match (trace.last_phase(), failed) {
        _ if let Some(Problem { summary, .. }) = problem => (after(summary), &**summary),
        (Phase::Fault, Some(_)) => (
            format!("During {event}, a request is lost."),
            "loses a request",
        ),
        (Phase::Fault, None) => (format!("During {event}, {reason}."), reason),
        (Phase::Recovery, Some(_)) if stage.traffic == Traffic::Idle => (
            format!(
                "After {event} and {window} without requests, the check still fails. {USED_UP}"
            ),
            "errors that waiting does not end",
        ),
        (Phase::Recovery, Some(runs)) if runs.failures == runs.runs => (
            after(&format!("the check still fails {window} later")),
            "the check keeps failing",
        ),
        (Phase::Recovery, Some(_)) => (
            after(&format!("some checks still fail {window} later")),
            "some checks fail",
        ),
        (_, Some(_)) => (after("some checks fail"), "some checks fail"),
        (_, None) => (after(reason), reason),
    };
    let breach = Breach {
        words: damage.is_none().then(|| words.into()),
        members: list_crashed(trace).into_keys().collect(),
        error: failed.and_then(last_error),
        problem: problem.cloned(),
        ..Breach::damage(message)
    };
    let rule = rules::find(rule.unwrap_or(stage.promise))?;
    Some(Symptom { rule, breach })
}

/// Adds what only a stage measures to its `trial`. Returns the outage in microseconds.
pub(crate) fn measure_stage(stage: &Stage, trace: &Trace, trial: &mut Trial) -> Option<u64> {
    let has_passed = trace.failure().is_none();
    let has_traffic = matches!(stage.traffic, Traffic::Lenient | Traffic::Strict);
    let during = trace.repetitions(Phase::Fault).filter(|_| has_traffic);
    let after = trace.repetitions(Phase::Recovery).filter(|_| has_passed);
    let mut probes = during.iter().chain(&after);
    let first_failure = probes.find_map(|runs| runs.first_failure);
    trial.noticed = first_failure.is_some();
    trial.survived = during.map(|runs| runs.passing_since.is_some());
    trial.services.clear();
    for observed in trace.list_observed().filter(|_| stage.is_by_command()) {
        match observed {
            Observed::FaultDoubtful { message, help } => {
                trial.omissions.push(format!("Warning: {message}. {help}"));
            }
            Observed::FaultIneffective { message, .. } if has_passed => {
                trial.undecided.get_or_insert(message.clone());
            }
            _ => {}
        }
    }
    if has_passed && trial.undecided.is_none() {
        trial.undecided = find_unreached(stage, trace);
    }
    let (during, after) = during.zip(after)?;
    let last = after.first_failure.map_or(during, |_| after);
    let end = last.recovered_at.unwrap_or(after.began);
    let failed = first_failure.map_or(0, |first| end.saturating_sub(first));
    let held = HOLD_TIME.as_micros() as u64 * u64::from(!stage.controls.is_empty());
    // A request can wait for a lock or for a new container, and then pass.
    let (slowest, usual) = (during.slowest.saturating_sub(held), after.slowest);
    let has_hung = slowest > usual * LOAD_FACTOR + LEAST_HANG_MICROS;
    Some(failed.max(if has_hung { slowest - usual } else { 0 }))
}

/// The service of the first of the `suspects` that is among `members`, or else of the member with the most changes.
pub(crate) fn name_changed_service<'a>(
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
