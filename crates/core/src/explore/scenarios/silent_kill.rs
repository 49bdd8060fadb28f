//! A power cut, of which the peers hear nothing.

use serde_json::json;

use super::kill::KILL;
use crate::explore::model::{Experiment, Form, Hazard, Scenario, Script};

pub(crate) static SILENT_KILL: Scenario = Scenario {
    fault: "silent-kill",
    title: "loses power",
    event: "a {long}power cut of {target} that closes no connection",
    steps: |Experiment { cast, .. }, _| {
        let kill = cast.target.step_with("kill", json!({"silent": true}));
        Script::new([kill], [cast.target.begin("start")])
    },
    hazards: &[Hazard::OfClients("dead connection")],
    // A request would make the dead connection fail.
    forms: &[Form::Idle],
    spare_forms: &[Form::Busy, Form::Long],
    milder: |cast| vec![KILL.on(&cast.target)],
    is_distinct: true,
    ..Scenario::BASE
};
