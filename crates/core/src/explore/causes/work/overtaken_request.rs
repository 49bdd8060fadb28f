//! A request that has failed is repeated only after a later one of the same work.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "overtaken-request",
    remedy: "Let the later requests of a piece of work wait until the failed one has arrived, or number them so that the server can drop an old one.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let strike = facts
        .find_strike_on_client()
        .filter(|_| facts.has_missing_work())?;
    let request = strike.find_request().filter(|_| strike.message.is_http)?;
    let later = strike.list_later()?;
    let before_repetition = &later[..later.iter().position(|own| *own == request)?];
    let (client, server) = (&strike.message.client, &strike.message.server);
    let overtaker = before_repetition.iter().find(|position| {
        let message = strike.sweep.messages.get(**position);
        **position > request
            && message
                .is_some_and(|own| !own.is_reply && own.client == *client && own.server == *server)
    })?;
    let text = format!(
        "{client} repeats a failed request only after a later one, so {server} gets them in the wrong order."
    );
    let order = format!(
        "Then message {} has come before message {}.",
        overtaker + 1,
        request + 1
    );
    Some(Explanation::on_message(strike.message, text).with([strike.describe(), order]))
}
