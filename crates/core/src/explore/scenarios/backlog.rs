//! A service returns to hundreds of pieces of work that have piled up, while more arrive.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario, Writers};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

const LOAD_AFTER_RETURN: Duration = Duration::from_secs(4);

pub(in crate::explore) static BACKLOG: Scenario = Scenario {
    fault: "backlog",
    title: "work piles up",
    describe: |cast, long| match long {
        "" => format!("the return of {} to a large backlog", cast.target),
        _ => format!("the return of {} to a very large backlog", cast.target),
    },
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

fn steps(cast: &Cast, _: Form) -> Script {
    let members = cast.target.in_step();
    Script::new(
        [Step::Stop(members.clone())],
        [Step::Start(members), Step::Sleep(LOAD_AFTER_RETURN)],
    )
}
