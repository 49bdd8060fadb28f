//! Makes a copy of a resolved Compose model that shares no name and no host port with any other.
//!
//! An override file could not do this: each replica becomes a service of its own, so that it has its
//! own labels and can be created or upgraded alone.

use std::collections::{BTreeMap, HashMap};

use banquet_sdk::Identity;
use banquet_stack::compose::{Outline, Service, find_service_of_container};
use serde_json::{Map, Value, json};

use crate::containers::labels;
use crate::containers::labels::{Origin, SERVICE_TAG_PREFIX};

/// The name of the Compose project of a cluster. It is the same in every run, so `destroy` finds the
/// project without a state.
pub fn project_name(identity: &Identity) -> String {
    let cluster = identity.cluster.as_ref().unwrap_or(&identity.instance);
    let any_run = Identity {
        run: String::new(),
        ..identity.clone()
    };
    labels::network_name(cluster, &any_run).to_ascii_lowercase()
}

pub fn container_name(identity: &Identity, suite: &str) -> String {
    format!("{}-{suite}", project_name(identity))
}

/// The name on the engine of the network or volume `name`.
pub fn resource_name(identity: &Identity, name: &str) -> String {
    format!("{}_{name}", project_name(identity))
}

/// Compose replaces variables in every text of the model.
pub fn escape(text: &str) -> String {
    text.replace('$', "$$")
}

pub fn unescape(text: &str) -> String {
    text.replace("$$", "$")
}

pub fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}

pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub struct Isolation<'a> {
    pub model: &'a Value,
    pub outline: &'a Outline,
    /// That of any member, with the run that has created the cluster.
    pub identity: &'a Identity,
    /// The instance of each member. Other services are left out.
    pub instances: &'a BTreeMap<String, String>,
}

