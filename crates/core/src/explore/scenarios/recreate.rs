//! A new machine with the same volumes. Anonymous volumes are dropped, as `down` and `up` do.

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Effect, Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;

pub(in crate::explore) static RECREATE: Scenario = Scenario {
    fault: "recreate",
    title: "is replaced",
    describe: |cast, _| {
        format!(
            "the replacement of {} by a new machine with the same volumes",
            cast.target
        )
    },
    steps: |cast, _| Script::new([Step::Recreate(cast.target.in_step())], []),
    effect: Effect::Replaces,
    hazards: &[Hazard::Own("data outside of a volume")],
    // Each deployment does it. A store may lose its data, and an application may forget that it has migrated.
    worth: 3.0,
    spare_forms: &[Form::Busy],
    milder: |cast| vec![RESTART.on(&cast.target)],
    ..Scenario::BASE
};
