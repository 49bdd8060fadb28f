//! A client goes on using a connection after a timeout, so replies and requests do not match.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::explore::model::Cure;

pub(crate) static CAUSE: Cause = Cause {
    word: "late-reply",
    remedy: "Close a connection after a timeout, and do not give it back to the pool.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let Cure::Reset(client, server) = facts.find_cure()? else {
        return None;
    };
    let mut links = facts.list_lost_links(client).into_iter();
    let link = links.find(|link| link.server == *server && link.is_in_use())?;
    let text = format!(
        "{client} still uses connections on which {server} has answered late, and they give wrong results."
    );
    let evidence = format!("While the check fails, {server} answers {client}.");
    Some(Explanation::on_link(link, text).with([evidence]))
}
