//! Makes a copy of a resolved Compose model that shares no name and no host port with any other.
//!
//! An override file could not do this: each replica becomes a service of its own, so that it has its
//! own labels and can be created or upgraded alone.

use std::collections::{BTreeMap, HashMap};

use banquet_sdk::Identity;
use banquet_stack::compose::model::{Definition, Edge, Model, Named};
use banquet_stack::compose::{Outline, Service};
use serde_json::{Value, json};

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

/// The facts from which the tag of a built image follows.
#[derive(Clone, Copy)]
pub enum Tagging {
    /// The clusters of a project share the image.
    Recipe,
    /// The containerd store forgets an image whose tag another cluster moves, and an upgrade must inspect it.
    ClusterAndRecipe,
    /// A build of any release moves the tag, as on a server.
    Name,
}

pub struct Isolation<'a> {
    /// Services without an instance in its extension are left out.
    pub model: &'a Model,
    pub outline: &'a Outline,
    /// That of any member, with the run that has created the cluster.
    pub identity: &'a Identity,
    pub tagging: Tagging,
}

impl Isolation<'_> {
    pub fn apply(&self) -> Model {
        let mut copy = self.model.clone();
        copy.name = project_name(self.identity);
        copy.services = self
            .list_members()
            .map(|(service, member)| (member.into(), self.member(service, member)))
            .collect();
        for (name, resource) in copy.networks.iter_mut().chain(&mut copy.volumes) {
            if !resource.external {
                resource.name = resource_name(self.identity, name);
                add_labels(&mut resource.labels, labels::of_cluster(self.identity));
                resource
                    .driver_opts
                    .shift_remove("com.docker.network.bridge.name");
            }
        }
        copy
    }

    fn list_members(&self) -> impl Iterator<Item = (&Service, &str)> {
        let members = self.outline.members();
        members.filter(|(_, member)| self.model.kitchen.instances.contains_key(*member))
    }

    fn member(&self, service: &Service, member: &str) -> Definition {
        let mut copy = self.model.services[&service.name].clone();
        copy.remove_replicas();
        copy.profiles.clear();
        copy.develop = None;
        let identity = Identity {
            instance: self.model.kitchen.instances[member].clone(),
            suite: member.to_owned(),
            ..self.identity.clone()
        };
        let name = container_name(self.identity, member);
        add_labels(&mut copy.labels, labels::of_container(&identity, &name));
        self.add_aliases(service, member, &mut copy);
        copy.container_name = Some(name);
        expose_ports(&mut copy);
        self.redirect_references(&mut copy);
        self.share_pre_start(service, member, &mut copy);
        self.rename_image(&service.name, &mut copy);
        self.rename_other_images(&mut copy);
        copy
    }

    /// The names under which the container would be known without isolation.
    fn add_aliases(&self, service: &Service, member: &str, copy: &mut Definition) {
        let index = service.members.iter().position(|other| other == member);
        let default = format!(
            "{}-{}-{}",
            self.model.name,
            service.name,
            index.unwrap_or(0) + 1
        );
        let names = [
            service.name.clone(),
            copy.container_name.clone().unwrap_or(default),
        ];
        for (key, attachment) in &mut copy.networks {
            // On a network that others use, these names would draw their traffic.
            if service.external_networks.contains(key) {
                continue;
            }
            let aliases = &mut attachment.get_or_insert_default().aliases;
            aliases.extend(names.clone());
            // The engine also resolves NAME.NETWORK, and the copy's network has another name.
            if let Some(network) = self.model.networks.get(key) {
                let hosts = aliases.clone().into_iter().chain(copy.hostname.clone());
                aliases.extend(hosts.map(|name| format!("{name}.{}", network.name)));
            }
        }
    }

    /// The members of the service `name`.
    fn members_of(&self, name: &str) -> Vec<&str> {
        let members = self
            .list_members()
            .filter(|(service, _)| service.name == name);
        members.map(|(_, member)| member).collect()
    }

    /// The first member of `service:NAME`, or of `container:NAME` if the project has that container.
    fn referenced_member(&self, kind: &str, name: &str) -> Option<&str> {
        let (service, index) = match kind {
            "service" => (name, 0),
            "container" => self.model.find_service_of_container(name)?,
            _ => return None,
        };
        self.members_of(service).get(index).copied()
    }

    fn redirect_reference(&self, reference: &mut String) {
        let parts = reference.split_once(':');
        if let Some(member) = parts.and_then(|(kind, name)| self.referenced_member(kind, name)) {
            *reference = format!("service:{member}");
        }
    }

    /// Compose runs `pre_start` once for all replicas, so the first one has it, and the others wait.
    fn share_pre_start(&self, service: &Service, member: &str, copy: &mut Definition) {
        if let Some(first) = service.members.first().filter(|first| *first != member)
            && self.model.kitchen.instances.contains_key(first)
            && !copy.pre_start.is_empty()
        {
            copy.pre_start.clear();
            let edge = Edge {
                condition: "service_started".into(),
                ..Edge::default()
            };
            copy.depends_on.insert(first.clone(), edge);
        }
    }

    fn redirect_references(&self, copy: &mut Definition) {
        for (name, edge) in std::mem::take(&mut copy.depends_on) {
            let members = self.members_of(&name).into_iter();
            copy.depends_on
                .extend(members.map(|member| (member.into(), edge.clone())));
        }
        for link in std::mem::take(&mut copy.links) {
            let (name, alias) = link.split_once(':').unwrap_or((&link, &link));
            let members = self.members_of(name).into_iter();
            copy.links
                .extend(members.map(|member| format!("{member}:{alias}")));
        }
        for mode in [&mut copy.network_mode, &mut copy.pid, &mut copy.ipc]
            .into_iter()
            .flatten()
        {
            self.redirect_reference(mode);
        }
        for source in &mut copy.volumes_from {
            let (kind, rest) = match source.strip_prefix("container:") {
                Some(rest) => ("container", rest),
                None => ("service", source.as_str()),
            };
            let (name, mode) = rest.split_at(rest.find(':').unwrap_or(rest.len()));
            if let Some(member) = self.referenced_member(kind, name) {
                *source = format!("{member}{mode}");
            }
        }
    }

    /// A build must not move a tag that the user's own project or another copy runs. Services that
    /// only name the image of another service's build get that build too.
    fn rename_image(&self, name: &str, copy: &mut Definition) {
        let builder = match &copy.image {
            _ if copy.build.is_some() => Some(name),
            image => image
                .as_ref()
                .and_then(|image| self.model.find_builder(image)),
        };
        let Some(builder) = builder else {
            return;
        };
        let mut build = self.model.services[builder]
            .build
            .clone()
            .unwrap_or_default();
        build.tags.clear();
        for context in build.additional_contexts.values_mut() {
            self.redirect_reference(context);
        }
        let hash = self.hash_tag(builder);
        let origin = Origin {
            project: self.identity.project.clone(),
            platform: None,
            source: hash.clone(),
            recipe: Some(hash),
        };
        add_labels(&mut build.labels, labels::of_image(&origin));
        copy.image = Some(self.name_image(builder));
        copy.build = Some(build);
        if copy.pull_policy.as_deref() != Some("build") {
            copy.pull_policy = Some("never".into());
        }
    }

    /// Hooks and mounts can name a built image too.
    fn rename_other_images(&self, copy: &mut Definition) {
        let of_hooks = copy
            .pre_start
            .iter_mut()
            .filter_map(|hook| hook.image.as_mut());
        let mounts = copy
            .volumes
            .iter_mut()
            .filter(|mount| mount.kind == "image");
        for image in of_hooks.chain(mounts.map(|mount| &mut mount.source)) {
            if let Some(builder) = self.model.find_builder(image) {
                *image = self.name_image(builder);
            }
        }
    }

    fn name_image(&self, builder: &str) -> String {
        let repository = labels::repository(&self.identity.project);
        let name = labels::host_name(builder);
        format!(
            "{repository}:{SERVICE_TAG_PREFIX}{name}-{}",
            self.hash_tag(builder)
        )
    }

    fn hash_tag(&self, builder: &str) -> String {
        let service = &self.model.services[builder];
        let cluster = project_name(self.identity);
        let facts = match self.tagging {
            Tagging::Recipe => json!([service.build, service.platform]),
            Tagging::ClusterAndRecipe => json!([cluster, service.build, service.platform]),
            Tagging::Name => json!([cluster, service.image]),
        };
        blake3::hash(facts.to_string().as_bytes()).to_hex()[..16].to_owned()
    }
}

