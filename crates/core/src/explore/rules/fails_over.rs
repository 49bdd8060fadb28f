//! `fails-over`: the other replicas take over the work of one that is out.

use std::time::Duration;

use banquet_sdk::wording::time;
use serde_json::json;

use super::rule::{Breach, Case, Rule};
use crate::explore::model::{Phase, Script, Trace, last_error, seconds, time_to_recover};

pub(crate) static FAILS_OVER: Rule = Rule {
    word: "fails-over",
    key: "fails_over",
    family: "answers",
    damage: Some("does not fail over"),
    delay: Some("needs {} to fail over"),
    default_limit: Some(Duration::from_secs(10)),
    phase: Phase::Watch,
    is_about_service: true,
    applies: |case| {
        case.has_check() && case.experiment.has_requests && case.experiment.takes_one_replica()
    },
    add_steps,
    judge,
    ..Rule::BASE
};

fn add_steps(case: &Case<'_>, script: &mut Script) {
    let mut length = case.experiment.length();
    if !case.is_search() {
        length = length.max(case.limit);
    }
    let keys = json!({
        "within": seconds(case.window()),
        // Only some requests reach a replica.
        "count": case.runs(5),
        "limit": seconds(case.hang_limit),
        "allow_hangs": true,
    });
    let mut probe = case.steps.probe(length, keys);
    probe["allow_failure"] = json!(case.is_search().then_some(true));
    let window = time(case.window());
    let comment = format!("Rule `fails-over`: the other replicas take over within {window}.");
    script.watch = Some(Phase::Watch.line(probe).explain(comment));
}

fn judge(case: &Case<'_>, trace: &Trace) -> Option<Breach> {
    let measured = trace.repetitions(Phase::Watch)?;
    let event = case.experiment.describe();
    if !measured.passed {
        let window = time(case.window());
        let message =
            format!("{window} into {event}, the check still fails, although other replicas run.");
        return Some(Breach {
            error: last_error(measured),
            ..case.unfinished(message)
        });
    }
    let lasted = time_to_recover(measured);
    // The job that a worker had taken waits for it, and the next ones go to the others.
    if lasted <= case.limit || !case.experiment.cast.target.is_requested {
        return None;
    }
    let message = format!("During {event}, the failover takes {}.", time(lasted));
    Some(Breach::delay(message, lasted))
}
