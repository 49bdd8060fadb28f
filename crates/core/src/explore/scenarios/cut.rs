//! One client loses one server, while all others reach both.

use serde_json::json;

use crate::explore::model::{Effect, Experiment, Form, Hazard, Scenario, Script, Survey};

pub(crate) static CUT: Scenario = Scenario {
    fault: "cut",
    title: "link is cut",
    event: "a {long}network outage between {target} and {other}",
    casts: Survey::links,
    steps: |Experiment { cast, .. }, _| Script::new([cast.cut()], [json!("heal")]),
    effect: Effect::CutsLink,
    hazards: &[Hazard::Own("timeout")],
    worth: 0.6,
    spare_forms: &[Form::Idle, Form::Busy, Form::Long],
    ..Scenario::BASE
};
