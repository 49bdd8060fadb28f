//! Work is acknowledged while one process or its memory has the only copy.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};
use crate::explore::model::Cure;
use crate::timeline::work::ProblemKind;

pub(crate) static CAUSE: Cause = Cause {
    word: "early-acknowledgement",
    remedy: "Acknowledge only when the data is safe: a store after it has written it to a volume, and a worker after it has stored the result.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    find_in_client(facts).or_else(|| find_in_store(facts))
}

fn find_in_client(facts: &Facts) -> Option<Explanation> {
    if !facts.has_missing_work() || facts.has_forgotten_work() {
        return None;
    }
    let Some(strike) = facts.find_strike_on_client() else {
        let worker = facts.find_only(Blow::Killed).filter(|own| own.is_worker)?;
        return facts
            .find_strike()
            .is_none()
            .then(|| blame_worker(&worker.name));
    };
    // Only the messages after a wrong answer tell its causes apart.
    let client = facts
        .service(&strike.message.client)
        .filter(|_| !strike.fault.needs_http())?;
    let name = &client.name;
    let is_unsent = !strike.message.is_reply && strike.message.has_id;
    let found = if client.is_worker {
        strike
            .find_hand_over(name)
            .filter(|own| *own < strike.position)?;
        blame_worker(name)
    } else if facts.has_work(&[ProblemKind::Lost]) && is_unsent {
        let server = &strike.message.server;
        Explanation::new(
            name,
            format!("{name} acknowledges a write that has not reached {server}."),
        )
    } else {
        return None;
    };
    Some(
        found
            .with([strike.describe()])
            .with(strike.describe_missing()),
    )
}

fn blame_worker(name: &str) -> Explanation {
    let text = format!(
        "{name} takes a job off its queue before the result is stored, so a failure in between loses it."
    );
    Explanation::new(name, text)
}

fn find_in_store(facts: &Facts) -> Option<Explanation> {
    let store = facts
        .find_only(Blow::Killed)
        .or_else(|| facts.find_only(Blow::Stopped));
    let store = store.filter(|own| {
        own.is_store && !own.has_peers && facts.list_hit(Blow::Replaced).count() == 0
    })?;
    let name = &store.name;
    let evidence = if facts.has_forgotten_work() {
        format!("`read` has shown these writes before {name} went down.")
    } else if facts.has_missing_work() && facts.fault == "waiting-work" {
        format!("The writes were waiting in {name} when it went down.")
    } else if facts.find_cure() == Some(&Cure::Prepare) {
        format!("{name} runs and answers, but lacks what `--prepare` had stored.")
    } else {
        return None;
    };
    let text = format!("{name} acknowledges data that it has only in memory.");
    Some(Explanation::new(name, text).with([evidence]))
}
