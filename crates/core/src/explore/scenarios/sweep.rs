//! One fault at each message that a piece of work sends over a link.

use std::time::Duration;

use serde_json::json;

use super::kill::KILL;
use crate::explore::model::{
    Cast, Effect, Experiment, Form, Hazard, Scenario, Script, Steps, Survey, Writers, seconds,
};
use crate::timeline::work::{Answer, MessageFault};

pub(crate) static SWEEP_CUT: Scenario = Scenario {
    fault: "sweep-cut",
    title: "cut at each message",
    effect: Effect::AtMessages(MessageFault::Cut),
    cost: Duration::from_secs(8),
    hazards: &[Hazard::Own("lost message")],
    // It is quick and exact, and shows most bugs that damage work. So it comes even before the restarts.
    worth: 250.0,
    milder: |_| Vec::new(),
    ..SWEEP
};

pub(crate) static SWEEP_HOLD: Scenario = Scenario {
    fault: "sweep-hold",
    title: "each reply is held",
    effect: Effect::AtMessages(MessageFault::Hold),
    hazards: &[Hazard::Own("late reply")],
    worth: 6.5,
    forms: &[Form::Long],
    ..SWEEP
};

pub(crate) static SWEEP_CLIENT: Scenario = Scenario {
    fault: "sweep-client",
    title: "client crashes at each message",
    casts: Survey::links_between_services,
    effect: Effect::AtMessages(MessageFault::KillClient),
    hazards: &[Hazard::Own("crash of a client")],
    worth: 12.0,
    chance: |request, cast| request.rate_client(cast),
    milder: |cast| vec![KILL.on(&cast.target)],
    ..SWEEP
};

pub(crate) static SWEEP_SERVER: Scenario = Scenario {
    fault: "sweep-server",
    title: "server crashes at each message",
    effect: Effect::AtMessages(MessageFault::KillServer),
    hazards: &[Hazard::Own("crash of a server")],
    milder: |cast| vec![sweep_with_cuts(cast), KILL.on(&cast.other)],
    ..SWEEP
};

pub(super) const SWEEP: Scenario = Scenario {
    event: "at each message between {target} and {other}",
    casts: Survey::links_of_work,
    steps: write_sweep,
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

fn write_sweep(experiment: &Experiment, steps: Steps<'_>) -> Script {
    let Effect::AtMessages(fault) = experiment.scenario.effect else {
        return Script::default();
    };
    let Cast { target, other } = &experiment.cast;
    let (faults, answers) = match fault {
        MessageFault::Refuse(_) => (vec!["refuse", "fail"], steps.stack.settings.answers.clone()),
        // A sender of webhooks also repeats them by itself, in its own way. It loses no work by an error after the work.
        MessageFault::Twice if target.is_outside => {
            (vec!["twice", "fail"], Some(vec![Answer::Status(500)]))
        }
        _ => (vec![fault.word()], None),
    };
    let keys = json!({
        "faults": faults,
        "answers": answers.map(|answers| answers.iter().map(|answer| answer.to_word()).collect::<Vec<_>>()),
        "clients": (!target.members.is_empty()).then_some(&target.members),
        "servers": other.members,
        "hold": experiment.is_long().then(|| seconds(experiment.length())),
        "first": experiment.first_message.map(|position| position + 1),
    });
    Script::new([json!({"sweep": keys})], [])
}
