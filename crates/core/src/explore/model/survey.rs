//! The possible targets in a map. Each scenario takes its own from these lists.

use std::collections::BTreeMap;

use banquet_stack::compose::Outline;

use super::map::{Service, ServiceMap};
use super::target::{Cast, Extent, Target};
use crate::timeline::work::WRITER;

pub(crate) struct Survey {
    /// Those that use no other service come first, because a restart of a store shows the most bugs.
    services: Vec<Target>,
    /// By service. The busiest one comes first.
    replicas: BTreeMap<String, Vec<Target>>,
    /// The services that may be part of a group.
    groupable: Vec<Target>,
}

impl Survey {
    pub fn new(
        map: &ServiceMap,
        outline: &Outline,
        may_join_group: impl Fn(&Target) -> bool,
    ) -> Self {
        let requested = map.list_requested();
        let describe = |service: &Service| Target {
            name: service.name.clone(),
            service: service.name.clone(),
            members: service.members.clone(),
            servers: map.servers_of(&service.name).cloned().collect(),
            has_clients: map.has_clients(&service.name),
            is_entrance: !service.entrances.is_empty(),
            is_outside: service.is_outside,
            is_store: map.servers_of(&service.name).next().is_none()
                || has_volume(service, outline),
            is_requested: requested.contains(&service.name),
            has_roles: service.busiest.is_some(),
            peers: list_peers(service, map),
            ..Target::default()
        };
        let mut services: Vec<Target> = map.services.iter().map(describe).collect();
        let replicas = map.services.iter().zip(&services);
        let replicas = replicas
            .map(|(service, whole)| (service.name.clone(), list_replicas(service, whole)))
            .collect();
        services.sort_by_key(|service| (!service.has_clients, !service.servers.is_empty()));
        let mut groupable = services.clone();
        groupable.retain(may_join_group);
        Self {
            services,
            replicas,
            groupable,
        }
    }

    pub fn service(&self, name: &str) -> Option<&Target> {
        self.services.iter().find(|service| service.name == name)
    }

    pub fn service_of(&self, member: &str) -> Option<&Target> {
        let mut services = self.services.iter();
        services.find(|service| service.members.iter().any(|own| own == member))
    }

    /// The replicas of `service` that have a fixed name.
    pub(crate) fn named_replicas(&self, service: &str) -> impl Iterator<Item = &Target> {
        let replicas = self.replicas.get(service).into_iter().flatten();
        replicas.filter(|replica| replica.extent == Extent::Replica)
    }

    /// Each service as a whole, and each of its replicas. The one that does the work comes first.
    pub fn members(&self) -> Vec<Cast> {
        let mut casts = Vec::new();
        for service in &self.services {
            let mut targets: Vec<&Target> = self.replicas[&service.name].iter().collect();
            let has_busiest = targets.iter().any(|one| one.extent == Extent::Busiest);
            targets.insert(usize::from(has_busiest), service);
            casts.extend(targets.into_iter().map(Cast::one));
        }
        casts
    }

    /// The result of [`Self::members`], except a target that is the whole cluster.
    pub(crate) fn members_with_peers(&self) -> Vec<Cast> {
        let mut casts = self.members();
        casts.retain(|cast| self.services.len() > 1 || cast.target.extent != Extent::Service);
        casts
    }

    /// Each replica that could lead the others of its service. The busiest one comes first.
    pub fn leaders(&self) -> Vec<Cast> {
        let mut casts = self.members();
        casts.retain(|Cast { target, .. }| {
            target.extent != Extent::Service && !target.peers.is_empty()
        });
        casts
    }

    /// Clients with their servers. Two replicas stand for the links inside of a service.
    pub fn links(&self) -> Vec<Cast> {
        let mut casts = Vec::new();
        for client in &self.services {
            let servers = client.servers.iter().filter_map(|name| self.service(name));
            casts.extend(servers.map(|server| Cast::two(client, server)));
        }
        let inner = self.replica_pairs().into_iter();
        casts.extend(inner.filter(|cast| !cast.target.peers.is_empty()));
        casts
    }

    /// Like [`Self::links`], with a whole service on both sides of the links among its replicas.
    pub(crate) fn links_between_services(&self) -> Vec<Cast> {
        let widen = |Cast { target, other }| {
            let client = self.service(&target.service)?;
            Some(Cast::two(client, self.service(&other.service)?))
        };
        self.links().into_iter().filter_map(widen).collect()
    }

    /// Those, and the links from the command `write`, which is a target without members.
    pub(crate) fn links_of_work(&self) -> Vec<Cast> {
        let writer = Target::new(WRITER, Vec::new());
        let entrances = self.services.iter().filter(|service| service.is_entrance);
        let mut casts = self.links_between_services();
        casts.extend(entrances.map(|entrance| Cast::two(&writer, entrance)));
        casts
    }

    /// The user's own services.
    pub(crate) fn list_own(&self) -> impl DoubleEndedIterator<Item = &Target> {
        self.services.iter().filter(|service| !service.is_outside)
    }

