//! Writes at the same moment disturb each other.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Facts, Service};
use crate::timeline::work::ProblemKind;

pub(crate) static CAUSE: Cause = Cause {
    word: "race",
    remedy: "Read and change the data in one step: with a conditional update, a lock on the row, or a unique constraint.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let has_crash = facts.services.iter().any(|service| service.down.is_some());
    if !facts.has_racing_writes || has_crash {
        return None;
    }
    let own = || facts.services.iter().filter(|service| !service.is_outside);
    let uses_store = |client: &&Service| {
        let mut links = facts.links.iter().filter(|link| link.client == client.name);
        links.any(|link| own().any(|server| server.name == link.server && server.is_store))
    };
    // Workers that take the same job do it twice. Other races are mostly between requests.
    let is_doubled = facts.has_work(&[ProblemKind::Doubled]);
    let likely = own()
        .filter(uses_store)
        .min_by_key(|client| client.is_worker != is_doubled);
    let suspect = likely.or_else(|| own().find(|service| service.is_entrance))?;
    let text = format!(
        "Writes at the same moment disturb each other, as if {} read data and changed it later without a lock.",
        suspect.name
    );
    Some(Explanation::new(&suspect.name, text).with(["The run had no fault.".into()]))
}
