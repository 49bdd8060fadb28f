//! `returns`: no member stays down, or crashes in a loop.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;
use banquet_sdk::wording::time;

use super::rule::{Breach, Case, Rule, describe_event};
use crate::event::Cause;
use crate::explore::model::{Phase, Script, StateChange, Trace, last_error};
use crate::timeline::members::{Change, MemberChange};

/// So many restarts after the end of the fault are a loop.
const CRASH_LOOP: u64 = 3;
pub(crate) const LOOP_WORDS: &str = "crashes in a loop";

pub(crate) static RETURNS: Rule = Rule {
    word: "returns",
    key: "returns",
    family: "recovers",
    damage: Some("a member stays down"),
    delay: Some("a member needs {} to start"),
    default_limit: Some(Duration::from_secs(60)),
    phase: Phase::Return,
    is_always_measured: true,
    add_steps,
    judge,
    ..Rule::BASE
};

fn add_steps(case: &Case<'_>, script: &mut Script) {
    let comment = "Rule `returns`: all members are ready again.";
    let wait = case.steps.wait_until_ready(case.window());
    let line = Phase::Return.line(wait).explain(comment);
    script.aftermath.push(line);
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    let event = describe_event(case.experiment, trace.sweep());
    let Some(failure) = trace.failure() else {
        let lasted = trace.time_of(Phase::Return);
        let needs = time(lasted);
        let message = format!("After {event}, the members need {needs} to be ready.");
        let is_late = lasted > case.limit && !trace.may_have_awaited_restart();
        return is_late.then(|| Breach::delay(message, lasted));
    };
    if let Some(suite) = &trace.without_port {
        return Some(Breach {
            members: vec![suite.clone()],
            ..case.unfinished(format!("After {event}, {}.", failure.message))
        });
    }
    let crashed = list_crashed(trace);
    let recovery = trace.repetitions(Phase::Recovery);
    let has_own_result = recovery.is_some() || !case.has_check();
    let mut members = trace.failed_members.clone();
    if members.is_empty() && failure.cause != Cause::Converge {
        // One that ends at once may never be seen to run.
        let states = trace.last_states();
        let is_stopped = |name: &&String| {
            let state = states.get(name.as_str());
            state.is_some_and(|state| state.status == Status::Stopped)
        };
        let stopped: BTreeSet<&String> =
            case.experiment.cast.members().filter(is_stopped).collect();
        members.extend(stopped.into_iter().cloned());
    }
    let effect = match crashed.first_key_value() {
        Some((member, how)) => {
            members = crashed.keys().cloned().collect();
            format!("{member} {how}")
        }
        None if trace.failed_phase() == Some(Phase::Recovery) && has_own_result => return None,
        None if trace.work_problem().is_some() => return None,
        None if failure.cause == Cause::Converge => "a converge fails".into(),
        None if members.is_empty() => "a member does not come back".into(),
        None => format!("{} did not become ready again", members.join(" and ")),
    };
    Some(Breach {
        members,
        error: recovery.filter(|runs| !runs.passed).and_then(last_error),
        ..case.unfinished(format!("After {event}, {effect}."))
    })
}

/// The members that have ended by themselves and are not back, each with the rest of a sentence.
pub(crate) fn list_crashed(trace: &Trace) -> BTreeMap<String, String> {
    let describe =
        |(suite, last): (&str, _)| Some((suite.into(), describe_crash(trace, suite, last)?));
    trace
        .last_states()
        .into_iter()
        .filter_map(describe)
        .collect()
}

fn describe_crash(trace: &Trace, suite: &str, last: &MemberChange) -> Option<String> {
    let own = trace.changes().filter(|change| change.suite == suite);
    let own: Vec<StateChange<'_>> = own.collect();
    let after_fault = own.iter().filter(|change| change.phase >= Phase::Recovery);
    let restarts_before = after_fault.map(|change| change.state.restarts).min();
    if last.restarts >= restarts_before.unwrap_or(last.restarts) + CRASH_LOOP {
        return Some(LOOP_WORDS.into());
    }
    let states = || own.iter().map(|change| change.state);
    let mut changes = states().map(|state| state.change);
    let ending = changes.rfind(|change| matches!(change, Change::Ended(_)))?;
    // Exit code 0 is the normal end of a job, or of a member that a step has stopped.
    let is_normal = ending == Change::Ended(Some(Ending::Exit(0)))
        && (trace.repetitions(trace.last_phase()).is_some()
            || !states().any(|state| state.status == Status::Running)
            || states().any(|state| state.change == ending && state.is_planned));
    (last.status == Status::Stopped && ending.is_crash() && !is_normal)
        .then(|| format!("{ending} and stays down"))
}
