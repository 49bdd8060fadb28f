//! A power cut, of which the peers hear nothing.

use super::kill::KILL;
use crate::explore::experiments::experiment::{Form, Hazard, Scenario};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;

pub(in crate::explore) static SILENT_KILL: Scenario = Scenario {
    fault: "silent-kill",
    title: "loses power",
    describe: |cast, long| {
        format!(
            "a {long}power cut of {} that closes no connection",
            cast.target
        )
    },
    steps: |cast, _| {
        let members = cast.target.in_step();
        Script::new([Step::SilentKill(members.clone())], [Step::Start(members)])
    },
    hazards: &[Hazard::OfClients("dead connection")],
    // A request would make the dead connection fail.
    forms: &[Form::Idle],
    spare_forms: &[Form::Busy, Form::Long],
    milder: |cast| vec![KILL.on(&cast.target)],
    is_distinct: true,
    ..Scenario::BASE
};