impl Isolation<'_> {
    pub fn apply(&self) -> Value {
        let mut copy = self.model.clone();
        copy["name"] = project_name(self.identity).into();
        let members = self.outline.members();
        let members = members.filter(|(_, member)| self.instances.contains_key(*member));
        copy["services"] = members
            .map(|(service, member)| (member, self.member(service, member)))
            .collect();
        for kind in ["networks", "volumes"] {
            let resources = copy.get_mut(kind).and_then(Value::as_object_mut);
            for (name, resource) in resources.into_iter().flatten() {
                self.isolate_resource(name, resource);
            }
        }
        copy
    }

    fn isolate_resource(&self, name: &str, resource: &mut Value) {
        if resource["external"] == true {
            return;
        }
        resource["name"] = resource_name(self.identity, name).into();
        add_labels(resource, labels::of_cluster(self.identity));
        if let Some(options) = resource
            .get_mut("driver_opts")
            .and_then(Value::as_object_mut)
        {
            options.remove("com.docker.network.bridge.name");
        }
    }

    fn member(&self, service: &Service, member: &str) -> Value {
        let original = &self.model["services"][&service.name];
        let mut copy = original.clone();
        if let Some(keys) = copy.as_object_mut() {
            keys.retain(|key, _| {
                !["ports", "profiles", "scale", "develop"].contains(&key.as_str())
            });
        }
        if let Some(deploy) = copy.get_mut("deploy").and_then(Value::as_object_mut) {
            deploy.remove("replicas");
        }
        let identity = Identity {
            instance: self.instances[member].clone(),
            suite: member.to_owned(),
            ..self.identity.clone()
        };
        let name = container_name(self.identity, member);
        add_labels(&mut copy, labels::of_container(&identity, &name));
        copy["container_name"] = name.into();
        expose_ports(original, &mut copy);
        self.add_aliases(service, member, &mut copy);
        self.redirect_references(&mut copy);
        self.share_pre_start(service, member, &mut copy);
        self.rename_image(&service.name, &mut copy);
        self.rename_other_images(&mut copy);
        copy
    }

    /// The names under which the container would be known without isolation.
    fn add_aliases(&self, service: &Service, member: &str, copy: &mut Value) {
        let number = service
            .members
            .iter()
            .position(|it| it == member)
            .unwrap_or(0)
            + 1;
        let project = self.model["name"].as_str().unwrap_or_default();
        let default = format!("{project}-{}-{number}", service.name);
        let written = self.model["services"][&service.name]["container_name"].as_str();
        let names = [service.name.as_str(), written.unwrap_or(&default)];
        let networks = copy.get_mut("networks").and_then(Value::as_object_mut);
        for (network, attachment) in networks.into_iter().flatten() {
            // On a network that others use, these names would draw their traffic.
            if !service.external_networks.contains(network) {
                let aliases = items(&attachment["aliases"]).filter_map(Value::as_str);
                let short: Vec<&str> = aliases.chain(names).collect();
                let mut all: Vec<String> = short.iter().map(|name| (*name).to_owned()).collect();
                // The engine also resolves NAME.NETWORK, and the copy's network has another name.
                if let Some(domain) = self.model["networks"][network]["name"].as_str() {
                    let host_name = self.model["services"][&service.name]["hostname"].as_str();
                    let hosts = short.into_iter().chain(host_name);
                    all.extend(hosts.map(|name| format!("{name}.{domain}")));
                }
                attachment["aliases"] = all.into();
            }
        }
    }

    /// The members of the service `name`.
    fn members_of(&self, name: &str) -> Vec<&str> {
        let members = self.outline.members();
        members
            .filter(|(service, member)| {
                service.name == name && self.instances.contains_key(*member)
            })
            .map(|(_, member)| member)
            .collect()
    }

    /// The first member of `service:NAME`, or of `container:NAME` if the project has that container.
    fn referenced_member(&self, kind: &str, name: &str) -> Option<&str> {
        let (service, index) = match kind {
            "service" => (name, 0),
            "container" => find_service_of_container(self.model, name)?,
            _ => return None,
        };
        self.members_of(service).get(index).copied()
    }

    /// Compose runs `pre_start` once for all replicas, so the first one has it, and the others wait.
    fn share_pre_start(&self, service: &Service, member: &str, copy: &mut Value) {
        if let Some(first) = service.members.first().filter(|first| *first != member)
            && self.instances.contains_key(first)
            && let Some(keys) = copy.as_object_mut()
            && keys.remove("pre_start").is_some()
        {
            copy["depends_on"][first] = json!({"condition": "service_started"});
        }
    }

    fn redirect_references(&self, copy: &mut Value) {
        if let Some(dependencies) = copy.get_mut("depends_on") {
            let redirected = entries(dependencies).flat_map(|(name, condition)| {
                self.members_of(name)
                    .into_iter()
                    .map(|member| (member, condition.clone()))
            });
            *dependencies = redirected.collect();
        }
        if let Some(links) = copy.get_mut("links") {
            let redirected = items(links).filter_map(Value::as_str).flat_map(|link| {
                let (name, alias) = link.split_once(':').unwrap_or((link, link));
                self.members_of(name)
                    .into_iter()
                    .map(move |member| format!("{member}:{alias}"))
            });
            *links = redirected.collect();
        }
        for key in ["network_mode", "pid", "ipc"] {
            let reference = copy[key].as_str().and_then(|it| it.split_once(':'));
            if let Some(member) =
                reference.and_then(|(kind, name)| self.referenced_member(kind, name))
            {
                copy[key] = format!("service:{member}").into();
            }
        }
        let sources = copy.get_mut("volumes_from").and_then(Value::as_array_mut);
        for source in sources.into_iter().flatten() {
            let text = source.as_str().unwrap_or_default();
            let (kind, rest) = text
                .strip_prefix("container:")
                .map_or(("service", text), |it| ("container", it));
            let (name, mode) = rest.split_at(rest.find(':').unwrap_or(rest.len()));
            if let Some(member) = self.referenced_member(kind, name) {
                *source = format!("{member}{mode}").into();
            }
        }
    }

    /// A build must not move a tag that the user's own project or another copy runs. Services that
    /// only name the image of another service's build get that build too.
    fn rename_image(&self, name: &str, copy: &mut Value) {
        let builder = match copy["image"].as_str() {
            _ if copy["build"].is_object() => Some(name),
            image => image.and_then(|image| find_builder(self.model, image)),
        };
        let Some(builder) = builder else {
            return;
        };
        let mut build = self.model["services"][builder]["build"].clone();
        let hash = self.hash_recipe(builder);
        if let Some(keys) = build.as_object_mut() {
            keys.remove("tags");
        }
        let contexts = build
            .get_mut("additional_contexts")
            .and_then(Value::as_object_mut);
        for context in contexts.into_iter().flat_map(Map::values_mut) {
            let reference = context.as_str().and_then(|it| it.split_once(':'));
            if let Some(member) =
                reference.and_then(|(kind, name)| self.referenced_member(kind, name))
            {
                *context = format!("service:{member}").into();
            }
        }
        copy["image"] = self.name_image(builder).into();
        let origin = Origin {
            project: self.identity.project.clone(),
            platform: None,
            source: hash.clone(),
            recipe: Some(hash),
        };
        add_labels(&mut build, labels::of_image(&origin));
        copy["build"] = build;
        copy["pull_policy"] = "never".into();
    }

    /// Hooks and mounts can name a built image too.
    fn rename_other_images(&self, copy: &mut Value) {
        for (list, key) in [("pre_start", "image"), ("volumes", "source")] {
            for item in copy
                .get_mut(list)
                .and_then(Value::as_array_mut)
                .into_iter()
                .flatten()
            {
                if (key == "image" || item["type"] == "image")
                    && let Some(builder) = item[key]
                        .as_str()
                        .and_then(|image| find_builder(self.model, image))
                {
                    item[key] = self.name_image(builder).into();
                }
            }
        }
    }

    fn name_image(&self, builder: &str) -> String {
        let repository = labels::repository(&self.identity.project);
        let name = labels::host_name(builder);
        format!(
            "{repository}:{SERVICE_TAG_PREFIX}{name}-{}",
            self.hash_recipe(builder)
        )
    }

    fn hash_recipe(&self, builder: &str) -> String {
        let service = &self.model["services"][builder];
        let recipe = json!([service["build"], service["platform"]]).to_string();
        blake3::hash(recipe.as_bytes()).to_hex()[..16].to_owned()
    }
}

