//! `recovers`: after the fault, the check passes steadily again.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::rule::{Breach, Case, Purpose, Rule};
use super::work;
use crate::explore::experiments::script::{Line, Phase, Script};
use crate::explore::experiments::step::{Probe, Step};
use crate::explore::lab::trace::{Trace, last_error, time_to_recover};
use crate::explore::results::Severity;
use crate::timeline::work::ProblemKind;

/// The time for which the check must pass.
const STEADY: Duration = Duration::from_secs(2);
const THOROUGHLY_STEADY: Duration = Duration::from_secs(5);

pub(in crate::explore) static RECOVERS: Rule = Rule {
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
    let window = case.window();
    if case.has_check {
        let comment = format!(
            "Rule `recovers`: the check passes steadily within {}.",
            time(window)
        );
        let probe = Step::Probe(write_probe(case));
        script
            .aftermath
            .push(Line::new(Phase::Recovery, comment, probe));
    } else if let Some(members) = case.members_with_ports.clone() {
        let comment = "Rule `recovers`: the ports answer again.";
        let wait = Step::WaitForPorts {
            members,
            timeout: window,
        };
        script
            .aftermath
            .push(Line::new(Phase::Recovery, comment, wait));
    }
}

fn write_probe(case: &Case<'_>) -> Probe {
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
    Probe {
        within: Some(case.window()),
        count: case.runs(5),
        length: Some(steady.max(case.experiment.least_aftermath)),
        limit: Some(limit),
        allows_hangs: true,
        ..Probe::default()
    }
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    if let Some(breach) = work::judge(case, trace, ProblemKind::Unavailable) {
        return Some(breach);
    }
    let event = case.experiment.describe();
    let window = time(case.window());
    let measured = trace.repetitions(Phase::Recovery);
    let breach = match measured {
        Some(measured) if !measured.passed => {
            let subject = if measured.relapses > 1 {
                "some checks still fail"
            } else {
                "the check still fails"
            };
            case.unfinished(format!("After {event}, {subject} {window} later."))
        }
        None if trace.failed_phase() == Some(Phase::Recovery) && !case.has_check => Breach {
            members: trace.failed_members.clone(),
            ..case.unfinished(format!(
                "After {event}, a port of {} is still closed {window} later.",
                trace.failed_members.join(" and ")
            ))
        },
        _ if trace.failed_phase() == Some(Phase::Recovery) => return None,
        _ => {
            let lasted = measured.map_or(trace.time_of(Phase::Recovery), time_to_recover);
            if lasted <= case.limit {
                return None;
            }
            let message = format!(
                "After {event}, the cluster needs {} to recover.",
                time(lasted)
            );
            Breach::delay(message, lasted)
        }
    };
    if breach.severity == Severity::Delay && trace.may_have_awaited_restart() {
        return None;
    }
    Some(Breach {
        error: measured.and_then(last_error),
        ..breach
    })
}
