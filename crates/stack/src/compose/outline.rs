//! The facts about a Compose project that planning needs. They contain no secrets.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use banquet_sdk::values::parse_duration;
use banquet_sdk::{Error, ErrorKind, Result};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::host_access::{find_engine_sockets, find_host_names};
use super::model::{Definition, Edge, HealthCheck, Model, Resource};
use super::ports::{Port, read_ports};
use super::storage::{
    Storage, has_writable_mount, list_other_file_systems, list_plain_volume_paths,
    read_writable_storage,
};

/// Docker's default of `interval` and `timeout` in a health check.
const PROBE_DEFAULT: Duration = Duration::from_secs(30);
const DEFAULT_RETRIES: u64 = 3;
/// The file does not show a health check of the image, so the limit is never less than this.
const LEAST_READY_LIMIT: Duration = Duration::from_secs(120);
const MOST_REPLICAS: u64 = 1000;
const COMPLETED: &str = "service_completed_successfully";

/// The services of a project.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    /// The services of the active profiles.
    pub services: Vec<Service>,
    /// The name of the user's own project.
    #[serde(default)]
    pub name: String,
    /// The engine's names of the external networks, by their names in the file.
    #[serde(default)]
    pub external_networks: BTreeMap<String, String>,
    /// The same for all volumes.
    #[serde(default)]
    pub volumes: BTreeMap<String, String>,
}

/// How long a service is meant to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lifetime {
    /// Another service waits until it has completed.
    OneShot,
    /// It has a health check, ports or the restart policy `always` or `unless-stopped`.
    Server,
    /// The file does not say. An exit with 0 means that its work is done.
    Unknown,
}

/// One service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Service {
    /// Its name in the Compose file.
    pub name: String,
    /// The suites of its containers: its name, or `NAME-1`, `NAME-2` and so on for replicas.
    pub members: Vec<String>,
    /// How long it is meant to run.
    pub lifetime: Lifetime,
    /// Whether the file gives it a health check.
    pub has_health_check: bool,
    /// Whether it has a restart policy.
    pub restarts: bool,
    /// Seconds after which its health check has succeeded or given up.
    pub ready_seconds: u64,
    /// Its `network_mode`.
    pub network_mode: Option<String>,
    /// The external networks that it joins.
    pub external_networks: Vec<String>,
    /// Its TCP ports, by the host ports on which the file publishes them.
    pub published_ports: BTreeMap<String, u64>,
    /// Whether it has `pid: host`.
    pub shares_host_processes: bool,
    /// Whether it has `restart: "no"`, and not just no policy.
    #[serde(default)]
    pub forbids_restarts: bool,
    /// The `container_name` in the user's file. The cluster's container has another name.
    #[serde(default)]
    pub container_name: Option<String>,
    /// Its `ports` and `expose`.
    #[serde(default)]
    pub ports: Vec<Port>,
    /// The first service with the same image and command, apart from numbers and its own name.
    #[serde(default)]
    pub same_program_as: String,
    /// The services whose image and command it has, with further words that name them, as in `--replicaof db`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub follows: Vec<String>,
    #[serde(default)]
    pub writable_storage: Vec<Storage>,
    /// Whether it can write to a volume or to a directory of the host.
    #[serde(default)]
    pub has_writable_mount: bool,
    /// Whether it can write to a named volume that `volumes: memory` would make small.
    #[serde(default)]
    pub has_plain_volume: bool,
    /// The paths below which it may have another file system than the disk of the engine.
    #[serde(default)]
    pub other_file_systems: Vec<String>,
    /// The paths of the named volumes that `volumes: memory` would make small.
    #[serde(default)]
    pub plain_volume_paths: Vec<String>,
    /// The paths of the host that give it the engine's socket.
    #[serde(default)]
    pub engine_sockets: Vec<String>,
    /// The names of the host under which it may use a host port of the project.
    #[serde(default)]
    pub host_names: Vec<String>,
    /// Its `depends_on`.
    #[serde(default)]
    pub dependencies: Vec<Dependency>,
    /// Its image, if the project does not build it and its tag names no version, like `latest`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unversioned_image: Option<String>,
    /// Whether others depend on it, and all of them with `required: false`.
    #[serde(default)]
    pub is_optional: bool,
}

