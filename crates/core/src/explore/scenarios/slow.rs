//! The answers of a server are late.

use std::time::Duration;

use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;

pub(in crate::explore) static SLOW: Scenario = Scenario {
    fault: "slow",
    title: "link is slow",
    describe: |cast, long| format!("a {long}delay between {} and {}", cast.target, cast.other),
    casts: Survey::links,
    group: |survey| Some((survey.all_links_to_backends()?, Form::Long)),
    steps: |cast, form| match form {
        // Requests must still succeed, so that queues and limits come under pressure.
        Form::Long => delay_answers(cast, Duration::from_millis(200)),
        _ => delay_answers(cast, Duration::from_millis(500)),
    },
    effect: Effect::SlowsLink,
    hazards: &[Hazard::Own("slow answers")],
    worth: 0.4,
    forms: &[Form::Long],
    spare_forms: &[Form::Busy],
    ..Scenario::BASE
};

/// The answers arrive after most clients have given up.
pub(in crate::explore) static VERY_SLOW: Scenario = Scenario {
    fault: "slow",
    variation: "severe",
    suffix: |_| ", severe".into(),
    describe: |cast, _| format!("a severe delay between {} and {}", cast.target, cast.other),
    casts: Survey::links,
    steps: |cast, _| delay_answers(cast, Duration::from_secs(6)),
    effect: Effect::SlowsLink,
    length: Duration::from_secs(7),
    hazards: &[Hazard::Own("timeout"), Hazard::Own("late answers")],
    worth: 0.3,
    ..Scenario::BASE
};

fn delay_answers(cast: &Cast, by: Duration) -> Script {
    let from = cast.other.in_step();
    let to = cast.target.in_step();
    Script::new([Step::Delay { from, to, by }], [Step::Heal])
}
