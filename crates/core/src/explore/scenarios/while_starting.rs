//! A second crash hits while the member still repairs what the first one has left.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::target::Cast;

pub(in crate::explore) static KILL_WHILE_STARTING: Scenario = Scenario {
    fault: "kill",
    variation: "starting",
    suffix: |_| ", starting".into(),
    describe: |cast, _| format!("a second kill of {} during its start", cast.target),
    steps,
    cost: Duration::from_secs(7),
    hazards: &[Hazard::Own("interrupted start")],
    worth: 0.1,
    milder: |cast| vec![KILL.on(&cast.target)],
    needs_luck: true,
    ..Scenario::BASE
};

fn steps(cast: &Cast, _: Form) -> Script {
    let members = cast.target.in_step();
    let kill = Step::Kill(members.clone());
    let start = Step::Start(members);
    Script::new([kill.clone(), start.clone(), kill], [start])
}
