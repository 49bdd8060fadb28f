//! The first requests of a client come while its server is off, so it may keep their errors as answers.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario, Writers};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

/// A client without a health check needs this time to pass the wait for its server.
const START_TIME: Duration = Duration::from_secs(3);
const WRITE_TIME: Duration = Duration::from_secs(2);

pub(in crate::explore) static COLD_START: Scenario = Scenario {
    fault: "cold-start",
    title: "starts without its server",
    describe: |cast, long| {
        format!(
            "a {long}restart of {} during the first requests of {}",
            cast.other, cast.target
        )
    },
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

fn steps(cast: &Cast, _: Form) -> Script {
    let client = cast.target.in_step();
    let server = cast.other.in_step();
    let faults = [
        Step::Stop(client.clone()),
        Step::StartAndWait(client),
        Step::Sleep(START_TIME),
        Step::Stop(server.clone()),
        Step::WorkTraffic(WRITE_TIME),
    ];
    Script::new(faults, [Step::Start(server)])
}
