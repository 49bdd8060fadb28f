//! A client waits far longer than its server was away before it tries again.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Facts, Flow};

pub(crate) static CAUSE: Cause = Cause {
    word: "long-backoff",
    remedy: "Limit the pause between two attempts to a few seconds.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    if !facts.is_delay || facts.rule != "recovers" || facts.leaves_dead_connections {
        return None;
    }
    let mut resting = facts.list_disturbed().filter(|link| {
        let is_back = facts
            .service(&link.server)
            .is_some_and(|own| !own.has_started_late);
        is_back && link.after_fault.is_some_and(Flow::is_silent) && has_reason(facts, &link.client)
    });
    let link = resting.next().filter(|_| resting.next().is_none())?;
    let (client, server) = (&link.client, &link.server);
    let text = format!("{client} pauses for a long time before it tries {server} again.");
    let evidence =
        format!("{server} is back, but {client} does not try to connect while the check fails.");
    Some(Explanation::on_link(link, text).with([evidence]))
}

/// A client that gets no requests itself has no reason to ask its server.
fn has_reason(facts: &Facts, client: &str) -> bool {
    let mut incoming = facts
        .links
        .iter()
        .filter(|link| link.server == client)
        .peekable();
    incoming.peek().is_none()
        || incoming.any(|link| link.after_fault.is_some_and(|flow| flow.requests > 0))
}
