//! One target is killed after the other has come back. Clients may not have taken the first one back.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::target::Cast;

/// The time in which clients notice that a member is gone, and then that it is back.
const ABSENCE: Duration = Duration::from_secs(2);
const RETURN: Duration = Duration::from_secs(10);

pub(in crate::explore) static KILL_IN_TURN: Scenario = Scenario {
    fault: "kill",
    variation: "in-turn",
    suffix: |cast| format!(" after kill {}", cast.other.name),
    describe: |cast, _| {
        format!(
            "a kill of {} that follows a restart of {}",
            cast.target, cast.other
        )
    },
    casts: |survey| [survey.replica_pairs(), survey.ordered_pairs()].concat(),
    steps,
    cost: Duration::from_secs(20),
    hazards: &[Hazard::Own("second fault")],
    worth: 0.2,
    milder: |cast| vec![KILL.on(&cast.target), KILL.on(&cast.other)],
    ..Scenario::BASE
};

fn steps(cast: &Cast, _: Form) -> Script {
    let first = cast.other.in_step();
    let second = cast.target.in_step();
    let faults = [
        Step::Kill(first.clone()),
        Step::Traffic(ABSENCE),
        Step::StartAndWait(first),
        Step::Traffic(RETURN),
        Step::Kill(second.clone()),
    ];
    Script::new(faults, [Step::Start(second)])
}
