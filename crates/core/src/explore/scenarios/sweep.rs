//! One fault at each message that a piece of work sends over a link.

use std::time::Duration;

use super::kill::KILL;
use crate::explore::experiments::experiment::{
    Effect, Experiment, Form, Hazard, Scenario, Writers,
};
use crate::explore::experiments::script::Script;
use crate::explore::experiments::step::Step;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::Cast;
use crate::explore::experiments::work::{SweepKeys, WorkLimits};
use crate::timeline::work::MessageFault;

pub(in crate::explore) static SWEEP_CUT: Scenario = Scenario {
    fault: "sweep-cut",
    title: "cut at each message",
    describe: |cast, _| describe(cast, MessageFault::Cut),
    steps: |cast, _| write_sweep(cast, MessageFault::Cut),
    effect: Effect::AtMessages(MessageFault::Cut),
    cost: Duration::from_secs(8),
    hazards: &[Hazard::Own("lost message")],
    // It is quick and exact, and shows most bugs that damage work. So it comes even before the restarts.
    worth: 80.0,
    milder: |_| Vec::new(),
    ..SWEEP
};

pub(in crate::explore) static SWEEP_HOLD: Scenario = Scenario {
    fault: "sweep-hold",
    title: "each reply is held",
    describe: |cast, _| describe(cast, MessageFault::Hold),
    steps: |cast, _| write_sweep(cast, MessageFault::Hold),
    effect: Effect::AtMessages(MessageFault::Hold),
    hazards: &[Hazard::Own("late reply")],
    worth: 6.5,
    forms: &[Form::Long],
    ..SWEEP
};

pub(in crate::explore) static SWEEP_CLIENT: Scenario = Scenario {
    fault: "sweep-client",
    title: "client crashes at each message",
    describe: |cast, _| describe(cast, MessageFault::KillClient),
    casts: Survey::links_between_services,
    steps: |cast, _| write_sweep(cast, MessageFault::KillClient),
    effect: Effect::AtMessages(MessageFault::KillClient),
    hazards: &[Hazard::Own("crash of a client")],
    worth: 12.0,
    chance: |request, cast| request.rate_client(cast),
    milder: |cast| vec![sweep_with_cuts(cast), KILL.on(&cast.target)],
    ..SWEEP
};

pub(in crate::explore) static SWEEP_SERVER: Scenario = Scenario {
    fault: "sweep-server",
    title: "server crashes at each message",
    describe: |cast, _| describe(cast, MessageFault::KillServer),
    steps: |cast, _| write_sweep(cast, MessageFault::KillServer),
    effect: Effect::AtMessages(MessageFault::KillServer),
    hazards: &[Hazard::Own("crash of a server")],
    milder: |cast| vec![sweep_with_cuts(cast), KILL.on(&cast.other)],
    ..SWEEP
};

const SWEEP: Scenario = Scenario {
    casts: Survey::links_of_work,
    cost: Duration::from_secs(25),
    // Plain faults beside writers show many of the same bugs, and are quicker.
    worth: 2.5,
    chance: |request, cast| request.rate_link(cast),
    is_exact: true,
    milder: |cast| vec![sweep_with_cuts(cast)],
    writers: Writers::Own,
    ..Scenario::BASE
};

fn sweep_with_cuts(cast: &Cast) -> Experiment {
    Experiment::new(&SWEEP_CUT, Form::Plain, cast.clone())
}

fn describe(cast: &Cast, fault: MessageFault) -> String {
    let client = &cast.target.name;
    let server = &cast.other.name;
    format!(
        "{} at each message between {client} and {server}",
        fault.describe(client, server)
    )
}

fn write_sweep(cast: &Cast, fault: MessageFault) -> Script {
    let keys = SweepKeys {
        fault,
        clients: cast.target.members.clone(),
        servers: cast.other.members.clone(),
        limits: WorkLimits::default(),
        budget: None,
        hold: None,
    };
    Script::new([Step::Sweep(keys)], [])
}
