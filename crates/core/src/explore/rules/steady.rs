//! `steady`: under steady work, no member uses more and more. The workload of the experiment applies it.

use super::rule::{Breach, Case, Rule};
use crate::explore::model::Trace;

pub(crate) static STEADY: Rule = Rule {
    word: "steady",
    key: "steady",
    family: "steady",
    damage: Some("leaks"),
    judge,
    ..Rule::BASE
};

fn judge(_: &Case<'_>, trace: &Trace) -> Option<Breach> {
    let leak = trace.find_leak()?;
    let message = format!("Without a fault, {}.", leak.describe_rate());
    Some(Breach {
        members: vec![leak.member.clone()],
        ..Breach::damage(message)
    })
}
