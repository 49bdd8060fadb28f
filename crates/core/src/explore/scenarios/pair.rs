//! Two related services fail at once, as they do on one host.

use std::time::Duration;

use super::early_start::START_ORDER;
use super::kill::KILL;
use super::pause::PAUSE;
use crate::explore::model::{Cast, Effect, Experiment, Hazard, Scenario, Script, Survey};

pub(crate) static KILL_BOTH: Scenario = Scenario {
    fault: "kill",
    event: "a kill of {target} together with a kill of {other}",
    casts: Survey::related_pairs,
    steps: |Experiment { cast, .. }, _| with_kill(cast, "kill", "start"),
    // They come back in any order.
    hazards: &[TWO_FAULTS, START_ORDER],
    milder: |cast| vec![KILL.on(&cast.target), KILL.on(&cast.other)],
    ..PAIR
};

pub(crate) static PAUSE_AND_KILL: Scenario = Scenario {
    fault: "pause",
    event: "a pause of {target} together with a kill of {other}",
    casts: Survey::ordered_pairs,
    steps: |Experiment { cast, .. }, _| with_kill(cast, "pause", "resume"),
    hazards: &[TWO_FAULTS],
    milder: |cast| vec![PAUSE.on(&cast.target), KILL.on(&cast.other)],
    ..PAIR
};

const TWO_FAULTS: Hazard = Hazard::Own("two faults");

const PAIR: Scenario = Scenario {
    variation: "pair",
    suffix: " with kill {other}",
    effect: Effect::TakesBoth,
    cost: Duration::from_secs(7),
    worth: 0.05,
    ..Scenario::BASE
};

fn with_kill(Cast { target, other }: &Cast, fault: &str, repair: &str) -> Script {
    Script::new(
        [target.step(fault), other.step("kill")],
        [other.begin("start"), target.begin(repair)],
    )
}
