//! The programs stand still, while their kernel accepts connections.

use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;

pub(in crate::explore) static PAUSE: Scenario = Scenario {
    fault: "pause",
    title: "freezes",
    describe: |cast, long| format!("a {long}pause of {}", cast.target),
    // Their sessions and leases expire meanwhile.
    group: |survey| Some((survey.all_inner_clients()?, Form::Long)),
    steps: |cast, _| {
        let members = cast.target.in_step();
        Script::new([Step::Pause(members.clone())], [Step::Resume(members)])
    },
    effect: Effect::Silences,
    hazards: &[Hazard::OfClients("timeout"), Hazard::Own("freeze")],
    worth: 0.6,
    forms: &[Form::Long],
    spare_forms: &[Form::Idle, Form::Busy],
    ..Scenario::BASE
};
