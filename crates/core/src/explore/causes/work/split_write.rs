//! One piece of work is stored in several steps, and a failure between them leaves the first.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::timeline::work::ProblemKind;

pub(crate) static CAUSE: Cause = Cause {
    word: "split-write",
    remedy: "Store all effects in one transaction. For another store, write to an outbox in that transaction.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let strike = facts.find_strike().filter(|_| facts.has_missing_work())?;
    let sides = [&strike.message.client, &strike.message.server];
    let service = sides
        .into_iter()
        .filter_map(|name| facts.service(name))
        .find(|service| {
            let steps = if facts.has_work(&[ProblemKind::HalfDone]) {
                strike.list_requests(&service.name)
            } else {
                strike.list_writes(&service.name)
            };
            let is_client = service.name == strike.message.client;
            match steps[..] {
                [first, .., last] => {
                    !is_client || (first < strike.position && strike.position <= last)
                }
                _ => false,
            }
        })?;
    let name = &service.name;
    if service.is_worker
        || facts.has_forgotten_work()
        || (name != sides[0] && facts.has_work(&[ProblemKind::Lost]))
    {
        return None;
    }
    let text = format!(
        "{name} stores one piece of work in several steps, and nothing finishes it after a failure between them."
    );
    Some(
        Explanation::new(name, text)
            .with([strike.describe()])
            .with(strike.describe_missing()),
    )
}
