//! A client has looked its server up once, and keeps that address.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "old-address",
    remedy: "Resolve the name again for each new connection.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let cured = facts.find_restarted();
    let (link, address) = facts.links.iter().find_map(|link| {
        let is_guilty = cured.map_or(!link.is_in_use(), |client| client.name == link.client);
        Some((link, link.old_address.as_ref().filter(|_| is_guilty)?))
    })?;
    let (client, server) = (&link.client, &link.server);
    let text = format!(
        "{client} still connects to {address}, which was the address of {server} before its restart."
    );
    Some(Explanation::on_link(link, text))
}
