//! Chooses what to try next on a cluster whose damage lasts. There is time for about three cures, so their order matters.

use super::facts::{Blow, Facts, Link, Service};
use crate::explore::model::{Cure, Response};

/// A reset is quick, but seldom the cure.
const MAX_RESETS: usize = 2;

/// The cures that are still worth trying, the most promising first.
pub(crate) fn list_next(facts: &Facts) -> Vec<Cure> {
    let mut responses = facts.cures.iter().map(|(_, response)| *response);
    let mut cures =
        match responses.find(|own| matches!(own, Response::Works | Response::Unfinished)) {
            None => list_all(facts),
            Some(_) => list_contrasts(facts),
        };
    cures.retain(|cure| facts.find_response(cure).is_none());
    cures
}

/// A client that survives a closed connection, but not a dead one, lacks a timeout.
fn list_contrasts(facts: &Facts) -> Vec<Cure> {
    if !facts.leaves_dead_connections || facts.find_restarted().is_none() {
        return Vec::new();
    }
    let killed = facts.find_only(Blow::Killed).into_iter();
    killed
        .map(|server| Cure::Crash(server.name.clone()))
        .collect()
}

fn list_all(facts: &Facts) -> Vec<Cure> {
    // The sweep has seen the cause.
    if facts.find_endless_wait().is_some() {
        return Vec::new();
    }
    let restart = |service: &Service| Cure::Restart(service.name.clone());
    let servers = || {
        facts
            .services
            .iter()
            .filter(|service| !service.is_job && !service.is_outside)
    };
    let down: Vec<&Service> = servers().filter(|own| own.down.is_some()).collect();
    let stale = facts.links.iter().filter(|link| link.old_address.is_some());
    let stale = stale.map(|link| Cure::Restart(link.client.clone()));
    if facts.is_upgrade {
        let has_migration = facts.list_hit(Blow::Upgraded).any(|service| service.is_job);
        let hasty = facts.list_hit(Blow::Upgraded).filter(|service| {
            has_migration && !service.is_job && !service.waits_for_jobs && service.is_troubled
        });
        return stale.chain(hasty.map(restart)).collect();
    }
    if !down.is_empty() {
        let stopped = down
            .iter()
            .filter(|service| !facts.survives_restart(service));
        let mut cures: Vec<Cure> = stopped.map(|service| restart(service)).collect();
        let ended = facts.list_ended().filter(|own| own.down.is_some());
        cures.extend(ended.map(|service| Cure::Replace(service.name.clone())));
        return cures;
    }
    let mut cures = vec![Cure::Nothing];
    cures.extend(stale);
    let links = rank_links(facts);
    // A crash can leave a lock in a server, and a failed request a wrong entry in a cache.
    let has_crashed = |client: &Service| client.blow == Some(Blow::Killed) && !client.is_store;
    for client in servers().filter(|client| has_crashed(client)) {
        cures.extend(list_caches(facts, &client.name).take(1).map(restart));
    }
    if !links.iter().any(|link| link.is_silent()) {
        cures.extend(list_quick_cures(facts, &links));
    }
    cures.extend(list_failing_servers(facts).map(restart));
    for link in &links {
        cures.push(Cure::Restart(link.client.clone()));
        if link.is_silent() && links.iter().filter(|own| own.is_silent()).count() == 1 {
            cures.extend(list_caches(facts, &link.client).map(restart));
        }
    }
    let mut others: Vec<&Service> = servers().collect();
    others.sort_by_key(|service| (!service.keeps_complaining, service.blow.is_none()));
    cures.extend(others.into_iter().map(restart));
    cures
}

/// For a cluster whose clients still use all their servers.
fn list_quick_cures(facts: &Facts, links: &[&Link]) -> Vec<Cure> {
    let mut cures = Vec::new();
    let mut stores = facts.services.iter().filter(|service| service.is_store);
    if facts.has_prepare
        && !facts.leaves_dead_connections
        && stores.any(|store| facts.was_restarted(&store.name))
    {
        cures.push(Cure::Prepare);
    }
    if facts.withholds_answers {
        let resets = links.iter().take(MAX_RESETS);
        cures.extend(resets.map(|link| Cure::Reset(link.client.clone(), link.server.clone())));
    }
    cures
}

/// The disturbed links, the most suspicious first. A worker has connections that last, and no request that renews them.
pub(super) fn rank_links(facts: &Facts) -> Vec<&Link> {
    let mut links: Vec<&Link> = facts.list_disturbed().collect();
    links.sort_by_key(|link| {
        let client = facts.service(&link.client);
        let complains = client.is_some_and(|client| client.keeps_complaining);
        let is_worker = client.is_some_and(|client| client.is_worker);
        (!link.is_silent(), !complains, !is_worker)
    });
    links
}

/// Those that a fault has hit and that go on reporting errors, although all their clients reach them. Their errors
/// explain those of the clients.
pub(super) fn list_failing_servers(facts: &Facts) -> impl Iterator<Item = &Service> {
    facts.services.iter().filter(|server| {
        let mut links = facts.links.iter().filter(|link| link.server == server.name);
        server.blow.is_some()
            && server.keeps_complaining
            && links.clone().any(Link::is_in_use)
            && !links.any(|link| link.was_disturbed && link.is_silent())
    })
}

/// The servers that `client` uses now, that had no fault, and that forget everything in a restart.
fn list_caches<'a>(facts: &'a Facts, client: &'a str) -> impl Iterator<Item = &'a Service> {
    let links = facts.links.iter();
    let used = links.filter(move |link| link.client == client && link.is_in_use());
    let servers = used.filter_map(|link| facts.service(&link.server));
    servers.filter(|server| {
        server.blow.is_none() && server.is_store && !server.has_volume && !server.is_outside
    })
}

/// A sentence for each cure that has a result.
pub(super) fn describe(facts: &Facts) -> impl Iterator<Item = String> {
    facts
        .cures
        .iter()
        .filter_map(|(cure, response)| match (cure, response) {
            (Cure::Nothing, Response::Works) => {
                Some("The check passed again before any cure was tried.".into())
            }
            (Cure::Nothing, _) | (_, Response::Refused | Response::Unfinished) => None,
            (Cure::Crash(_), Response::Works) => {
                Some(format!("The cluster then recovers from {cure}."))
            }
            (Cure::Crash(_), Response::Fails) => {
                Some(format!("The cluster then fails after {cure} too."))
            }
            (_, Response::Works) => Some(format!("It is cured by {cure}.")),
            (_, Response::Fails) => Some(format!("It is not cured by {cure}.")),
        })
}