/// An entry of `depends_on`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dependency {
    /// The name of the service that comes first.
    pub service: String,
    /// Whether it must be healthy, and not only started.
    pub needs_health: bool,
    /// Whether `compose restart` of that service also restarts this one.
    pub shares_restarts: bool,
    /// Whether it must have ended with exit code 0.
    #[serde(default)]
    pub needs_completion: bool,
}

impl Outline {
    /// Reads a model from [`Program::resolve`](super::Program::resolve).
    pub fn from_model(model: &Model) -> Result<Self> {
        let mut dependents: BTreeMap<&String, Vec<&Edge>> = BTreeMap::new();
        for (name, edge) in model
            .services
            .values()
            .flat_map(|service| &service.depends_on)
        {
            dependents.entry(name).or_default().push(edge);
        }
        let mut programs = BTreeMap::new();
        let services = model.services.iter().map(|(name, service)| {
            let first = programs
                .entry(describe_program(name, service))
                .or_insert(name);
            let edges = dependents.remove(name).unwrap_or_default();
            Ok(Service {
                same_program_as: first.clone(),
                follows: list_followed(name, service, model),
                ..Service::new(name, service, model, &edges)?
            })
        });
        let name =
            |(key, resource): (&String, &Resource)| (key.clone(), resource.engine_name(key).into());
        let external = model
            .networks
            .iter()
            .filter(|(_, network)| network.external);
        let outline = Self {
            services: services.collect::<Result<_>>()?,
            name: model.name.clone(),
            volumes: model.volumes.iter().map(name).collect(),
            external_networks: external.map(name).collect(),
        };
        let mut names = HashSet::new();
        if let Some((_, member)) = outline.members().find(|(_, member)| !names.insert(*member)) {
            let message = format!("`{member}` is the name of a service and of a replica");
            return Err(Error::new(ErrorKind::Config, message).hint("Rename the service."));
        }
        Ok(outline)
    }

    /// Each member with its service.
    pub fn members(&self) -> impl Iterator<Item = (&Service, &str)> {
        let services = self.services.iter();
        services.flat_map(|it| it.members.iter().map(move |member| (it, member.as_str())))
    }

    /// The service of the member `suite`.
    pub fn service_of(&self, suite: &str) -> Option<&Service> {
        let found = self.members().find(|(_, member)| *member == suite);
        found.map(|(service, _)| service)
    }

    /// The services that `service` needs, also through others.
    pub fn list_dependencies(&self, service: &Service) -> Vec<&Service> {
        let mut found: Vec<&Service> = Vec::new();
        let mut pending: Vec<&Dependency> = service.dependencies.iter().collect();
        while let Some(dependency) = pending.pop() {
            let is_meant = |other: &&Service| other.name == dependency.service;
            if !found.iter().any(is_meant)
                && let Some(next) = self.services.iter().find(is_meant)
            {
                found.push(next);
                pending.extend(&next.dependencies);
            }
        }
        found
    }

    /// Whether `service` starts only after `job` has completed, also through others.
    pub fn waits_for(&self, service: &Service, job: &str) -> bool {
        let mut all = self.list_dependencies(service).into_iter().chain([service]);
        all.any(|waiting| {
            let mut dependencies = waiting.dependencies.iter();
            dependencies.any(|dependency| dependency.needs_completion && dependency.service == job)
        })
    }

    /// Adds the services and replicas that only `other` has.
    pub fn add_missing(&mut self, other: Self) {
        for mut service in other.services {
            service
                .members
                .retain(|member| self.service_of(member).is_none());
            match self
                .services
                .iter_mut()
                .find(|own| own.name == service.name)
            {
                Some(own) => own.members.extend(service.members),
                None => self.services.push(service),
            }
        }
    }

    /// Gives the first replica of each service the name that it has in `other`, so that it stays one member if
    /// the number of replicas changes.
    pub fn align_with(&mut self, other: &Self) {
        for service in &mut self.services {
            let same = other.services.iter().find(|same| same.name == service.name);
            let name = same.and_then(|same| same.members.first());
            if let Some((own, name)) = service.members.first_mut().zip(name) {
                own.clone_from(name);
            }
        }
    }
}

