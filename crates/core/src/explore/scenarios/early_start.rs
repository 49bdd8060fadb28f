//! A client starts while its server is off.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::model::{
    Effect, Experiment, Form, Hazard, Scenario, Script, Steps, Survey, Timing,
};

pub(crate) const START_ORDER: Hazard = Hazard::Own("start order");

pub(crate) static EARLY_START: Scenario = Scenario {
    fault: "early-start",
    title: "client starts first",
    event: "a start of {target} {long}before {other}",
    casts: Survey::links,
    group: |survey| Some((survey.all_links_to_backends()?, Form::Long)),
    steps,
    effect: Effect::Reorders,
    // The time in which a program that has started can give up.
    length: Duration::from_secs(5),
    timing: Timing::AfterStart,
    hazards: &[START_ORDER],
    forms: &[Form::Long],
    spare_forms: &[Form::Idle],
    milder: |cast| vec![RESTART.on(&cast.other), RESTART.on(&cast.target)],
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, _: Steps<'_>) -> Script {
    let (client, server) = (&cast.target, &cast.other);
    let faults = [
        client.step("stop"),
        server.step("stop"),
        client.begin("start"),
    ];
    Script::new(faults, [server.begin("start")])
}
