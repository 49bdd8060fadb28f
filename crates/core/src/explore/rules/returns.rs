//! `returns`: no member stays down, or crashes in a loop.

use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;
use banquet_sdk::wording::time;

use super::rule::{Breach, Case, Rule};
use crate::event::Cause;
use crate::explore::experiments::script::{Line, Phase, Script};
use crate::explore::experiments::step::Step;
use crate::explore::lab::trace::{StateChange, Trace, last_error};
use crate::timeline::members::{Change, MemberChange};

/// So many restarts after the end of the fault are a loop.
const CRASH_LOOP: u64 = 3;

pub(in crate::explore) static RETURNS: Rule = Rule {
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
    let wait = Step::WaitUntilReady(case.window());
    script
        .aftermath
        .push(Line::new(Phase::Return, comment, wait));
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    let event = case.describe_event(trace);
    let Some(failure) = trace.failure() else {
        let lasted = trace.time_of(Phase::Return);
        let message = format!(
            "After {event}, the members need {} to be ready.",
            time(lasted)
        );
        let is_late = lasted > case.limit && !trace.may_have_awaited_restart();
        return is_late.then(|| Breach::delay(message, lasted));
    };
    if let Some(lost) = &trace.lost_port {
        return Some(Breach {
            members: vec![lost.suite.clone()],
            ..case.unfinished(format!("After {event}, {lost}."))
        });
    }
    let crashed = list_crashed(trace);
    let recovery = trace.repetitions(Phase::Recovery);
    let has_own_result = recovery.is_some() || !case.has_check;
    let mut members = trace.failed_members.clone();
    let effect = match crashed.first() {
        Some((member, how)) => {
            members = crashed.iter().map(|(member, _)| member.clone()).collect();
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
        error: recovery
            .filter(|measured| !measured.passed)
            .and_then(last_error),
        ..case.unfinished(format!("After {event}, {effect}."))
    })
}

/// The members that have ended by themselves and are not back, each with the rest of a sentence.
pub(in crate::explore) fn list_crashed(trace: &Trace) -> Vec<(String, String)> {
    let states = trace.last_states().into_iter();
    states
        .filter_map(|(suite, last)| Some((suite.into(), describe_crash(trace, suite, last)?)))
        .collect()
}

fn describe_crash(trace: &Trace, suite: &str, last: &MemberChange) -> Option<String> {
    let own: Vec<StateChange<'_>> = trace
        .changes()
        .filter(|change| change.suite == suite)
        .collect();
    let after_fault = own.iter().filter(|change| change.phase >= Phase::Recovery);
    let restarts_before = after_fault.map(|change| change.state.restarts).min();
    if last.restarts >= restarts_before.unwrap_or(last.restarts) + CRASH_LOOP {
        return Some("crashes in a loop".into());
    }
    let states = || own.iter().map(|change| change.state);
    let ending = states()
        .rfind(|state| matches!(state.change, Change::Ended(_)))?
        .change;
    // Exit code 0 is the normal end of a job, or of a member that a step has stopped.
    let is_normal = ending == Change::Ended(Some(Ending::Exit(0)))
        && (trace.repetitions(trace.last_phase()).is_some()
            || !states().any(|state| state.status == Status::Running)
            || states().any(|state| state.change == ending && state.is_planned));
    (last.status == Status::Stopped && ending.is_crash() && !is_normal)
        .then(|| format!("{ending} and stays down"))
}
