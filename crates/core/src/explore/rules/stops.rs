//! `stops`: a member ends when it is asked to, without SIGKILL.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::{Value, json};

use super::rule::{Breach, Case, Rule};
use crate::explore::model::{Phase, Script, Severity, Trace};
use crate::timeline::Observed;

pub(crate) static STOPS: Rule = Rule {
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
        script.faults.iter_mut().for_each(demand_grace);
    }
}

fn demand_grace(step: &mut Value) {
    match step {
        Value::String(text) if text.starts_with("stop ") => {
            *step =
                json!({"step": text, "graceful": true, "accept_warnings": ["fault-not-observed"]});
        }
        Value::Array(steps) => steps.iter_mut().for_each(demand_grace),
        Value::Object(keys) => keys.values_mut().for_each(demand_grace),
        _ => {}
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
        let length = time(took);
        let message = format!("{suite} still ran {length} after {request}, and needed {force}.");
        Some(Breach {
            members: vec![suite.into()],
            ..Breach::delay(message, took)
        })
    })
}
