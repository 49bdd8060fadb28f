//! A client ends when it loses its server, and nothing starts it again.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "exit-with-server",
    remedy: "Handle the lost connection and connect again, or give the service a restart policy.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let client = facts.find_restarted()?;
    let down = client
        .down
        .as_ref()
        .filter(|_| !facts.was_restarted(&client.name))?;
    let link = *facts.list_lost_links(&client.name).first()?;
    let name = &client.name;
    let text = format!(
        "{name} ends when it loses {}, and nothing starts it again.",
        link.server
    );
    Some(Explanation::on_link(link, text).with([format!("{name} {down}.")]))
}
