//! A plain restart, as every deployment and every update of the host causes.

use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;

pub(in crate::explore) static RESTART: Scenario = Scenario {
    fault: "stop",
    title: "restarts",
    describe: |cast, _| format!("a restart of {}", cast.target),
    steps: |cast, _| {
        let members = cast.target.in_step();
        Script::new([Step::Stop(members.clone())], [Step::Start(members)])
    },
    hazards: &[Hazard::Own("restart")],
    // It happens every day, and most other scenarios include it.
    worth: 20.0,
    spare_forms: &[Form::Idle, Form::Busy],
    ..Scenario::BASE
};
