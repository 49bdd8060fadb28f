//! A store is killed or replaced while acknowledged work waits in it. A worker would take that work too quickly.

use std::time::Duration;

use super::kill::KILL;
use super::recreate::RECREATE;
use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Hazard, Scenario, Writers};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

const PILING_TIME: Duration = Duration::from_secs(2);

pub(in crate::explore) static KILL_WITH_WAITING_WORK: Scenario = Scenario {
    describe: |cast, _| {
        format!(
            "a kill of {} while work waits for {}",
            cast.target, cast.other
        )
    },
    steps: |cast, _| {
        let store = cast.target.in_step();
        stop_worker_during(
            cast,
            vec![Step::Kill(store.clone()), Step::StartAndWait(store)],
        )
    },
    hazards: &[Hazard::Own("queue in memory")],
    milder: |cast| vec![KILL.on(&cast.target), RESTART.on(&cast.other)],
    ..WAITING_WORK
};

pub(in crate::explore) static RECREATE_WITH_WAITING_WORK: Scenario = Scenario {
    variation: "recreate",
    suffix: |cast| format!(" for {}, recreate", cast.other.name),
    describe: |cast, _| {
        format!(
            "the replacement of {} by a new machine while work waits for {}",
            cast.target, cast.other
        )
    },
    steps: |cast, _| stop_worker_during(cast, vec![Step::Recreate(cast.target.in_step())]),
    hazards: &[Hazard::Own("queue outside of a volume")],
    milder: |cast| vec![RECREATE.on(&cast.target), RESTART.on(&cast.other)],
    ..WAITING_WORK
};

const WAITING_WORK: Scenario = Scenario {
    fault: "waiting-work",
    title: "work is waiting",
    suffix: |cast| format!(" for {}", cast.other.name),
    casts: Survey::stores_with_workers,
    effect: Effect::Overloads,
    length: PILING_TIME,
    cost: Duration::from_secs(10),
    worth: 6.0,
    chance: |request, cast| request.rate_queue(cast),
    is_exact: true,
    writers: Writers::Burst(Duration::from_secs(2)),
    advice: Some("A queue must write each job to a named volume before it acknowledges the job."),
    ..Scenario::BASE
};

fn stop_worker_during(cast: &Cast, faults: Vec<Step>) -> Script {
    let worker = cast.other.in_step();
    let mut steps = vec![Step::Stop(worker.clone()), Step::Sleep(PILING_TIME)];
    steps.extend(faults);
    steps.push(Step::Start(worker));
    Script::new(steps, [])
}
