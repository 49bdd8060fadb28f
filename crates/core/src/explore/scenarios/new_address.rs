//! The members come back at other addresses.

use std::time::Duration;

use super::restart::RESTART;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;

pub(in crate::explore) static NEW_ADDRESS: Scenario = Scenario {
    fault: "new-address",
    title: "gets a new IP",
    describe: |cast, _| format!("a restart of {} at a new address", cast.target),
    casts: Survey::members,
    steps: |cast, _| {
        let members = cast.target.in_step();
        Script::new([Step::StopAndMove(members.clone())], [Step::Start(members)])
    },
    cost: Duration::from_secs(6),
    hazards: &[Hazard::OfClients("stale address")],
    spare_forms: &[Form::Idle, Form::Busy],
    milder: |cast| vec![RESTART.on(&cast.target)],
    ..Scenario::BASE
};
