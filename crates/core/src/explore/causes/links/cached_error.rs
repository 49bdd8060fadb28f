//! A client has stored the result of a failed call in its cache.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::explore::model::{Cure, Response};

pub(crate) static CAUSE: Cause = Cause {
    word: "cached-error",
    remedy: "Tell an error from an empty result, and never cache an error.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let cache = facts
        .find_restarted()
        .filter(|own| own.blow.is_none() && own.is_store)?;
    let link = facts.list_disturbed().find(|link| {
        let mut links = facts.links.iter();
        link.is_silent()
            && facts.find_response(&Cure::Restart(link.client.clone())) == Some(Response::Fails)
            && links
                .any(|own| own.client == link.client && own.server == cache.name && own.is_in_use())
    })?;
    let (client, server, cache) = (&link.client, &link.server, &cache.name);
    let text = format!(
        "{client} has stored a wrong result in {cache} while {server} was out, and uses it in place of asking {server}."
    );
    Some(Explanation::on_link(link, text).with(link.describe_silence()))
}
