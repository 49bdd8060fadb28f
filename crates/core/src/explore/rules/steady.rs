//! `steady`: under steady work, no member uses more and more. The workload of the experiment applies it.

use super::rule::{Breach, Case, Rule};
use crate::explore::model::Trace;
use crate::timeline::growth::Resource;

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
        symptom: Some(match leak.resource {
            Resource::Connections => "leaks connections",
            Resource::Files => "leaks files",
            Resource::Threads => "leaks threads",
            Resource::Memory => "leaks memory",
        }),
        members: vec![leak.member.clone()],
        ..Breach::damage(message)
    })
}
