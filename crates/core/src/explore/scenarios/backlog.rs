//! A service returns to hundreds of pieces of work that have piled up, while more arrive.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::model::{
    Effect, Experiment, Form, Hazard, Scenario, Script, Steps, Survey, Writers, sleep,
};

const LOAD_AFTER_RETURN: Duration = Duration::from_secs(4);

pub(crate) static BACKLOG: Scenario = Scenario {
    fault: "backlog",
    title: "work piles up",
    event: "the return of {target} to a large backlog",
    long_event: Some("the return of {target} to a very large backlog"),
    casts: Survey::inner_services,
    steps,
    effect: Effect::Overloads,
    length: Duration::from_secs(14),
    cost: Duration::from_secs(15),
    hazards: &[Hazard::Own("backlog")],
    // It also shows leaks, because a client that needs the service gets hundreds of errors.
    worth: 11.0,
    chance: |request, cast| request.rate_backlog(cast),
    forms: &[Form::Long],
    milder: |cast| vec![RESTART.on(&cast.target)],
    writers: Writers::Burst(Duration::from_secs(40)),
    ..Scenario::BASE
};

fn steps(Experiment { cast, .. }: &Experiment, _: Steps<'_>) -> Script {
    let repairs = [cast.target.begin("start"), sleep(LOAD_AFTER_RETURN)];
    Script::new([cast.target.step("stop")], repairs)
}
