//! The volumes of a store are full for a while. It runs on machines whose volumes are in memory.

use std::time::Duration;

use super::backlog::BACKLOG;
use super::restart::RESTART;
use crate::explore::model::{
    Effect, Experiment, FILL_VOLUMES, Hazard, Scenario, Script, Steps, Survey, Writers, during,
};

/// A file can still grow to the end of its last block, so it takes hundreds of writes until one fails.
const FULL_TIME: Duration = Duration::from_secs(12);
const FREE_TIME: Duration = Duration::from_secs(2);

pub(crate) static FULL_VOLUME: Scenario = Scenario {
    fault: "full-volume",
    title: "disk is full",
    event: "a full volume of {target}",
    casts: Survey::stores,
    steps: |Experiment { cast, .. }, steps| {
        let fill = cast.target.step(FILL_VOLUMES);
        Script::new([during(&fill, [steps.traffic(FULL_TIME)])], [])
    },
    effect: Effect::Overloads,
    length: FULL_TIME,
    cost: Duration::from_secs(15),
    hazards: &[Hazard::Own("no space")],
    worth: 3.0,
    // Work piles up meanwhile, and that alone may be the cause.
    milder: |cast| vec![BACKLOG.on(&cast.target)],
    fills_volumes: true,
    writers: Writers::Burst(Duration::from_secs(24)),
    ..Scenario::BASE
};

/// A torn file shows only when its program reads it again.
pub(crate) static RESTART_ON_FULL_VOLUME: Scenario = Scenario {
    variation: "restart",
    suffix: ", restart",
    event: "a full volume of {target} and its restart",
    steps: write_restart,
    length: FULL_TIME.saturating_mul(2),
    cost: Duration::from_secs(20),
    hazards: &[Hazard::Own("torn file")],
    worth: 16.0,
    milder: |cast| vec![FULL_VOLUME.on(&cast.target), RESTART.on(&cast.target)],
    writers: Writers::Burst(Duration::from_secs(48)),
    ..FULL_VOLUME
};

/// The volume is full twice. A program that appends to its file writes behind a torn record when there is room again.
/// One that overwrites its file would repair it then, so the second time ends with a stop.
fn write_restart(Experiment { cast, .. }: &Experiment, steps: Steps<'_>) -> Script {
    let fill = cast.target.step(FILL_VOLUMES);
    let faults = [
        during(&fill, [steps.traffic(FULL_TIME)]),
        steps.traffic(FREE_TIME),
        during(&fill, [steps.traffic(FULL_TIME), cast.target.step("stop")]),
        cast.target.begin("start"),
    ];
    Script::new(faults, [])
}
