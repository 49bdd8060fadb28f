//! The members run, but no packet passes between them and the others.

use serde_json::json;

use crate::explore::model::{Effect, Experiment, Form, Hazard, Scenario, Script, Survey};

pub(crate) static ISOLATE: Scenario = Scenario {
    fault: "isolate",
    title: "is cut off",
    event: "a {long}network outage of {target}",
    casts: Survey::members_with_peers,
    steps: |Experiment { cast, .. }, _| {
        let partition = format!("partition {} | rest", cast.target.in_step());
        Script::new([json!(partition)], [json!("heal")])
    },
    effect: Effect::Silences,
    hazards: &[Hazard::OfClients("timeout"), Hazard::OfClients("no route")],
    worth: 0.6,
    spare_forms: &[Form::Idle, Form::Busy, Form::Long],
    ..Scenario::BASE
};
