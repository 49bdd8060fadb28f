//! Steady work without a restart, which would hide a leak.

use std::time::Duration;

use serde_json::json;

use super::races::WITHOUT_FAULT;
use crate::explore::model::{Experiment, Hazard, Scenario, Script, Steps, seconds};

/// It follows a growth for this part of the budget, within these limits.
const BUDGET_SHARE: u32 = 6;
const SHORTEST: Duration = Duration::from_secs(30);
const LONGEST: Duration = Duration::from_secs(30 * 60);

pub(crate) static SOAK: Scenario = Scenario {
    fault: "soak",
    title: "steady work goes on",
    event: "steady work, without a fault",
    steps,
    cost: Duration::from_secs(20),
    hazards: &[Hazard::Own("leak")],
    // It takes longest if it finds something, so it begins early.
    worth: 400.0,
    ..WITHOUT_FAULT
};

fn steps(_: &Experiment, Steps { stack, .. }: Steps<'_>) -> Script {
    let within = (stack.settings.budget() / BUDGET_SHARE).clamp(SHORTEST, LONGEST);
    let members: Vec<&String> = stack
        .suites()
        .filter(|suite| !stack.is_outside(suite))
        .collect();
    let steady = json!({"members": members, "within": seconds(within)});
    Script::new([json!({"workload": {"steady": steady}})], [])
}
