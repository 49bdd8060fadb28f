//! One client loses one server, while all others reach both.

use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;

pub(in crate::explore) static CUT: Scenario = Scenario {
    fault: "cut",
    title: "link is cut",
    describe: |cast, long| {
        format!(
            "a {long}network outage between {} and {}",
            cast.target, cast.other
        )
    },
    casts: Survey::links,
    steps: |cast, _| {
        let cut = Step::Cut(cast.target.in_step(), cast.other.in_step());
        Script::new([cut], [Step::Heal])
    },
    effect: Effect::CutsLink,
    hazards: &[Hazard::Own("timeout")],
    worth: 0.6,
    spare_forms: &[Form::Idle, Form::Busy, Form::Long],
    ..Scenario::BASE
};
