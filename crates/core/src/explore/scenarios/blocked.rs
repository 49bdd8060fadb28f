//! A client is killed in the middle of a request. It is there for only a moment, unless a cut link holds it.

use std::time::Duration;

use serde_json::json;

use super::kill::KILL;
use crate::explore::model::{Experiment, Hazard, Scenario, Script, Steps, Survey};

pub(crate) static KILL_WHILE_BLOCKED: Scenario = Scenario {
    fault: "kill",
    variation: "blocked",
    suffix: ", waiting for {other}",
    event: "a kill of {target} while it waits for {other}",
    casts: Survey::links,
    steps,
    cost: Duration::from_secs(8),
    hazards: &[Hazard::Own("half-done work")],
    worth: 0.5,
    milder: |cast| vec![KILL.on(&cast.target)],
    needs_luck: true,
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, steps: Steps<'_>) -> Script {
    let client = &cast.target;
    let kill = steps.under_traffic(vec![client.step("kill")]);
    Script::new([cast.cut(), kill, json!("heal")], [client.begin("start")])
}
