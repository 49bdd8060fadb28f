//! A worker connects again, but does not restore what it had set up on its first connection.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(in crate::explore::causes) static CAUSE: Cause = Cause {
    word: "lost-session",
    remedy: "Subscribe again, and repeat any other setup, on each new connection.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let worker = facts.find_restarted().filter(|service| service.is_worker)?;
    let link = *facts.list_lost_links(&worker.name).first()?;
    let has_reconnected = link.is_in_use() || link.after_fault.is_some_and(|flow| flow.replies > 0);
    if !has_reconnected || !facts.was_restarted(&link.server) || facts.leaves_dead_connections {
        return None;
    }
    let (client, server) = (&link.client, &link.server);
    let text = format!(
        "{client} has connected to {server} again, but does no work on the new connection."
    );
    let evidence = format!("{server} has answered {client} since its restart.");
    Some(Explanation::on_link(link, text).with([evidence]))
}
