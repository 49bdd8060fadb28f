//! The answers of a server are late.

use std::time::Duration;

use serde_json::json;

use crate::explore::model::{
    Cast, Effect, Experiment, Form, Hazard, Scenario, Script, Survey, seconds,
};

pub(crate) static SLOW: Scenario = Scenario {
    fault: "slow",
    title: "link is slow",
    event: "a {long}delay between {target} and {other}",
    casts: Survey::links,
    group: |survey| Some((survey.all_links_to_backends()?, Form::Long)),
    steps: |Experiment { cast, form, .. }, _| match form {
        // Requests must still succeed, so that queues and limits come under pressure.
        Form::Long => delay_answers(cast, Duration::from_millis(200)),
        _ => delay_answers(cast, Duration::from_millis(500)),
    },
    effect: Effect::SlowsLink,
    hazards: &[Hazard::Own("slow answers")],
    worth: 0.4,
    forms: &[Form::Long],
    spare_forms: &[Form::Busy],
    ..Scenario::BASE
};

/// The answers arrive after most clients have given up.
pub(crate) static VERY_SLOW: Scenario = Scenario {
    fault: "slow",
    variation: "severe",
    suffix: ", severe",
    event: "a severe delay between {target} and {other}",
    casts: Survey::links,
    steps: |Experiment { cast, .. }, _| delay_answers(cast, Duration::from_secs(6)),
    effect: Effect::SlowsLink,
    length: Duration::from_secs(7),
    hazards: &[Hazard::Own("timeout"), Hazard::Own("late answers")],
    worth: 0.3,
    ..Scenario::BASE
};

fn delay_answers(cast: &Cast, by: Duration) -> Script {
    let link = format!("delay {} > {}", cast.other.in_step(), cast.target.in_step());
    Script::new([json!({"step": link, "by": seconds(by)})], [json!("heal")])
}
