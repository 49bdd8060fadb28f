//! Sweeps of the links with plain HTTP. The command `write` is not their client, because it is no part of the product.

use std::time::Duration;

use super::sweep::SWEEP;
use crate::explore::model::{Effect, Hazard, Scenario, Survey};
use crate::timeline::work::{Answer, MessageFault};

/// Its effect stands for all answers, both in place of the work and after it.
pub(crate) static SWEEP_ANSWER: Scenario = Scenario {
    fault: "sweep-answer",
    title: "each request gets wrong answers",
    event: "wrong answers of {other} to {target}",
    effect: Effect::AtMessages(MessageFault::Refuse(Answer::Status(500))),
    hazards: &[Hazard::Own("wrong answer")],
    worth: 20.0,
    ..OF_HTTP
};

pub(crate) static SWEEP_HANG: Scenario = Scenario {
    fault: "sweep-hang",
    title: "requests get no answer",
    event: "requests of {target} that {other} never answers",
    effect: Effect::AtMessages(MessageFault::Hang),
    hazards: &[Hazard::Own("no answer")],
    worth: 8.0,
    ..OF_HTTP
};

pub(crate) static SWEEP_TWICE: Scenario = Scenario {
    fault: "sweep-twice",
    title: "each request arrives twice",
    event: "a second delivery of each request of {target} to {other}",
    effect: Effect::AtMessages(MessageFault::Twice),
    hazards: &[Hazard::Own("second delivery")],
    worth: 10.0,
    ..OF_HTTP
};

const OF_HTTP: Scenario = Scenario {
    casts: Survey::links_between_services,
    cost: Duration::from_secs(12),
    milder: |_| Vec::new(),
    ..SWEEP
};
