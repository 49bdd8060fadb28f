//! The host of all services crashes. The engine then starts them at once, whatever their `depends_on` says.

use std::time::Duration;

use super::early_start::START_ORDER;
use super::kill::KILL;
use crate::explore::model::{Form, Scenario};

pub(crate) static HOST_CRASH: Scenario = Scenario {
    fault: "kill",
    variation: "all",
    event: "a kill of {target}",
    casts: |_| Vec::new(),
    group: |survey| Some((survey.all_services()?, Form::Plain)),
    steps: KILL.steps,
    cost: Duration::from_secs(8),
    hazards: &[START_ORDER],
    worth: 0.05,
    milder: KILL.milder,
    ..Scenario::BASE
};
