//! `stops`: a member ends when it is asked to, without SIGKILL.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::rule::{Breach, Case, Rule};
use crate::explore::experiments::script::{Phase, Script};
use crate::explore::experiments::step::Step;
use crate::explore::lab::trace::Trace;
use crate::explore::results::Severity;
use crate::timeline::Observed;

pub(in crate::explore) static STOPS: Rule = Rule {
    word: "stops",
    key: "stops",
    family: "stops",
    delay: Some("needs SIGKILL after {}"),
    phase: Phase::Fault,
    worst: Severity::Delay,
    is_about_service: true,
    applies: |case| case.experiment.scenario.fault == "stop",
    add_steps,
    judge,
    ..Rule::BASE
};

fn add_steps(case: &Case<'_>, script: &mut Script) {
    // Every stop writes to the timeline how it ended, so only a reproducer needs other steps.
    if !case.is_search() {
        demand_grace(&mut script.faults);
    }
}

fn demand_grace(steps: &mut [Step]) {
    for step in steps {
        match step {
            Step::Stop(members) => *step = Step::GracefulStop(members.clone()),
            Step::UnderTraffic(inner) => demand_grace(inner),
            _ => {}
        }
    }
}

fn judge(_: &Case<'_>, trace: &Trace) -> Option<Breach> {
    trace.entries.iter().find_map(|entry| {
        let Observed::Shutdown {
            member,
            request,
            took,
            forced_by,
            ..
        } = &entry.observed
        else {
            return None;
        };
        let force = forced_by.as_ref()?;
        let suite = trace.suite(member)?;
        let took = Duration::from_micros(*took);
        let message = format!(
            "{suite} still ran {} after {request}, and needed {force}.",
            time(took)
        );
        Some(Breach {
            members: vec![suite.into()],
            ..Breach::delay(message, took)
        })
    })
}
