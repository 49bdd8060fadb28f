//! A plain restart, as every deployment and every update of the host causes.

use crate::explore::model::{Experiment, Form, Hazard, Scenario, Script};

pub(crate) static RESTART: Scenario = Scenario {
    fault: "stop",
    title: "restarts",
    event: "a restart of {target}",
    steps: |Experiment { cast, .. }, _| {
        Script::new([cast.target.step("stop")], [cast.target.begin("start")])
    },
    hazards: &[Hazard::Own("restart")],
    // It happens every day, and most other scenarios include it.
    worth: 20.0,
    spare_forms: &[Form::Idle, Form::Busy],
    ..Scenario::BASE
};
