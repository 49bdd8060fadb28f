//! The volumes of a store are full for a while. It runs on machines of its own, whose volumes are in memory.

use std::time::Duration;

use super::backlog::BACKLOG;
use super::kill::KILL;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario, Writers};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

/// A file can still grow to the end of its last block, so it takes hundreds of writes until one fails.
const FULL_TIME: Duration = Duration::from_secs(12);

pub(in crate::explore) static FULL_VOLUME: Scenario = Scenario {
    describe: |cast, _| format!("a full volume of {}", cast.target),
    steps: |cast, _| {
        let fault = Step::WithFullVolumes(cast.target.in_step(), vec![Step::Traffic(FULL_TIME)]);
        Script::new([fault], [])
    },
    hazards: &[Hazard::Own("no space")],
    worth: 2.5,
    // Work piles up meanwhile, and that alone may be the cause.
    milder: |cast| vec![BACKLOG.on(&cast.target)],
    ..FULL
};

/// A program that goes on would repair a torn file from its memory, as soon as there is room.
pub(in crate::explore) static CRASH_ON_FULL_VOLUME: Scenario = Scenario {
    variation: "crash",
    suffix: |_| ", crash".into(),
    describe: |cast, _| format!("a kill of {} while its volume is full", cast.target),
    steps: write_crash,
    hazards: &[Hazard::Own("torn file")],
    worth: 6.0,
    milder: |cast| vec![FULL_VOLUME.on(&cast.target), KILL.on(&cast.target)],
    ..FULL
};

const FULL: Scenario = Scenario {
    fault: "full-volume",
    casts: Survey::stores,
    effect: Effect::Overloads,
    length: FULL_TIME,
    cost: Duration::from_secs(25),
    writers: Writers::Burst,
    ..Scenario::BASE
};

fn write_crash(cast: &Cast, _: Form) -> Script {
    let members = cast.target.in_step();
    let steps = vec![Step::Traffic(FULL_TIME), Step::Kill(members.clone())];
    Script::new(
        [
            Step::WithFullVolumes(members.clone(), steps),
            Step::Start(members),
        ],
        [],
    )
}