    /// One service that gets the writes. It names the experiments that have no fault.
    pub(crate) fn entrance(&self) -> Vec<Cast> {
        let entrance = self.list_own().find(|service| service.is_entrance);
        let service = entrance.or_else(|| self.list_own().next_back());
        service.map(Cast::one).into_iter().collect()
    }

    pub(crate) fn inner_services(&self) -> Vec<Cast> {
        let inner = self.services.iter().filter(|service| !service.is_entrance);
        inner.map(Cast::one).collect()
    }

    pub fn stores(&self) -> Vec<Cast> {
        let stores = self.services.iter().filter(|service| service.is_store);
        stores.map(Cast::one).collect()
    }

    /// Each store with each of its clients that no request leads to, so that work can wait for it there.
    pub(crate) fn stores_with_workers(&self) -> Vec<Cast> {
        let links = self.links_between_services().into_iter();
        links
            .filter(|link| !link.target.is_requested && link.other.is_store)
            .filter(|link| link.target.service != link.other.service)
            .map(|link| Cast::two(&link.other, &link.target))
            .collect()
    }

    /// The second and the first replica of each service.
    pub(crate) fn replica_pairs(&self) -> Vec<Cast> {
        let pair = |service: &Target| {
            let mut replicas = self.named_replicas(&service.name);
            let first = replicas.next()?;
            Some(Cast::two(replicas.next()?, first))
        };
        self.services.iter().filter_map(pair).collect()
    }

    /// Each server with its client, and with the next server of that client.
    pub(crate) fn related_pairs(&self) -> Vec<Cast> {
        let mut casts = Vec::new();
        for client in &self.services {
            let servers = client.servers.iter().filter_map(|name| self.service(name));
            let servers: Vec<&Target> = servers.collect();
            casts.extend(servers.iter().map(|server| Cast::two(server, client)));
            casts.extend(servers.windows(2).map(|pair| Cast::two(pair[0], pair[1])));
        }
        casts
    }

    /// [`Self::related_pairs`] in both orders.
    pub(crate) fn ordered_pairs(&self) -> Vec<Cast> {
        let both = |cast: Cast| [Cast::two(&cast.other, &cast.target), cast];
        self.related_pairs().into_iter().flat_map(both).collect()
    }

    pub(crate) fn all_services(&self) -> Option<Cast> {
        let services = Target::group("all services", self.groupable.clone())?;
        Some(Cast::one(&services))
    }

    pub(crate) fn all_backends(&self) -> Option<Cast> {
        let mut backends = self.groupable.clone();
        backends.retain(Target::is_backend);
        Some(Cast::one(&Target::group("all backends", backends)?))
    }

    pub(crate) fn all_links_to_backends(&self) -> Option<Cast> {
        Cast::of_clients(&self.groupable, &self.all_backends()?.target)
    }

    /// The clients behind the entrance.
    pub(crate) fn all_inner_clients(&self) -> Option<Cast> {
        let mut clients = self.groupable.clone();
        clients.retain(|service| !service.servers.is_empty() && !service.is_entrance);
        Some(Cast::one(&Target::group("all clients", clients)?))
    }
}

/// Its replicas, if they talk to each other, and their judges: a neighbour whose own replicas talk to each other, as
/// Sentinels do, or a server in which a leader could hold a lease.
fn list_peers(service: &Service, map: &ServiceMap) -> Vec<String> {
    let uses = |client: &Service, server: &Service| {
        let mut edges = map.edges.iter();
        edges.any(|edge| edge.from == client.name && edge.to == server.name)
    };
    let is_peer = |other: &&Service| {
        other.name == service.name
            || (uses(other, service) && uses(other, other) && other.entrances.is_empty())
            || (uses(service, other) && service.busiest.is_some())
    };
    if !uses(service, service) {
        return Vec::new();
    }
    let peers = map.services.iter().filter(is_peer);
    peers.flat_map(|peer| peer.members.clone()).collect()
}

fn has_volume(service: &Service, outline: &Outline) -> bool {
    outline.members().any(|(compose_service, member)| {
        compose_service.has_writable_mount && service.members.iter().any(|own| own == member)
    })
}

/// Empty for a service with one member.
fn list_replicas(service: &Service, whole: &Target) -> Vec<Target> {
    if service.members.len() < 2 {
        return Vec::new();
    }
    // If the check asks a member directly, it is the check that would have to fail over.
    let is_hidden = service.entrances.is_empty() || whole.has_clients;
    let busiest = service.busiest.iter().map(|name| Target {
        name: name.clone(),
        extent: Extent::Busiest,
        is_redundant: service.entrances.is_empty(),
        ..whole.clone()
    });
    let named = service.members.iter().map(|member| Target {
        name: member.clone(),
        extent: Extent::Replica,
        members: vec![member.clone()],
        is_entrance: service.entrances.contains(member),
        is_redundant: is_hidden && !service.entrances.contains(member),
        ..whole.clone()
    });
    busiest.chain(named).collect()
}
