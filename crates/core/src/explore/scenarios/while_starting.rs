//! A second crash hits while the member still repairs what the first one has left.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::model::{Experiment, Hazard, Scenario, Script, Steps};

pub(crate) static KILL_WHILE_STARTING: Scenario = Scenario {
    fault: "kill",
    variation: "starting",
    suffix: ", starting",
    event: "a second kill of {target} during its start",
    steps,
    cost: Duration::from_secs(7),
    hazards: &[Hazard::Own("interrupted start")],
    worth: 0.1,
    milder: |cast| vec![KILL.on(&cast.target)],
    needs_luck: true,
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, _: Steps<'_>) -> Script {
    let kill = cast.target.step("kill");
    let start = cast.target.begin("start");
    Script::new([kill.clone(), start.clone(), kill], [start])
}
