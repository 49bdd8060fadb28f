//! A crash, after which the kernel closes the connections of the member.

use super::restart::RESTART;
use crate::explore::model::{Experiment, Form, Hazard, Scenario, Script};

pub(crate) static KILL: Scenario = Scenario {
    fault: "kill",
    title: "crashes",
    event: "a kill of {target}",
    long_event: Some("a long outage of {target}"),
    // A client whose pauses between attempts grow without a limit needs more than a minute to show it.
    group: |survey| Some((survey.all_backends()?, Form::Longer)),
    steps: |Experiment { cast, .. }, _| {
        Script::new([cast.target.step("kill")], [cast.target.begin("start")])
    },
    hazards: &[Hazard::Own("crash")],
    forms: &[Form::Busy, Form::Long],
    spare_forms: &[Form::Idle, Form::Longer],
    milder: |cast| vec![RESTART.on(&cast.target)],
    needs_unsaved_data: true,
    ..Scenario::BASE
};
