//! A client starts while its server is off.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

pub(in crate::explore) static EARLY_START: Scenario = Scenario {
    fault: "early-start",
    title: "client starts first",
    describe: |cast, long| format!("a start of {} {long}before {}", cast.target, cast.other),
    casts: Survey::links,
    group: |survey| Some((survey.all_links_to_backends()?, Form::Long)),
    steps,
    effect: Effect::Reorders,
    // The time in which a program that has started can give up. The schedule adds that of its start.
    length: Duration::from_secs(5),
    hazards: &[Hazard::Own("start order")],
    forms: &[Form::Long],
    spare_forms: &[Form::Idle],
    milder: |cast| vec![RESTART.on(&cast.other), RESTART.on(&cast.target)],
    ..Scenario::BASE
};

fn steps(cast: &Cast, _: Form) -> Script {
    let client = cast.target.in_step();
    let server = cast.other.in_step();
    let faults = [
        Step::Stop(client.clone()),
        Step::Stop(server.clone()),
        Step::Start(client),
    ];
    Script::new(faults, [Step::Start(server)])
}
