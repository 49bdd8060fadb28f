//! Two related services fail at once, as they do on one host.

use std::time::Duration;

use super::kill::KILL;
use super::pause::PAUSE;
use crate::explore::experiments::experiment::{Effect, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

pub(in crate::explore) static KILL_BOTH: Scenario = Scenario {
    fault: "kill",
    describe: |cast, _| {
        format!(
            "a kill of {} together with a kill of {}",
            cast.target, cast.other
        )
    },
    casts: Survey::related_pairs,
    steps: |cast, _| {
        let members = cast.target.in_step();
        with_kill(cast, Step::Kill(members.clone()), Step::Start(members))
    },
    // They come back in any order.
    hazards: &[TWO_FAULTS, Hazard::Own("start order")],
    milder: |cast| vec![KILL.on(&cast.target), KILL.on(&cast.other)],
    ..PAIR
};

pub(in crate::explore) static PAUSE_AND_KILL: Scenario = Scenario {
    fault: "pause",
    describe: |cast, _| {
        format!(
            "a pause of {} together with a kill of {}",
            cast.target, cast.other
        )
    },
    casts: Survey::ordered_pairs,
    steps: |cast, _| {
        let members = cast.target.in_step();
        with_kill(cast, Step::Pause(members.clone()), Step::Resume(members))
    },
    hazards: &[TWO_FAULTS],
    milder: |cast| vec![PAUSE.on(&cast.target), KILL.on(&cast.other)],
    ..PAIR
};

const TWO_FAULTS: Hazard = Hazard::Own("two faults");

const PAIR: Scenario = Scenario {
    variation: "pair",
    suffix: |cast| format!(" with kill {}", cast.other.name),
    effect: Effect::TakesBoth,
    cost: Duration::from_secs(7),
    worth: 0.05,
    ..Scenario::BASE
};

fn with_kill(cast: &Cast, fault: Step, repair: Step) -> Script {
    let other = cast.other.in_step();
    Script::new(
        [fault, Step::Kill(other.clone())],
        [Step::Start(other), repair],
    )
}