/// The service whose build makes `image`. Without a name, Compose calls an image `PROJECT-SERVICE`.
fn find_builder<'a>(model: &'a Value, image: &str) -> Option<&'a str> {
    let project = model["name"].as_str().unwrap_or_default();
    let (builder, _) = entries(&model["services"]).find(|(name, service)| {
        let default = format!("{project}-{name}");
        let own = service["image"].as_str().unwrap_or(&default);
        service["build"].is_object()
            && own.trim_end_matches(":latest") == image.trim_end_matches(":latest")
    })?;
    Some(builder)
}

/// Proxies such as Traefik find the port of a service among its exposed ones.
fn expose_ports(original: &Value, copy: &mut Value) {
    let published = items(&original["ports"]).map(|port| {
        let protocol = port["protocol"].as_str().unwrap_or("tcp");
        Value::from(format!("{}/{protocol}", port["target"]))
    });
    let mut exposed: Vec<Value> = items(&original["expose"]).cloned().collect();
    for port in published {
        if !exposed.contains(&port) {
            exposed.push(port);
        }
    }
    // The engine refuses exposed ports on a shared network stack.
    let is_shared = original["network_mode"]
        .as_str()
        .is_some_and(|mode| mode.contains(':'));
    if !exposed.is_empty() && !is_shared {
        copy["expose"] = exposed.into();
    }
}

