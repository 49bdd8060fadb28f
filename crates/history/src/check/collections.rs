//! Queues: what went in must come out.

use std::collections::{HashMap, HashSet};

use super::verdict::Verdict;
use crate::history::{Operation, Outcome};

pub(super) fn acknowledged<'a>(all: &[&'a Operation], name: &str) -> Vec<&'a Operation> {
    all.iter().copied().filter(|it| it.is_ok(name)).collect()
}

/// The operations with this name that may have taken effect.
pub(super) fn attempted<'a>(all: &[&'a Operation], name: &str) -> Vec<&'a Operation> {
    let possible = |it: &&Operation| it.name() == name && it.outcome != Outcome::Fail;
    all.iter().copied().filter(possible).collect()
}

pub(super) fn loss(lost: &[&Operation], of: usize) -> String {
    let first: Vec<_> = lost.iter().take(20).map(|it| it.value()).collect();
    let more = if first.len() < lost.len() { " …" } else { "" };
    format!(
        "{} of {of} acknowledged writes are lost: {}{more}",
        lost.len(),
        first.join(" ")
    )
}

pub(super) fn queue(all: &[&Operation]) -> Verdict {
    let mut lost = acknowledged(all, "enqueue");
    let values = attempted(all, "enqueue").into_iter().map(Operation::value);
    let attempted: HashSet<_> = values.chain(["nil"]).collect();
    let count = lost.len();
    let mut taken: HashMap<&str, isize> = HashMap::new();
    for dequeue in [acknowledged(all, "dequeue"), acknowledged(all, "drain")].concat() {
        let values = match dequeue.name() {
            "drain" => dequeue.values().collect(),
            _ => vec![dequeue.value()],
        };
        for value in values {
            if !attempted.contains(value) {
                return Verdict::broken(
                    format!("{value} was dequeued, but nobody enqueued it"),
                    [dequeue],
                );
            }
            *taken.entry(value).or_default() += 1;
        }
    }
    lost.retain(|&it| {
        let left = taken.entry(it.value()).or_default();
        *left -= 1;
        *left < 0
    });
    let unknown = all
        .iter()
        .filter(|it| it.name() == "dequeue" && it.outcome == Outcome::Info)
        .count();
    match lost.len() {
        0 => Verdict::Holds(count),
        _ if all
            .iter()
            .any(|it| it.name() == "drain" && it.outcome == Outcome::Info) =>
        {
            Verdict::Undecided(
                "values are missing, and a `drain` without a result may have taken them".into(),
            )
        }
        many if many > unknown => Verdict::broken(loss(&lost, count), lost),
        few => Verdict::Undecided(format!(
            "{few} values are missing, and {unknown} `dequeue`s without a result may have taken them"
        )),
    }
}