/// Replaces `ports` by `expose`. Proxies such as Traefik find the port of a service there.
fn expose_ports(copy: &mut Definition) {
    // The engine refuses exposed ports on a shared network stack.
    let is_shared = copy
        .network_mode
        .as_ref()
        .is_some_and(|mode| mode.contains(':'));
    for port in std::mem::take(&mut copy.ports) {
        let protocol = if port.protocol.is_empty() {
            "tcp"
        } else {
            &port.protocol
        };
        let exposed = Value::from(format!("{}/{protocol}", port.target));
        if !is_shared && !copy.expose.contains(&exposed) {
            copy.expose.push(exposed);
        }
    }
}

fn add_labels(target: &mut Named<String>, labels: HashMap<String, String>) {
    target.extend(BTreeMap::from_iter(labels));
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
        let mut model = Model::from_json(model.clone()).unwrap();
        let outline = Outline::from_model(&model).unwrap();
        let members = outline
            .members()
            .map(|(_, member)| (member.to_owned(), format!("i-{member}")));
        model.kitchen.instances = members.collect();
        let isolation = Isolation {
            model: &model,
            outline: &outline,
            identity: &identity(project),
            tagging: Tagging::Recipe,
        };
        isolation.apply().to_json()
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
        let dependencies: Vec<_> = lb["depends_on"].as_object().unwrap().keys().collect();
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
