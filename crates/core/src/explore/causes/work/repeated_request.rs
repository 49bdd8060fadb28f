//! A client repeats work whose first attempt had succeeded.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::timeline::work::{Fate, MessageFault, ProblemKind};

pub(crate) static CAUSE: Cause = Cause {
    word: "repeated-request",
    remedy: "Send the same idempotency key with each attempt, and let the server ignore a key that it has seen.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    if !facts.has_work(&[ProblemKind::Doubled]) {
        return None;
    }
    if facts.has_repeated_writes {
        return find_receiver(facts).map(blame_server);
    }
    let strike = facts.find_strike()?;
    let is_webhook = facts
        .service(&strike.message.client)
        .is_some_and(|client| client.is_outside);
    if strike.fault == MessageFault::Twice || is_webhook {
        return Some(blame_server(&strike.message.server).with([strike.describe()]));
    }
    let sweep = strike.sweep;
    let repeated = sweep
        .story
        .iter()
        .filter(|passage| passage.fate == Fate::Repeated);
    let repeated = repeated.filter_map(|own| Some((own.message, sweep.messages.get(own.message)?)));
    let first = repeated.min_by_key(|(_, message)| !message.has_id);
    let message = match first {
        Some((_, message)) => message,
        // A client that has crashed does not know of its first attempt, unless a queue gives it the job again.
        None if strike.fault == MessageFault::KillClient
            && !facts.service(&strike.message.client)?.is_worker =>
        {
            return None;
        }
        None => strike.message,
    };
    // The command `write` may repeat its request, as any client of the user's would.
    let suspect = facts
        .service(&message.client)
        .or_else(|| facts.service(&message.server))?;
    let text = format!(
        "{} repeats work whose first attempt had succeeded, and nothing tells the two apart.",
        message.client
    );
    let repetition = first.map(|(position, _)| {
        format!(
            "Then {} has come a second time.",
            sweep.name_message(position)
        )
    });
    Some(
        Explanation::new(&suspect.name, text)
            .with([strike.describe()])
            .with(repetition),
    )
}

/// The service that stores the writes, behind any proxy.
fn find_receiver(facts: &Facts) -> Option<&str> {
    let is_store = |name: &str| {
        facts
            .service(name)
            .is_some_and(|own| own.is_store && !own.is_outside)
    };
    let mut links = facts.links.iter().filter(|link| is_store(&link.server));
    let link = links.find(|link| {
        facts
            .service(&link.client)
            .is_some_and(|client| client.is_requested)
    });
    let entrance = facts.services.iter().find(|service| service.is_entrance);
    link.map(|link| &*link.client)
        .or(entrance.map(|service| &*service.name))
}

fn blame_server(name: &str) -> Explanation {
    Explanation::new(
        name,
        format!("{name} does the work again if the same request comes a second time."),
    )
}