fn add_labels(target: &mut Value, labels: HashMap<String, String>) {
    for (label, value) in BTreeMap::from_iter(labels) {
        target["labels"][label] = escape(&value).into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity(project: &str) -> Identity {
        Identity {
            project: project.into(),
            cluster: Some("Failover-compose".into()),
            instance: "any".into(),
            suite: "any".into(),
            platform: "compose".into(),
            run: "r1".into(),
        }
    }

    fn isolate(model: &Value, project: &str) -> Value {
        let outline = Outline::from_model(model).unwrap();
        let members = outline
            .members()
            .map(|(_, it)| (it.to_owned(), format!("i-{it}")));
        Isolation {
            model,
            outline: &outline,
            identity: &identity(project),
            instances: &members.collect(),
        }
        .apply()
    }

    #[test]
    fn copies_share_only_external_resources() {
        let model = json!({
            "name": "shop",
            "services": {"db": {
                "container_name": "shop-db",
                "ports": [{"target": 5432, "published": "5432", "protocol": "tcp"}],
                "networks": {"default": null, "outside": null},
            }},
            "networks": {"default": {"name": "fixed"}, "outside": {"name": "lan", "external": true}},
            "volumes": {"data": {"name": "fixed"}, "kept": {"name": "kept", "external": true}},
        });
        let (first, second) = (isolate(&model, "p1"), isolate(&model, "p2"));
        for pointer in [
            "/name",
            "/services/db/container_name",
            "/networks/default/name",
            "/volumes/data/name",
        ] {
            assert_ne!(first.pointer(pointer), second.pointer(pointer), "{pointer}");
        }
        assert_eq!(first["volumes"]["kept"], model["volumes"]["kept"]);
        assert_eq!(first["networks"]["outside"], model["networks"]["outside"]);
        let db = &first["services"]["db"];
        assert_eq!(
            (&db["ports"], &db["expose"]),
            (&Value::Null, &json!(["5432/tcp"]))
        );
        assert_eq!(
            db["networks"],
            json!({"default": {"aliases": ["db", "shop-db", "db.fixed", "shop-db.fixed"]}, "outside": null})
        );
        assert_eq!(db["labels"]["org.banquet.instance"], "i-db");
    }

    #[test]
    fn references_follow_replicas_and_container_names() {
        let model = json!({"name": "shop", "services": {
            "web": {"deploy": {"replicas": 2}},
            "db": {"container_name": "shop-db"},
            "off": {"scale": 0},
            "lb": {
                "depends_on": {"web": {"condition": "service_healthy"}, "off": {}},
                "links": ["web:backend"],
                "network_mode": "container:shop-db",
                "pid": "service:web",
                "ipc": "container:foreign",
                "volumes_from": ["web:ro", "container:shop-db", "container:foreign"],
            },
        }});
        let lb = &isolate(&model, "p")["services"]["lb"];
        let dependencies: Vec<_> = entries(&lb["depends_on"]).map(|(name, _)| name).collect();
        assert_eq!(dependencies, ["web-1", "web-2"]);
        assert_eq!(lb["links"], json!(["web-1:backend", "web-2:backend"]));
        let shared = json!([lb["network_mode"], lb["pid"], lb["ipc"]]);
        assert_eq!(
            shared,
            json!(["service:db", "service:web-1", "container:foreign"])
        );
        assert_eq!(
            lb["volumes_from"],
            json!(["web-1:ro", "db", "container:foreign"])
        );
    }

    #[test]
    fn build_does_not_move_the_users_tag() {
        let model = json!({"services": {
            "builder": {"image": "shop:latest", "build": {"context": "/a", "tags": ["shop:1"]}},
            "user": {"image": "shop:latest"},
            "other": {"image": "redis"},
        }});
        let services = &isolate(&model, "p")["services"];
        assert!(labels::is_service_image(
            services["builder"]["image"].as_str().unwrap()
        ));
        assert_eq!(services["builder"]["build"]["tags"], Value::Null);
        assert_eq!(services["user"]["image"], services["builder"]["image"]);
        assert_eq!(services["other"]["image"], "redis");
    }
}
