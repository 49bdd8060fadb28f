//! A store is killed or replaced while acknowledged work waits in it. A worker would take that work too quickly.

use std::time::Duration;

use serde_json::Value;

use super::kill::KILL;
use super::recreate::RECREATE;
use super::restart::RESTART;
use crate::explore::model::{
    Cast, Effect, Experiment, Hazard, Scenario, Script, Survey, Writers, sleep,
};

const PILING_TIME: Duration = Duration::from_secs(2);

pub(crate) static KILL_WITH_WAITING_WORK: Scenario = Scenario {
    event: "a kill of {target} while work waits for {other}",
    steps: |Experiment { cast, .. }, _| {
        stop_worker_during(cast, [cast.target.step("kill"), cast.target.step("start")])
    },
    hazards: &[Hazard::Own("queue in memory")],
    milder: |cast| vec![KILL.on(&cast.target), RESTART.on(&cast.other)],
    ..WAITING_WORK
};

pub(crate) static RECREATE_WITH_WAITING_WORK: Scenario = Scenario {
    variation: "recreate",
    suffix: " for {other}, recreate",
    event: "the replacement of {target} by a new machine while work waits for {other}",
    steps: |Experiment { cast, .. }, steps| {
        stop_worker_during(cast, [steps.recreate(&cast.target)])
    },
    replaces_machines: true,
    hazards: &[Hazard::Own("queue outside of a volume")],
    milder: |cast| vec![RECREATE.on(&cast.target), RESTART.on(&cast.other)],
    ..WAITING_WORK
};

const WAITING_WORK: Scenario = Scenario {
    fault: "waiting-work",
    title: "work is waiting",
    suffix: " for {other}",
    casts: Survey::stores_with_workers,
    effect: Effect::Overloads,
    length: PILING_TIME,
    cost: Duration::from_secs(10),
    worth: 6.0,
    chance: |request, cast| request.rate_queue(cast),
    is_exact: true,
    writers: Writers::Burst(Duration::from_secs(2)),
    ..Scenario::BASE
};

fn stop_worker_during(cast: &Cast, faults: impl IntoIterator<Item = Value>) -> Script {
    let mut steps = vec![cast.other.step("stop"), sleep(PILING_TIME)];
    steps.extend(faults);
    steps.push(cast.other.begin("start"));
    Script::new(steps, [])
}
