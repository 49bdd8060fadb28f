//! One target is killed after the other has come back. Clients may not have taken the first one back.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::model::{Experiment, Hazard, Scenario, Script, Steps};

/// The time in which clients notice that a member is gone, and then that it is back.
const ABSENCE: Duration = Duration::from_secs(2);
const RETURN: Duration = Duration::from_secs(10);

pub(crate) static KILL_IN_TURN: Scenario = Scenario {
    fault: "kill",
    variation: "in-turn",
    suffix: " after kill {other}",
    event: "a kill of {target} that follows a restart of {other}",
    casts: |survey| [survey.replica_pairs(), survey.ordered_pairs()].concat(),
    steps,
    cost: Duration::from_secs(20),
    hazards: &[Hazard::Own("second fault")],
    worth: 0.2,
    milder: |cast| vec![KILL.on(&cast.target), KILL.on(&cast.other)],
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, steps: Steps<'_>) -> Script {
    let (first, second) = (&cast.other, &cast.target);
    let faults = [
        first.step("kill"),
        steps.traffic(ABSENCE),
        first.step("start"),
        steps.traffic(RETURN),
        second.step("kill"),
    ];
    Script::new(faults, [second.begin("start")])
}