impl Service {
    /// `edges` are those by which other services depend on it.
    fn new(name: &str, service: &Definition, model: &Model, edges: &[&Edge]) -> Result<Self> {
        let members = match service.scale.or(service.deploy.replicas) {
            None | Some(1) => vec![name.to_owned()],
            Some(count @ ..=MOST_REPLICAS) => {
                (1..=count).map(|it| format!("{name}-{it}")).collect()
            }
            Some(count) => {
                let message = format!(
                    "the service `{name}` has {count} replicas, and the limit is {MOST_REPLICAS}"
                );
                return Err(Error::new(ErrorKind::Config, message));
            }
        };
        let (restart, _) = service.read_restart_policy();
        let check = service.healthcheck.as_ref();
        let check = check
            .filter(|check| !check.disable && check.test.first().is_none_or(|word| word != "NONE"));
        let has_ports = !service.ports.is_empty() || !service.expose.is_empty();
        let always_restarts = ["always", "unless-stopped", "any"].contains(&restart);
        let is_external = |key: &&String| {
            model
                .networks
                .get(*key)
                .is_some_and(|network| network.external)
        };
        let tcp_ports = service.ports.iter().filter(|port| port.protocol != "udp");
        let plain_volume_paths = list_plain_volume_paths(service, model);
        Ok(Self {
            name: name.to_owned(),
            members,
            lifetime: if edges.iter().any(|edge| edge.condition == COMPLETED) {
                Lifetime::OneShot
            } else if check.is_some() || has_ports || always_restarts {
                Lifetime::Server
            } else {
                Lifetime::Unknown
            },
            has_health_check: check.is_some(),
            restarts: !["no", "none"].contains(&restart),
            ready_seconds: ready_limit(check).as_secs(),
            network_mode: service.network_mode.clone(),
            external_networks: service
                .networks
                .keys()
                .filter(is_external)
                .cloned()
                .collect(),
            published_ports: tcp_ports
                .filter_map(|port| Some((port.published.as_str()?.into(), port.target.into())))
                .collect(),
            shares_host_processes: service.pid.as_deref() == Some("host"),
            forbids_restarts: service.restart.as_deref() == Some("no") || restart == "none",
            container_name: service.container_name.clone(),
            ports: read_ports(service),
            same_program_as: String::new(),
            follows: Vec::new(),
            writable_storage: read_writable_storage(service, model),
            has_writable_mount: has_writable_mount(service),
            has_plain_volume: !plain_volume_paths.is_empty(),
            other_file_systems: list_other_file_systems(service, model),
            plain_volume_paths,
            engine_sockets: find_engine_sockets(service),
            host_names: find_host_names(service, model),
            dependencies: read_dependencies(service),
            unversioned_image: find_unversioned_image(service, model),
            is_optional: !edges.is_empty() && edges.iter().all(|edge| edge.required == Some(false)),
        })
    }
}

fn find_unversioned_image(service: &Definition, model: &Model) -> Option<String> {
    let image = service.image.as_ref()?;
    // The port of a registry comes before the last slash. A digest counts as a version.
    let (_, tag) = image
        .rsplit('/')
        .next()?
        .split_once(':')
        .unwrap_or_default();
    let has_version = tag.contains(|letter: char| letter.is_ascii_digit());
    (!has_version && model.find_builder(image).is_none()).then(|| image.clone())
}

fn read_dependencies(service: &Definition) -> Vec<Dependency> {
    let describe = |(name, edge): (&String, &Edge)| Dependency {
        service: name.clone(),
        needs_health: edge.condition == "service_healthy",
        shares_restarts: edge.restart,
        needs_completion: edge.condition == COMPLETED,
    };
    service.depends_on.iter().map(describe).collect()
}

fn describe_program(name: &str, service: &Definition) -> String {
    let words = service.entrypoint.iter().chain(&service.command).flatten();
    let words: Vec<&str> = words
        .map(String::as_str)
        .filter(|word| *word != name)
        .collect();
    let command = words
        .join(" ")
        .replace(|letter: char| letter.is_ascii_digit(), "");
    json!([service.image, service.build, command]).to_string()
}

