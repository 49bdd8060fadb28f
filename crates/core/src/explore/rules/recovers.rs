//! `recovers`: after the fault, the check passes steadily again.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::{Value, json};

use super::rule::{Breach, Case, Purpose, Rule};
use crate::explore::model::{
    Phase, Script, Severity, Trace, last_error, seconds, time_to_recover, wait_for_ports,
};
use crate::timeline::work::ProblemKind;

/// The time for which the check must pass.
const STEADY: Duration = Duration::from_secs(2);
const THOROUGHLY_STEADY: Duration = Duration::from_secs(5);

pub(crate) static RECOVERS: Rule = Rule {
    word: "recovers",
    key: "recovers",
    family: "recovers",
    damage: Some("does not recover"),
    delay: Some("needs {} to recover"),
    default_limit: Some(Duration::from_secs(30)),
    is_always_measured: true,
    add_steps,
    judge,
    ..Rule::BASE
};

fn add_steps(case: &Case<'_>, script: &mut Script) {
    let (step, promise) = match &case.members_with_ports {
        _ if case.has_check() => {
            let promise = format!("the check passes steadily within {}", time(case.window()));
            (write_probe(case), promise)
        }
        Some(members) => (
            wait_for_ports(members, case.window()),
            "the ports answer again".into(),
        ),
        None => return,
    };
    let comment = format!("Rule `recovers`: {promise}.");
    script
        .aftermath
        .push(Phase::Recovery.line(step).explain(comment));
}

fn write_probe(case: &Case<'_>) -> Value {
    let steady = if case.is_search() && !case.experiment.is_long() {
        STEADY
    } else {
        THOROUGHLY_STEADY
    };
    // With more time, a check with a timeout of its own can say what is wrong.
    let limit = match case.purpose {
        Purpose::Reproduce(Severity::Damage) => (case.window() / 4).max(case.hang_limit),
        _ => case.hang_limit,
    };
    let keys = json!({
        "within": seconds(case.window()),
        "count": case.runs(5),
        "limit": seconds(limit),
        "allow_hangs": true,
    });
    case.steps
        .probe(steady.max(case.experiment.least_aftermath), keys)
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    if let Some(breach) = super::work::judge(case, trace, ProblemKind::Unavailable) {
        return Some(breach);
    }
    let event = case.experiment.describe();
    let window = time(case.window());
    let fail = |subject: &str| case.unfinished(format!("After {event}, {subject} {window} later."));
    let measured = trace.repetitions(Phase::Recovery);
    let has_failed = trace.failed_phase() == Some(Phase::Recovery);
    let lasted = measured.map_or(trace.time_of(Phase::Recovery), time_to_recover);
    let mut breach = match measured {
        Some(runs) if !runs.passed && runs.relapses > 1 => fail("some checks still fail"),
        Some(runs) if !runs.passed => fail("the check still fails"),
        None if has_failed && !case.has_check() => {
            let members = trace.failed_members.clone();
            let breach = fail(&format!(
                "a port of {} is still closed",
                members.join(" and ")
            ));
            Breach { members, ..breach }
        }
        _ if has_failed || lasted <= case.limit => return None,
        _ => {
            let needs = time(lasted);
            let message = format!("After {event}, the cluster needs {needs} to recover.");
            Breach::delay(message, lasted)
        }
    };
    breach.symptom = (!case.experiment.scenario.has_fault()).then_some("fails the check");
    breach.error = measured.and_then(last_error);
    (breach.severity == Severity::Damage || !trace.may_have_awaited_restart()).then_some(breach)
}
