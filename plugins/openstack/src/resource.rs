//! The kinds of resources that the driver creates, and how it finds them again.

use banquet_sdk::{Error, Identity, Orphan, Result, State};
use banquet_sdk_tools::provider::cloud::{self, labels};
use banquet_sdk_tools::provider::http::Method;
use banquet_system::encoding::url_component;
use serde_json::{Value, json};

use crate::api::{Api, NEUTRON, NOVA, Service, text};
use crate::mark;

/// Key of the state: the kind of resource whose request has no answer yet.
pub const PENDING: &str = "openstack_pending";

#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Kind {
    /// What people call it.
    pub noun: &'static str,
    /// Whether the members of a cluster share it.
    pub shared: bool,
    pub service: Service,
    path: &'static str,
    /// The key around it in JSON. A list has the key with an `s`.
    key: &'static str,
}

pub const SERVER: Kind = Kind::own("server", NOVA, "/servers", "server");
pub const PORT: Kind = Kind::own("port", NEUTRON, "/ports", "port");
pub const FLOATING_IP: Kind = Kind::own("floating IP", NEUTRON, "/floatingips", "floatingip");
pub const SECURITY_GROUP: Kind = Kind::own(
    "security group",
    NEUTRON,
    "/security-groups",
    "security_group",
)
.of_cluster();
pub const SERVER_GROUP: Kind =
    Kind::own("server group", NOVA, "/os-server-groups", "server_group").of_cluster();
pub const KEY_PAIR: Kind = Kind::own("key pair", NOVA, "/os-keypairs", "keypair").of_cluster();

/// In the order in which they can be removed.
pub const KINDS: [Kind; 6] = [
    SERVER,
    PORT,
    FLOATING_IP,
    SECURITY_GROUP,
    SERVER_GROUP,
    KEY_PAIR,
];

/// A resource of this kitchen project.
pub struct Resource {
    pub kind: Kind,
    pub owner: Identity,
    /// What the API says about it.
    pub facts: Value,
}

impl Kind {
    const fn own(
        noun: &'static str,
        service: Service,
        path: &'static str,
        key: &'static str,
    ) -> Self {
        Self {
            noun,
            shared: false,
            service,
            path,
            key,
        }
    }

    const fn of_cluster(self) -> Self {
        Self {
            shared: true,
            ..self
        }
    }

    pub fn path_of(self, id: &str) -> String {
        format!("{}/{}", self.path, url_component(id))
    }

    /// Who owns the resources of this kind that the instance of the call uses.
    pub fn owner(self, api: &Api<'_>) -> Identity {
        if self.shared {
            labels::shared(&api.cx.identity)
        } else {
            api.cx.identity.clone()
        }
    }

    /// All resources of this kind that the API lists for `query`, whoever made them.
    pub async fn list(self, api: &Api<'_>, query: &str) -> Result<Vec<Value>> {
        let (path, query) = match self {
            SERVER => ("/servers/detail", query.into()),
            // An administrator sees the resources of all projects.
            Self {
                service: NEUTRON, ..
            } => (
                self.path,
                format!("project_id={}&{query}", url_component(&api.tenant().await?)),
            ),
            _ => (self.path, query.into()),
        };
        api.list(self.service, path, &query, &format!("{}s", self.key))
            .await
    }

    /// Those of the kitchen project. The filter of the API only saves time: each one is checked here.
    pub async fn of_project(self, api: &Api<'_>, tag: Option<String>) -> Result<Vec<Resource>> {
        let project = &api.cx.identity.project;
        let tags: Vec<_> = tag
            .into_iter()
            .chain([mark::tag("project", project)])
            .collect();
        let query = if self == SERVER {
            format!("tags={}", url_component(&tags.join(",")))
        } else {
            String::new()
        };
        self.marked(api, &query).await
    }

    /// Those that the instance of the call uses, from any run.
    pub async fn of_instance(self, api: &Api<'_>) -> Result<Vec<Resource>> {
        let owner = self.owner(api);
        let mut found = match self {
            PORT | SECURITY_GROUP => {
                self.marked(api, &format!("name={}", mark::name(&owner)))
                    .await?
            }
            _ => {
                self.of_project(api, Some(mark::tag("instance", &owner.instance)))
                    .await?
            }
        };
        found.retain(|it| {
            it.owner.instance == owner.instance
                && (!self.shared || it.owner.cluster == owner.cluster)
        });
        Ok(found)
    }

