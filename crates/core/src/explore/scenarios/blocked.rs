//! A client is killed in the middle of a request. It is there for only a moment, unless a cut link holds it.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

pub(in crate::explore) static KILL_WHILE_BLOCKED: Scenario = Scenario {
    fault: "kill",
    variation: "blocked",
    suffix: |cast| format!(", waiting for {}", cast.other.name),
    describe: |cast, _| {
        format!(
            "a kill of {} while it waits for {}",
            cast.target, cast.other
        )
    },
    casts: Survey::links,
    steps,
    cost: Duration::from_secs(8),
    hazards: &[Hazard::Own("half-done work")],
    worth: 0.5,
    milder: |cast| vec![KILL.on(&cast.target)],
    needs_luck: true,
    ..Scenario::BASE
};

fn steps(cast: &Cast, _: Form) -> Script {
    let client = cast.target.in_step();
    let faults = [
        Step::Cut(client.clone(), cast.other.in_step()),
        Step::UnderTraffic(vec![Step::Kill(client.clone())]),
        Step::Heal,
    ];
    Script::new(faults, [Step::Start(client)])
}
