//! All experiments for a map, in the order in which they run.

use std::collections::HashSet;

use super::experiment::{Experiment, Fault, Target, Variation};
use super::results::{Service, ServiceMap};

/// The ranks of the brief experiments that resemble earlier ones.
pub(super) const MINOR_RANKS: [u8; 3] = [7, 8, 9];
/// The first rank of the variations.
pub(super) const VARIATION_RANK: u8 = 10;
/// The rank of the minor brief experiments once time is short.
pub(super) const LATE_RANK: u8 = VARIATION_RANK + 3;

/// Restrictions on the experiments, derived from the results so far. An outage of 70 seconds is only for
/// services on which no restart policy acts, because Docker's pause between restarts would break `recovers`.
pub(super) struct Limits<'a> {
    pub may_join_group: &'a dyn Fn(&Target) -> bool,
    /// Whether a restart policy has acted in any experiment.
    pub has_restarts: bool,
    /// Whether the cluster has recovered from a long outage of the target without a restart policy.
    pub may_be_off_longer: &'a dyn Fn(&Target) -> bool,
}

/// The experiments after the brief ones. Lower rounds run first.
#[derive(Default)]
struct Variations(Vec<Experiment>);

impl Variations {
    fn add(
        &mut self,
        round: u8,
        fault: Fault,
        variation: Variation,
        target: &Target,
        other: Option<&Target>,
    ) {
        self.0.push(Experiment {
            rank: VARIATION_RANK + round,
            ..Experiment::new(fault, variation, target, other)
        });
    }
}

pub(super) fn list_experiments(
    map: &ServiceMap,
    seed: u32,
    limits: &Limits<'_>,
) -> Vec<Experiment> {
    let mut brief = Vec::from_iter(list_brief(map).into_iter().map(|it| Experiment {
        rank: rank(map, &it),
        ..it
    }));
    brief.sort_by_cached_key(|it| {
        // Stores come first. But addresses are mostly kept by proxies, whose servers are no stores.
        let is_store = map.servers_of(&it.target.service).next().is_none();
        (it.rank, is_store == (it.fault == Fault::NewAddress))
    });
    // A short budget should see each kind of fault once, before it repeats one on all services.
    for fault in [Fault::NewAddress, Fault::Recreate, Fault::EarlyStart] {
        if let Some(first) = brief.iter_mut().find(|it| it.fault == fault && it.rank < 6) {
            first.rank = 1;
        }
    }
    let mut variations = [list_group_faults(map, limits), list_variations(map, limits)].concat();
    variations.sort_by_cached_key(|it| (it.rank, hash(&format!("{seed} {}", it.name()))));
    // A group with one service gives an experiment that is also in a later round.
    let mut names = HashSet::new();
    variations.retain(|it| names.insert(it.name()));
    [brief, variations].concat()
}

/// The same on every machine, and in every version.
pub(super) fn hash(text: &str) -> u32 {
    let [a, b, c, d, ..] = *blake3::hash(text.as_bytes()).as_bytes();
    u32::from_le_bytes([a, b, c, d])
}

/// Harsh faults come first, because they also show most bugs of milder ones: a new address includes a
/// stop. Services on which others depend come before the rest.
fn rank(map: &ServiceMap, experiment: &Experiment) -> u8 {
    let Target {
        name,
        service,
        is_redundant,
        ..
    } = &experiment.target;
    let (is_whole, is_leaf) = (name == service, map.servers_of(service).next().is_none());
    let is_used = is_whole && map.has_clients(service);
    let has_links = map
        .edges
        .iter()
        .any(|it| it.from == *service || it.to == *service);
    match experiment.fault {
        // The check probably does not need it.
        Fault::Kill | Fault::Stop if !has_links && !experiment.target.is_entrance => 7,
        _ if !has_links && !experiment.target.is_entrance => 9,
        Fault::SilentKill if is_used || (is_whole && !experiment.target.is_entrance) => 0,
        Fault::Pause if *is_redundant => 1,
        Fault::NewAddress if is_used => 2,
        Fault::Recreate if is_used && is_leaf => 3,
        Fault::Pause if is_used => 4,
        Fault::EarlyStart => 5,
        Fault::Kill | Fault::Stop if is_whole && !is_used => 6,
        Fault::Isolate | Fault::Kill if *is_redundant => 6,
        Fault::Recreate if is_whole => 6,
        // Only this lets attempts to connect hang, and one client fail while the others work.
        Fault::Cut => 6,
        Fault::Slow => 7,
        _ if is_used => 8,
        _ => 9,
    }
}

fn list_brief(map: &ServiceMap) -> Vec<Experiment> {
    let mut list = Vec::new();
    for service in &map.services {
        for target in
            std::iter::once(whole(service)).chain(replicas(map, service).into_iter().take(1))
        {
            list.extend(
                member_faults(map, &target)
                    .map(|it| Experiment::new(it, Variation::Brief, &target, None)),
            );
        }
    }
    for (client, server) in edges(map) {
        list.extend(
            Fault::OF_EDGES.map(|it| Experiment::new(it, Variation::Brief, &client, Some(&server))),
        );
    }
    list
}

