//! A new machine with the same volumes.

use super::restart::RESTART;
use crate::explore::model::{Effect, Experiment, Form, Hazard, Scenario, Script};

pub(crate) static RECREATE: Scenario = Scenario {
    fault: "recreate",
    title: "is replaced",
    event: "the replacement of {target} by a new machine with the same volumes",
    steps: |Experiment { cast, .. }, steps| Script::new([steps.recreate(&cast.target)], []),
    replaces_machines: true,
    effect: Effect::Replaces,
    hazards: &[Hazard::Own("data outside of a volume")],
    // Each deployment does it. A store may lose its data, and an application may forget that it has migrated.
    worth: 3.0,
    spare_forms: &[Form::Busy],
    milder: |cast| vec![RESTART.on(&cast.target)],
    ..Scenario::BASE
};
