//! A client neither repeats an HTTP request that has failed, nor undoes the rest of the work.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "ignored-error",
    remedy: "Check the status and the body of each answer. After an error or a timeout, keep the work open, and try again with the same idempotency key.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let strike = facts.find_strike().filter(|_| facts.has_missing_work())?;
    let request = strike
        .find_request()
        .filter(|_| strike.fault.needs_http())?;
    let later = strike.list_later()?;
    if later.contains(&request) {
        return None;
    }
    let (client, server) = (&strike.message.client, &strike.message.server);
    let text = format!(
        "{client} does not repeat a request to {server} that has failed, and nothing else finishes or undoes the work."
    );
    let course = strike
        .describe_missing()
        .unwrap_or_else(|| format!("{client} has gone on as after a success."));
    Some(Explanation::on_message(strike.message, text).with([strike.describe(), course]))
}
