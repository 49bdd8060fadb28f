//! A client waits without a limit for a server that does not answer.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::explore::model::{Cure, Response};

pub(crate) static CAUSE: Cause = Cause {
    word: "no-timeout",
    remedy: "Give each call a timeout. On a connection that only listens, send pings or turn on TCP keepalive.",
    find,
};

/// Its evidence is more specific than that of the causes of lost work, so it comes before them.
pub(crate) static FOR_REQUEST: Cause = Cause {
    find: find_endless_wait,
    ..CAUSE
};

fn find_endless_wait(facts: &Facts) -> Option<Explanation> {
    let strike = facts.find_endless_wait()?;
    let (client, server) = (&strike.message.client, &strike.message.server);
    let text = format!("{client} waits for good if {server} takes a request and never answers it.");
    let evidence = format!("{client} was not seen to close that connection.");
    Some(Explanation::on_message(strike.message, text).with([strike.describe(), evidence]))
}

fn find(facts: &Facts) -> Option<Explanation> {
    find_hang(facts).or_else(|| find_dead_connection(facts))
}

fn find_hang(facts: &Facts) -> Option<Explanation> {
    if facts.rule != "answers" || !(facts.withholds_answers || facts.leaves_dead_connections) {
        return None;
    }
    let mut waiting = facts.list_disturbed().filter(|link| {
        let client = facts.service(&link.client);
        link.packets_per_failure > 0.0
            && client.is_some_and(|own| own.is_requested && own.blow.is_none())
    });
    // The request can hang in any of several clients.
    let link = waiting
        .next()
        .filter(|first| waiting.all(|link| link.client == first.client))?;
    let (client, server) = (&link.client, &link.server);
    let text = format!("{client} keeps a request waiting while {server} does not answer.");
    let evidence =
        format!("{client} is the only service that has asked {server} for the check meanwhile.");
    Some(Explanation::on_link(link, text).with([evidence]))
}

fn find_dead_connection(facts: &Facts) -> Option<Explanation> {
    let client = facts.find_restarted()?;
    let link = facts
        .list_lost_links(&client.name)
        .into_iter()
        .find(|link| {
            facts.find_response(&Cure::Crash(link.server.clone())) == Some(Response::Works)
        })?;
    let text = format!(
        "{} still waits on a connection that {} never closed, and does not notice that it is dead.",
        link.client, link.server
    );
    Some(Explanation::on_link(link, text))
}
