//! `answers`: during a fault behind the entrance, a request may fail, but it does not hang.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::json;

use super::rule::{Breach, Case, Rule};
use crate::explore::model::{Effect, Phase, Script, Severity, Trace, lenient, seconds};
use crate::timeline::Repetitions;

/// A check that sends a further request at least this often is polling, and gets its answers.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const LEAST_POLLS: u64 = 3;

pub(crate) static ANSWERS: Rule = Rule {
    word: "answers",
    key: "answers",
    family: "answers",
    delay: Some("hangs for {}"),
    default_limit: Some(Duration::from_secs(15)),
    phase: Phase::Watch,
    worst: Severity::Delay,
    is_about_service: true,
    applies,
    add_steps,
    judge,
    ..Rule::BASE
};

fn applies(case: &Case<'_>) -> bool {
    let experiment = case.experiment;
    let cast = &experiment.cast;
    let is_behind_entrance = match experiment.scenario.effect {
        // The restart of the server shows the same hangs as an early start.
        Effect::Replaces | Effect::Reorders => false,
        Effect::Overloads | Effect::Splits | Effect::AtMessages(_) | Effect::Nothing => false,
        // A delay adds up over round trips. That is a hang only if it is small, and the check is quick.
        Effect::SlowsLink if !experiment.is_long() || case.steps.has_slow_check() => false,
        Effect::CutsLink | Effect::SlowsLink => cast.target.is_requested,
        _ => {
            cast.targets().all(|target| !target.is_entrance)
                && cast.targets().any(|target| target.is_requested)
        }
    };
    case.has_check() && experiment.has_requests && is_behind_entrance
}

fn add_steps(case: &Case<'_>, script: &mut Script) {
    let keys = if case.is_search() {
        // The request runs to its end, so that its time is known.
        lenient(case.steps.usual_check + case.window())
    } else {
        json!({"count": case.runs(2), "limit": seconds(case.hang_limit), "allow_errors": true})
    };
    let probe = case.steps.probe(case.experiment.length(), keys);
    let comment = "Rule `answers`: the check may fail, but it must not hang.";
    let line = Phase::Watch.line(probe).explain(comment);
    script.watch.get_or_insert(line);
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    let measured = trace.repetitions(Phase::Watch)?;
    let lasted = Duration::from_micros(measured.slowest);
    if lasted < case.hang_limit || was_polling(case, trace, measured) {
        return None;
    }
    // The probe of a failover ends a check that hangs.
    let is_lower_bound = measured.has_hung || case.experiment.takes_one_replica();
    let lasted = Duration::from_secs(lasted.as_secs());
    let event = case.experiment.describe();
    let bound = if is_lower_bound { "more than " } else { "" };
    let length = time(lasted);
    let message = format!("During {event}, the check hangs for {bound}{length}.");
    Some(Breach {
        is_lower_bound,
        ..Breach::delay(message, lasted)
    })
}

/// Whether the check waited for a job, and asked again and again.
fn was_polling(case: &Case<'_>, trace: &Trace, measured: &Repetitions) -> bool {
    let usual_runs = trace.repetitions(Phase::Health).map_or(1, |all| all.runs);
    let usual_requests = trace.count_requests(Phase::Health) / u64::from(usual_runs.max(1));
    // The writers ask from the same place as the check.
    let expected = usual_requests * u64::from(measured.runs)
        + case.write_messages * trace.count_writes(Phase::Watch);
    let polls = trace.count_requests(Phase::Watch).saturating_sub(expected);
    let intervals = measured.slowest / POLL_INTERVAL.as_micros() as u64;
    polls >= intervals.max(LEAST_POLLS)
}
