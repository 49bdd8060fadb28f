//! Writes at the same moment, without any fault.

use std::time::Duration;

use serde_json::json;

use crate::explore::model::{Effect, Hazard, Scenario, Script, Survey, Writers};

pub(crate) static BURST: Scenario = Scenario {
    fault: "burst",
    title: "writes come at the same moment",
    event: "writes at the same moment, without a fault",
    steps: |_, _| Script::new([json!({"workload": {"together": 8}})], []),
    hazards: &[Hazard::Own("race")],
    // A race would be blamed on each fault that has writers beside it, so it comes first.
    worth: 5000.0,
    milder: |cast| vec![IN_SINGLE_FILE.on(&cast.target)],
    ..WITHOUT_FAULT
};

/// Only a confirmation tries it. Damage that it shows too is no race.
pub(crate) static IN_SINGLE_FILE: Scenario = Scenario {
    fault: "burst",
    variation: "single",
    suffix: ", one at a time",
    event: "writes one at a time, without a fault",
    casts: |_| Vec::new(),
    steps: |_, _| {
        Script::new(
            [json!({"workload": {"together": 1, "count": 40, "every": "20ms"}})],
            [],
        )
    },
    hazards: &[Hazard::Own("plain work")],
    ..WITHOUT_FAULT
};

pub(crate) static REPEAT: Scenario = Scenario {
    fault: "repeat",
    title: "each write is repeated",
    event: "repeated writes with the same id",
    steps: |_, _| Script::new([json!({"workload": {"together": 2, "repeat": true}})], []),
    hazards: &[Hazard::Own("repeated write")],
    worth: 200.0,
    ..WITHOUT_FAULT
};

pub(super) const WITHOUT_FAULT: Scenario = Scenario {
    casts: Survey::entrance,
    effect: Effect::Nothing,
    length: Duration::ZERO,
    cost: Duration::from_secs(10),
    writers: Writers::Own,
    ..Scenario::BASE
};
