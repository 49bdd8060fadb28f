//! A client keeps sending requests to a replica that is out.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "no-failover",
    remedy: "Repeat a failed request on another replica, and check the health of replicas with a real request.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    if facts.rule != "fails-over" {
        return None;
    }
    let link = facts.list_disturbed().find(|link| {
        // A store with a leader must elect another one first.
        let has_equals = facts
            .service(&link.server)
            .is_some_and(|own| own.blow.is_some() && !own.has_peers);
        has_equals && link.packets_per_failure >= 1.0
    })?;
    let text = format!(
        "{} keeps sending requests to the replica of {} that is out, and does not repeat them on another.",
        link.client, link.server
    );
    let evidence = format!(
        "That replica has got about {:.0} packets from {} for each check that failed.",
        link.packets_per_failure, link.client
    );
    Some(Explanation::on_link(link, text).with([evidence]))
}
