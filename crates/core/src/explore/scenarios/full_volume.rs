//! The volumes of a store are full for a while. It runs on machines whose volumes are in memory.

use std::time::Duration;

use super::backlog::BACKLOG;
use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario, Writers};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

/// A file can still grow to the end of its last block, so it takes hundreds of writes until one fails.
const FULL_TIME: Duration = Duration::from_secs(12);
const FREE_TIME: Duration = Duration::from_secs(2);

pub(in crate::explore) static FULL_VOLUME: Scenario = Scenario {
    fault: "full-volume",
    title: "disk is full",
    describe: |cast, _| format!("a full volume of {}", cast.target),
    casts: Survey::stores,
    steps: |cast, _| Script::new([fill_during(cast, [Step::Traffic(FULL_TIME)])], []),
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
pub(in crate::explore) static RESTART_ON_FULL_VOLUME: Scenario = Scenario {
    variation: "restart",
    suffix: |_| ", restart".into(),
    describe: |cast, _| format!("a full volume of {} and its restart", cast.target),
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
fn write_restart(cast: &Cast, _: Form) -> Script {
    let members = cast.target.in_step();
    let steps = [
        fill_during(cast, [Step::Traffic(FULL_TIME)]),
        Step::Traffic(FREE_TIME),
        fill_during(
            cast,
            [Step::Traffic(FULL_TIME), Step::Stop(members.clone())],
        ),
        Step::Start(members),
    ];
    Script::new(steps, [])
}

fn fill_during(cast: &Cast, steps: impl Into<Vec<Step>>) -> Step {
    Step::WithFullVolumes(cast.target.in_step(), steps.into())
}
