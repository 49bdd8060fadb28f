//! A crash leaves a lock behind, which the next process takes for that of a living one.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts, Service};
use crate::explore::model::Cure;

pub(crate) static CAUSE: Cause = Cause {
    word: "stale-lock",
    remedy: "Use a lock that ends with its process or expires, such as `flock` or a lease.",
    find,
};

const WORDS: &str = r"\block(ed|file)?\b|pid ?file|\.pid\b|already (running|in use)|another (server|instance|process)";

fn find(facts: &Facts) -> Option<Explanation> {
    let mut killed = facts.list_hit(Blow::Killed);
    let in_server = killed.find_map(|service| find_in_server(facts, service));
    in_server.or_else(|| facts.list_ended().find_map(|own| find_in_files(facts, own)))
}

fn find_in_server(facts: &Facts, client: &Service) -> Option<Explanation> {
    let server = facts.find_restarted().filter(|own| own.blow.is_none())?;
    let mut links = facts.links.iter();
    let link = links.find(|link| {
        link.client == client.name && link.server == server.name && link.is_in_use()
    })?;
    let (client, server) = (&client.name, &server.name);
    let text = format!(
        "{client} waits for a lock or session that its killed process has left in {server}."
    );
    let evidence =
        format!("While the check fails, the new process of {client} keeps asking {server}.");
    Some(Explanation::on_link(link, text).with([evidence]))
}

fn find_in_files(facts: &Facts, service: &Service) -> Option<Explanation> {
    let name = &service.name;
    let line = service
        .quote_last(WORDS)
        .filter(|_| facts.survives_restart(service))?;
    if facts
        .find_cure()
        .is_some_and(|cure| *cure != Cure::Replace(name.clone()))
    {
        return None;
    }
    let text = format!(
        "{name} finds a lock that its last process has left, and takes it for that of a running one."
    );
    Some(Explanation::new(name, text).with([line]))
}
