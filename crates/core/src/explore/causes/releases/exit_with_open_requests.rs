//! A replica that is asked to stop gives up requests that it has or still gets.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};

pub(crate) static CAUSE: Cause = Cause {
    word: "exit-with-open-requests",
    remedy: "On SIGTERM, keep serving until the clients have left, finish the open requests, and close all else last.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let service = facts
        .find_only(Blow::Stopped)
        .filter(|_| facts.rule == "drains")?;
    let name = &service.name;
    let text = format!(
        "When a replica of {name} is asked to stop, it gives up requests that it has or still gets."
    );
    let evidence =
        format!("A request has failed while the replicas of {name} were stopped one at a time.");
    let line = service.quote_any("error|fail|exception|closed");
    Some(Explanation::new(name, text).with([evidence]).with(line))
}
