//! The members come back at other addresses.

use std::time::Duration;

use serde_json::json;

use super::restart::RESTART;
use crate::explore::model::{Experiment, Form, Hazard, Scenario, Script, Survey};

pub(crate) static NEW_ADDRESS: Scenario = Scenario {
    fault: "new-address",
    title: "gets a new IP",
    event: "a restart of {target} at a new address",
    casts: Survey::members,
    steps: |Experiment { cast, .. }, _| {
        let stop = cast.target.step_with("stop", json!({"new_address": true}));
        Script::new([stop], [cast.target.begin("start")])
    },
    cost: Duration::from_secs(6),
    hazards: &[Hazard::OfClients("stale address")],
    spare_forms: &[Form::Idle, Form::Busy],
    milder: |cast| vec![RESTART.on(&cast.target)],
    ..Scenario::BASE
};
