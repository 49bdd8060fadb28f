//! The members run, but no packet passes between them and the others.

use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;

pub(in crate::explore) static ISOLATE: Scenario = Scenario {
    fault: "isolate",
    title: "is cut off",
    describe: |cast, long| format!("a {long}network outage of {}", cast.target),
    casts: Survey::members_with_peers,
    steps: |cast, _| Script::new([Step::Isolate(cast.target.in_step())], [Step::Heal]),
    effect: Effect::Silences,
    hazards: &[Hazard::OfClients("timeout"), Hazard::OfClients("no route")],
    worth: 0.6,
    spare_forms: &[Form::Idle, Form::Busy, Form::Long],
    ..Scenario::BASE
};
