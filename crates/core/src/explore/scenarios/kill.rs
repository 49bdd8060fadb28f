//! A crash, after which the kernel closes the connections of the member.

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;

pub(in crate::explore) static KILL: Scenario = Scenario {
    fault: "kill",
    title: "crashes",
    describe: |cast, long| match long {
        "" => format!("a kill of {}", cast.target),
        _ => format!("a long outage of {}", cast.target),
    },
    // A client whose pauses between attempts grow without a limit needs more than a minute to show it.
    group: |survey| Some((survey.all_backends()?, Form::Longer)),
    steps: |cast, _| {
        let members = cast.target.in_step();
        Script::new([Step::Kill(members.clone())], [Step::Start(members)])
    },
    hazards: &[Hazard::Own("crash")],
    forms: &[Form::Busy, Form::Long],
    spare_forms: &[Form::Idle, Form::Longer],
    milder: |cast| vec![RESTART.on(&cast.target)],
    needs_unsaved_data: true,
    ..Scenario::BASE
};