fn list_followed(name: &str, service: &Definition, model: &Model) -> Vec<String> {
    fn list_words<'a>(name: &str, service: &'a Definition) -> Vec<&'a str> {
        let parts = service.entrypoint.iter().chain(&service.command).flatten();
        let words = parts.flat_map(|part| part.split([' ', '=', ':']));
        words.filter(|word| *word != name).collect()
    }
    let own = list_words(name, service);
    let is_followed = |word: &&&str| {
        model.services.get(**word).is_some_and(|other| {
            other.image == service.image
                && json!(other.build) == json!(service.build)
                && list_words(word, other)
                    .iter()
                    .all(|word| own.contains(word))
        })
    };
    own.iter()
        .filter(is_followed)
        .map(ToString::to_string)
        .collect()
}

fn ready_limit(check: Option<&HealthCheck>) -> Duration {
    let Some(check) = check else {
        return LEAST_READY_LIMIT;
    };
    let time = |text: &Option<String>| parse_duration(text.as_ref()?).ok();
    let probe = time(&check.interval).unwrap_or(PROBE_DEFAULT);
    let probes = check.retries.unwrap_or(DEFAULT_RETRIES) + 1;
    let probing = probe.saturating_mul(probes.try_into().unwrap_or(u32::MAX));
    let limit = probing
        .saturating_add(time(&check.timeout).unwrap_or(PROBE_DEFAULT))
        .saturating_add(time(&check.start_period).unwrap_or_default());
    limit.clamp(Duration::from_secs(60), Duration::from_secs(3600))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn outline(services: &Value) -> Result<Outline> {
        Outline::from_model(&Model::from_json(json!({"services": services}))?)
    }

    #[test]
    fn replicas_are_numbered_and_a_service_without_any_has_no_member() {
        let services = json!({
            "a": {"deploy": {"replicas": 2}}, "b": {"scale": 1}, "c": {"scale": 0}, "d": {},
        });
        let outline = outline(&services).unwrap();
        let members: Vec<_> = outline.members().map(|(_, member)| member).collect();
        assert_eq!(members, ["a-1", "a-2", "b", "d"]);
        assert_eq!(outline.service_of("a-2").unwrap().name, "a");
    }

    #[test]
    fn image_is_unversioned_unless_it_has_a_number_or_is_built() {
        for (image, is_unversioned) in [
            ("app:latest", true),
            ("s3", true),
            ("registry:5000/app:main", true),
            ("registry:5000/app", true),
            ("postgres:16-alpine", false),
            ("app@sha256:0a1b", false),
            ("built", false),
        ] {
            let services = json!({"a": {"image": image}, "b": {"image": "built", "build": {}}});
            let found = outline(&services).unwrap().services[0]
                .unversioned_image
                .is_some();
            assert_eq!(found, is_unversioned, "{image}");
        }
    }

    #[test]
    fn replica_with_the_name_of_a_service_is_refused() {
        let error = outline(&json!({"a": {"scale": 2}, "a-2": {}})).unwrap_err();
        assert!(error.message.contains("`a-2`"), "{error}");
    }

    #[test]
    fn lifetime_follows_from_the_file() {
        let services = json!({
            "awaited": {"ports": [{"target": 1}]},
            "checked": {
                "healthcheck": {"test": ["CMD", "true"]},
                "depends_on": {"awaited": {"condition": "service_completed_successfully"}},
            },
            "restarted": {"restart": "unless-stopped"},
            "retried": {"restart": "on-failure:3", "healthcheck": {"disable": true}},
        });
        let services = outline(&services).unwrap().services;
        let found: Vec<_> = services
            .iter()
            .map(|it| (it.lifetime, it.restarts))
            .collect();
        let expected = [
            (Lifetime::OneShot, false),
            (Lifetime::Server, false),
            (Lifetime::Server, true),
            (Lifetime::Unknown, true),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn service_is_optional_only_if_nobody_requires_it() {
        let services = json!({
            "a": {"depends_on": {"cache": {"required": false}, "db": {"required": false}}},
            "b": {"depends_on": {"db": {"required": true}}},
            "cache": {},
            "db": {},
        });
        let services = outline(&services).unwrap().services;
        let found: Vec<bool> = services.iter().map(|service| service.is_optional).collect();
        assert_eq!(found, [false, false, true, false]);
    }

    #[test]
    fn slow_health_check_gets_its_time() {
        let check =
            json!({"interval": "1m30s", "timeout": "5s", "retries": 1, "start_period": "10s"});
        let check = serde_json::from_value(check).unwrap();
        assert_eq!(ready_limit(Some(&check)).as_secs(), 195);
    }
}
