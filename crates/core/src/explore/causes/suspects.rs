//! Ranks the services by general evidence. A cause that fits names the first one itself.

use indexmap::IndexSet;

use super::cures::{list_failing_servers, rank_links};
use super::facts::{Blow, Facts, Link};
use crate::explore::model::Cure;

pub(super) fn rank(facts: &Facts) -> Vec<String> {
    let mut suspects: IndexSet<&String> = IndexSet::new();
    match facts.find_cure() {
        Some(Cure::Restart(name) | Cure::Replace(name)) => suspects.extend([name]),
        Some(Cure::Reset(client, server)) => suspects.extend([client, server]),
        _ => {}
    }
    let services = || facts.services.iter();
    let mut down: Vec<_> = services().filter(|own| own.down.is_some()).collect();
    // The others may only be unhealthy without it.
    down.sort_by_key(|service| !facts.survives_restart(service));
    suspects.extend(down.iter().map(|service| &service.name));
    let strike = facts.find_strike();
    if let Some(message) = strike.map(|strike| strike.message) {
        suspects.extend([&message.client, &message.server]);
    }
    let hit = || services().filter(|service| service.blow.is_some());
    // A store that forgets or gives no leader is no fault of its clients, and neither is a slow shutdown.
    let is_own_fault = facts.has_forgotten_work() || facts.rule == "stops";
    let guilty = hit().filter(|service| {
        is_own_fault
            || service.has_peers
            || (service.blow == Some(Blow::Upgraded) && service.is_troubled)
    });
    suspects.extend(guilty.map(|service| &service.name));
    suspects.extend(list_failing_servers(facts).map(|service| &service.name));
    let links = rank_links(facts);
    let is_suspicious = |name: &&String| facts.service(name).is_some_and(|own| own.is_troubled);
    let silent = links.iter().filter(|link| link.is_silent());
    suspects.extend(silent.map(|link| &link.client));
    let clients = || links.iter().map(|link| &link.client);
    suspects.extend(clients().filter(is_suspicious));
    suspects.extend(hit().map(|service| &service.name));
    if !facts.is_upgrade && !is_own_fault {
        suspects.extend(clients());
    }
    // The command `write` can be the client of a message.
    let members = suspects
        .into_iter()
        .filter(|name| facts.service(name).is_some());
    members.cloned().collect()
}

/// The general evidence, in sentences.
pub(super) fn describe(facts: &Facts) -> Vec<String> {
    let services = facts.services.iter();
    let down = services.filter_map(|own| Some(format!("{} {}.", own.name, own.down.as_ref()?)));
    let failing = list_failing_servers(facts);
    let failing = failing.map(|own| format!("{} answers, but keeps logging errors.", own.name));
    let silent = facts.list_disturbed().filter_map(Link::describe_silence);
    let strike = facts.find_strike();
    let missing = strike.and_then(|strike| strike.describe_missing());
    down.chain(failing).chain(silent).chain(missing).collect()
}
