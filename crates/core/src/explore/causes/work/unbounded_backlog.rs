//! A worker fails on the work that has piled up, and so never gets to new work.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Facts, Link};

pub(crate) static CAUSE: Cause = Cause {
    word: "unbounded-backlog",
    remedy: "Take waiting work in batches of a limited size, and put aside a job that fails again and again.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    if facts.fault != "backlog"
        || facts.find_cure().is_some()
        || facts.has_milder_passed == Some(false)
    {
        return None;
    }
    let worker = facts.services.iter().find(|service| {
        service.is_worker && service.keeps_complaining && facts.survives_restart(service)
    })?;
    let name = &worker.name;
    let mut links = facts.links.iter().filter(|link| link.client == *name);
    if !links.all(Link::is_in_use) {
        return None;
    }
    let text = format!(
        "{name} reaches all of its servers, but fails again and again on the work that has piled up."
    );
    Some(Explanation::new(name, text).with(worker.quote_last(".")))
}
