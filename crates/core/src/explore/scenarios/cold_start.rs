//! The first requests of a client come while its server is off, so it may keep their errors as answers.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::model::{
    Effect, Experiment, Hazard, Scenario, Script, Steps, Survey, Writers, sleep,
};

/// A client without a health check needs this time to pass the wait for its server.
const START_TIME: Duration = Duration::from_secs(3);
const WRITE_TIME: Duration = Duration::from_secs(2);

pub(crate) static COLD_START: Scenario = Scenario {
    fault: "cold-start",
    title: "starts without its server",
    event: "a {long}restart of {other} during the first requests of {target}",
    casts: Survey::links,
    steps,
    effect: Effect::Reorders,
    cost: Duration::from_secs(11),
    hazards: &[Hazard::Own("first request")],
    worth: 4.5,
    milder: |cast| vec![RESTART.on(&cast.other), RESTART.on(&cast.target)],
    writers: Writers::Afterwards,
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, steps: Steps<'_>) -> Script {
    let (client, server) = (&cast.target, &cast.other);
    let faults = [
        client.step("stop"),
        client.step("start"),
        sleep(START_TIME),
        server.step("stop"),
        steps.with_work().traffic(WRITE_TIME),
    ];
    Script::new(faults, [server.begin("start")])
}
