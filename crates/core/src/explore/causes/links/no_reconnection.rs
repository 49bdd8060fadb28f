//! A client has lost its connection, and opens no new one.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "no-reconnection",
    remedy: "Drop a connection after an error, and keep trying to open a new one, without a limit on the attempts.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let client = facts.find_restarted()?;
    let link = *facts.list_lost_links(&client.name).first()?;
    // A client that still trusts a dead connection has no reason to open another.
    if !link.is_silent() || facts.leaves_dead_connections {
        return None;
    }
    let text = format!(
        "{} has lost its connection to {}, and does not connect again.",
        link.client, link.server
    );
    Some(Explanation::on_link(link, text).with(link.describe_silence()))
}
