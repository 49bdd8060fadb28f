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
    let strike = facts.find_strike()?;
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