    async fn marked(self, api: &Api<'_>, query: &str) -> Result<Vec<Resource>> {
        let listed = self.list(api, query).await?.into_iter().filter_map(|item| {
            let facts = item.get(self.key).cloned().unwrap_or(item);
            let owner = match self {
                SERVER => labels::owner(|key| facts["metadata"][key].as_str()),
                Self {
                    service: NEUTRON, ..
                } => mark::owner(text(&facts["description"])),
                _ => mark::owner(text(&facts["name"])),
            };
            Some(Resource {
                kind: self,
                owner: owner?,
                facts,
            })
        });
        Ok(listed
            .filter(|it| it.owner.project == api.cx.identity.project)
            .collect())
    }

    /// A resource of the instance that has the value of `fields` under `key`, or else a new one.
    pub async fn find_or_create(
        self,
        api: &Api<'_>,
        state: &mut State,
        key: &str,
        fields: Value,
    ) -> Result<Value> {
        let mut existing = self.of_instance(api).await?.into_iter();
        match existing.find(|it| it.facts[key] == fields[key]) {
            Some(found) => Ok(found.facts),
            None => self.create(api, state, fields).await,
        }
    }

    /// Creates a resource, after the state has the intent. Returns what the API says about it.
    pub async fn create(
        self,
        api: &Api<'_>,
        state: &mut State,
        mut fields: Value,
    ) -> Result<Value> {
        let owner = self.owner(api);
        if self.service == NEUTRON {
            fields["description"] = mark::of(&owner).into();
        }
        // Nova wants the hints beside the server, not in it.
        let hints = fields
            .as_object_mut()
            .and_then(|it| it.remove("os:scheduler_hints"));
        let mut body = json!({self.key: fields});
        if let Some(hints) = hints {
            body["os:scheduler_hints"] = hints;
        }
        state.set(PENDING, self.noun);
        state.checkpoint()?;
        api.cx.note(format!("creating the {}", self.noun)).await;
        let made = match api.post(self.service, self.path, &body).await {
            Err(error) if error.lost => {
                let same = |it: &Value| {
                    ["name", "network_id"]
                        .iter()
                        .all(|key| it[key] == fields[key])
                };
                Ok(self.appears(api, &same).await?.ok_or(error)?)
            }
            answer => answer.map(|it| it[self.key].clone()),
        };
        state.remove(PENDING);
        let made = made?;
        if !made.is_object() {
            return Err(Error::machine(format!(
                "the answer of OpenStack has no {}",
                self.noun
            )));
        }
        if self.service == NEUTRON {
            // Tags are for people. A cloud without that extension refuses them, which does no harm.
            let path = format!("{}/tags", self.path_of(text(&made["id"])));
            api.ask(
                Method::PUT,
                NEUTRON,
                &path,
                Some(&json!({"tags": mark::tags(&owner)})),
            )
            .await?;
        }
        Ok(made)
    }

    /// Waits a while for a resource whose request got no answer.
    pub async fn appears(
        self,
        api: &Api<'_>,
        wanted: &(dyn Fn(&Value) -> bool + Sync),
    ) -> Result<Option<Value>> {
        let find = || async {
            Ok(self
                .of_instance(api)
                .await?
                .into_iter()
                .map(|it| it.facts)
                .find(wanted))
        };
        cloud::appears(api.cx, api.settings.consistency_wait(), find).await
    }
}

/// Gives the cloud time to finish the request during which an earlier call was stopped.
pub async fn await_pending(api: &Api<'_>, state: &mut State) -> Result<()> {
    if let Some(kind) = KINDS.iter().find(|it| state.str(PENDING) == Some(it.noun)) {
        api.cx
            .note(format!(
                "waiting for the {} that an earlier run asked for",
                kind.noun
            ))
            .await;
        kind.appears(api, &|_| true).await?;
        state.remove(PENDING);
    }
    Ok(())
}

impl Resource {
    pub fn id(&self) -> &str {
        text(&self.facts[if self.kind == KEY_PAIR { "name" } else { "id" }])
    }

    pub fn orphan(&self) -> Orphan {
        let created = self
            .facts
            .get("created")
            .unwrap_or(&self.facts["created_at"]);
        let created = text(created).parse::<jiff::Timestamp>().ok();
        Orphan {
            age: created.and_then(|it| {
                jiff::Timestamp::now()
                    .duration_since(it)
                    .as_secs()
                    .try_into()
                    .ok()
            }),
            names: vec![self.id().into()],
            ..Orphan::new(
                self.owner.clone(),
                format!("{} {}", self.kind.noun, self.id()),
            )
        }
    }
}