/// A long fault takes as much time on many services as on one, and a confirmation finds the guilty one.
/// These also show the bugs that need two faults at once.
fn list_group_faults(map: &ServiceMap, limits: &Limits<'_>) -> Vec<Experiment> {
    use Variation::{Long, Longer};
    let services = map.services.iter().map(whole).filter(limits.may_join_group);
    let (clients, mut backends): (Vec<_>, Vec<_>) =
        services.partition(|it| map.servers_of(&it.service).next().is_some());
    backends.retain(|it| map.has_clients(&it.service));
    let mut list = Variations::default();
    if let Some(backends) = Target::group("all backends", backends) {
        let length = if limits.has_restarts { Long } else { Longer };
        list.add(0, Fault::Kill, length, &backends, None);
        if let Some((users, used)) = group_with_clients(map, &clients, backends) {
            list.add(2, Fault::EarlyStart, Long, &users, Some(&used));
            list.add(2, Fault::Slow, Long, &users, Some(&used));
        }
    }
    let inner = clients.into_iter().filter(|it| !it.is_entrance).collect();
    if let Some(inner) = Target::group("all clients", inner) {
        list.add(1, Fault::Pause, Long, &inner, None);
    }
    list.0
}

/// The `candidates` that use one of `servers`, and then `servers`.
pub(super) fn group_with_clients(
    map: &ServiceMap,
    candidates: &[Target],
    servers: Target,
) -> Option<(Target, Target)> {
    let is_server = |name: &String| servers.singles().iter().any(|it| it.service == *name);
    let clients = candidates
        .iter()
        .filter(|it| map.servers_of(&it.service).any(is_server));
    Some((
        Target::group("all clients", clients.cloned().collect())?,
        servers,
    ))
}

fn list_variations(map: &ServiceMap, limits: &Limits<'_>) -> Vec<Experiment> {
    use Variation::{Blocked, Brief, Busy, Idle, InTurn, Long, Longer, Pair, Severe};
    let mut list = Variations::default();
    for service in &map.services {
        let (all, replicas) = (whole(service), replicas(map, service));
        let is_used = map.has_clients(&service.name);
        let round = if is_used { 2 } else { 5 };
        let idle_round = if is_used { 0 } else { 5 };
        list.add(idle_round, Fault::SilentKill, Idle, &all, None);
        list.add(1, Fault::Kill, Busy, &all, None);
        list.add(round + 1, Fault::Kill, Long, &all, None);
        if (limits.may_be_off_longer)(&all) {
            list.add(round + 3, Fault::Kill, Longer, &all, None);
        }
        list.add(4, Fault::Stop, Busy, &all, None);
        list.add(round + 2, Fault::Pause, Long, &all, None);
        if let [first, second, ..] = &replicas[..] {
            list.add(1, Fault::Kill, InTurn, second, Some(first));
            list.add(3, Fault::Isolate, Long, first, None);
        }
        for replica in replicas.iter().skip(1) {
            for fault in member_faults(map, replica) {
                let is_basic = matches!(fault, Fault::Kill | Fault::Pause);
                list.add(if is_basic { 2 } else { 6 }, fault, Brief, replica, None);
            }
        }
    }
    for (client, server) in edges(map) {
        // A request is in the middle of its work for only a moment, unless something holds it there.
        let is_backend = map.servers_of(&server.service).next().is_none();
        let round = if is_backend { 1 } else { 4 };
        list.add(round, Fault::Kill, Blocked, &client, Some(&server));
        list.add(4, Fault::Slow, Severe, &client, Some(&server));
        list.add(4, Fault::Kill, Pair, &server, Some(&client));
        list.add(5, Fault::EarlyStart, Long, &client, Some(&server));
        list.add(5, Fault::Cut, Long, &client, Some(&server));
        list.add(6, Fault::Slow, Long, &client, Some(&server));
    }
    for (index, first) in map.services.iter().enumerate() {
        let share_client = |second: &&Service| {
            let mut clients = map
                .edges
                .iter()
                .filter(|it| it.to == first.name && it.from != first.name);
            clients.any(|edge| map.servers_of(&edge.from).any(|it| *it == second.name))
        };
        if let Some(second) = map.services[index + 1..].iter().find(share_client) {
            list.add(5, Fault::Pause, Pair, &whole(first), Some(&whole(second)));
        }
    }
    list.0
}

fn member_faults(map: &ServiceMap, target: &Target) -> impl Iterator<Item = Fault> {
    let has_peers = map.services.len() > 1 || target.name != target.service;
    Fault::OF_MEMBERS
        .into_iter()
        .filter(move |it| has_peers || *it != Fault::Isolate)
}

fn whole(service: &Service) -> Target {
    Target {
        name: service.name.clone(),
        service: service.name.clone(),
        members: service.members.clone(),
        is_entrance: !service.entrances.is_empty(),
        is_redundant: false,
        parts: Vec::new(),
    }
}

/// Empty for a service with one member.
fn replicas(map: &ServiceMap, service: &Service) -> Vec<Target> {
    // If the check asks a member directly, it is the check that would have to fail over.
    let is_hidden = service.entrances.is_empty() || map.has_clients(&service.name);
    let members = service.members.iter().filter(|_| service.members.len() > 1);
    Vec::from_iter(members.map(|member| Target {
        name: member.clone(),
        service: service.name.clone(),
        members: vec![member.clone()],
        is_entrance: service.entrances.contains(member),
        is_redundant: is_hidden && !service.entrances.contains(member),
        parts: Vec::new(),
    }))
}

/// Clients with their servers. Two replicas stand for the links inside of a service.
fn edges(map: &ServiceMap) -> impl Iterator<Item = (Target, Target)> {
    map.edges.iter().filter_map(|edge| {
        let [client, server] =
            [&edge.from, &edge.to].map(|name| map.services.iter().find(|it| it.name == *name));
        if edge.from != edge.to {
            return Some((whole(client?), whole(server?)));
        }
        let mut replicas = replicas(map, server?).into_iter();
        let first = replicas.next()?;
        Some((replicas.next()?, first))
    })
}
