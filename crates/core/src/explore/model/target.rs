//! The members that an experiment hits.

use serde_json::{Value, json};

use super::script::with_keys;

/// A sentence counts the services of a larger group.
const MAX_NAMED: usize = 5;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Extent {
    /// All members of a service.
    #[default]
    Service,
    Replica,
    /// The replica with the most traffic when the step runs.
    Busiest,
}

/// One replica, all members of a service, or a group of services.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    pub name: String,
    pub service: String,
    pub extent: Extent,
    /// For the busiest replica: all that can be it.
    pub members: Vec<String>,
    /// The services that it uses.
    pub servers: Vec<String>,
    pub has_clients: bool,
    pub is_entrance: bool,
    /// Whether it stands in for a service of others.
    pub is_outside: bool,
    /// Whether it may keep data by itself: it has a volume, or uses no other service.
    pub is_store: bool,
    /// Whether other replicas should hide its loss.
    pub is_redundant: bool,
    /// Whether a request to the entrance can lead to it. A worker that only takes jobs from a queue is not.
    pub is_requested: bool,
    /// Whether one replica of its service does most of the work.
    pub has_roles: bool,
    /// The members that would elect another leader in its place. Empty unless its replicas talk to each other.
    pub peers: Vec<String>,
    /// The services of a group. Empty for other targets.
    pub parts: Vec<Self>,
}

impl Target {
    pub fn new(name: &str, members: Vec<String>) -> Self {
        Self {
            name: name.into(),
            members,
            ..Self::default()
        }
    }

    /// A group with one part is that part.
    pub fn group(name: &str, mut parts: Vec<Self>) -> Option<Self> {
        if parts.len() < 2 {
            return parts.pop();
        }
        Some(Self {
            name: name.into(),
            service: parts[0].service.clone(),
            members: parts.iter().flat_map(|part| part.members.clone()).collect(),
            has_clients: parts.iter().any(|part| part.has_clients),
            is_entrance: parts.iter().any(|part| part.is_entrance),
            is_requested: parts.iter().any(|part| part.is_requested),
            parts,
            ..Self::default()
        })
    }

    /// The parts of a group, or else the target itself.
    pub(crate) fn singles(&self) -> &[Self] {
        match &self.parts[..] {
            [] => std::slice::from_ref(self),
            parts => parts,
        }
    }

    /// Whether it has clients and uses no other service, as a database does.
    pub(crate) fn is_backend(&self) -> bool {
        self.has_clients && self.servers.is_empty()
    }

    pub fn uses(&self, server: &Self) -> bool {
        let mut services = server.singles().iter();
        services.any(|part| self.servers.contains(&part.service))
    }

    /// Its members in a step.
    pub(crate) fn in_step(&self) -> String {
        match self.extent {
            Extent::Busiest => self.name.clone(),
            Extent::Service | Extent::Replica => self.members.join(" "),
        }
    }

    /// Such as `kill db`.
    pub fn step(&self, word: &str) -> Value {
        json!(format!("{word} {}", self.in_step()))
    }

    pub fn step_with(&self, word: &str, keys: Value) -> Value {
        with_keys(json!({"step": self.step(word)}), keys)
    }

    /// The step `start` or `resume`, which does not wait until the members are ready.
    pub fn begin(&self, word: &str) -> Value {
        self.step_with(word, json!({"wait": false}))
    }
}

/// Its name in a sentence.
impl std::fmt::Display for Target {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.extent == Extent::Busiest {
            return write!(formatter, "the busiest replica of {}", self.service);
        }
        let names: Vec<&str> = self.singles().iter().map(|part| &*part.name).collect();
        match &names[..] {
            [only] => formatter.write_str(only),
            [first @ .., last] if first.len() < MAX_NAMED => {
                write!(formatter, "{} and {last}", first.join(", "))
            }
            all => write!(formatter, "{} services", all.len()),
        }
    }
}

/// The targets of one experiment.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cast {
    /// For a link: its client.
    pub target: Target,
    /// The server of a link, or a second target. It has no members if there is none.
    pub other: Target,
}

impl Cast {
    pub(crate) fn one(target: &Target) -> Self {
        Self::two(target, &Target::default())
    }

    pub(crate) fn two(target: &Target, other: &Target) -> Self {
        Self {
            target: target.clone(),
            other: other.clone(),
        }
    }

    /// The `candidates` that use one of `servers`, with those servers.
    pub(crate) fn of_clients(candidates: &[Target], servers: &Target) -> Option<Self> {
        let clients = candidates.iter().filter(|client| client.uses(servers));
        let clients = Target::group("all clients", clients.cloned().collect())?;
        Some(Self::two(&clients, servers))
    }

    pub(crate) fn targets(&self) -> impl Iterator<Item = &Target> {
        let both = [&self.target, &self.other].into_iter();
        both.filter(|target| !target.members.is_empty())
    }

    pub fn members(&self) -> impl Iterator<Item = &String> {
        self.targets().flat_map(|target| &target.members)
    }

    pub fn services(&self) -> impl Iterator<Item = &String> {
        let singles = self.targets().flat_map(Target::singles);
        singles.map(|target| &target.service)
    }

    /// The step that separates its two targets.
    pub fn cut(&self) -> Value {
        let [client, server] = [&self.target, &self.other].map(Target::in_step);
        json!(format!("partition {client} | {server}"))
    }

    pub(crate) fn has_group(&self) -> bool {
        self.targets().any(|target| !target.parts.is_empty())
    }
}
