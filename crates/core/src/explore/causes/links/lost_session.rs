//! A client connects again, but does not restore what it had set up on its first connection.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "lost-session",
    remedy: "Subscribe again, and repeat any other setup, on each new connection.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let client = facts
        .find_restarted()
        .filter(|_| !facts.leaves_dead_connections)?;
    let link = *facts.list_lost_links(&client.name).first()?;
    let has_reconnected = if client.is_worker {
        link.is_in_use() || link.after_fault.is_some_and(|flow| flow.replies > 0)
    } else {
        // A health check, or one good connection of a pool, gets fewer answers.
        link.now?.replies >= facts.failed_checks?
    };
    if !has_reconnected || !facts.was_restarted(&link.server) {
        return None;
    }
    let (client, server) = (&link.client, &link.server);
    let text = format!(
        "{client} has connected to {server} again, but does not restore what {server} has forgotten in its restart."
    );
    let evidence = format!("{server} has answered {client} since its restart.");
    Some(Explanation::on_link(link, text).with([evidence]))
}
