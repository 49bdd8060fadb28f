//! The programs stand still, while their kernel accepts connections.

use crate::explore::model::{Effect, Experiment, Form, Hazard, Scenario, Script};

pub(crate) static PAUSE: Scenario = Scenario {
    fault: "pause",
    title: "freezes",
    event: "a {long}pause of {target}",
    // Their sessions and leases expire meanwhile.
    group: |survey| Some((survey.all_inner_clients()?, Form::Long)),
    steps: |Experiment { cast, .. }, _| {
        Script::new([cast.target.step("pause")], [cast.target.begin("resume")])
    },
    effect: Effect::Silences,
    hazards: &[Hazard::OfClients("timeout"), Hazard::Own("freeze")],
    worth: 0.6,
    forms: &[Form::Long],
    spare_forms: &[Form::Idle, Form::Busy],
    ..Scenario::BASE
};
