//! Allows, changes or refuses one request.

use banquet_sdk::Error;
use hyper::Uri;
use serde_json::{Map, Value, json};

use super::cluster::GuardedCluster;
use super::route::{Kind, Route};
use crate::compose::explain::PROJECT_LABEL;
use crate::compose::isolation::project_name;
use crate::containers::labels;
use crate::engine::client::Engine;
use crate::engine::client_config::{field, text};

/// Buildx needs these to use a builder that runs in a container.
const BUILDER_ACTIONS: [&str; 3] = ["archive", "exec", "start"];
pub const WAY_TO_COPY: &str = "To act on the copy, call `docker compose` from the test's PATH, without `-p` or a login shell.";

/// The reason why a request does not reach the engine.
#[derive(Debug, thiserror::Error)]
pub enum Denial {
    #[error("the kitchen refuses to {deed}. {advice}")]
    Refused { deed: String, advice: String },
    #[error("the kitchen cannot pass the request on to the engine: {0}")]
    Failed(#[from] Error),
}

impl Denial {
    /// `entry` is what the key `shared` must list to allow `deed`.
    pub fn unless_shared(deed: String, entry: &str) -> Self {
        let advice =
            format!("To allow that, write `shared: [{entry}]` in `compose` of kitchen.yml.");
        Self::Refused { deed, advice }
    }

    /// For a request that concerns the user's own project. Most of these were meant for the copy.
    pub fn for_original(deed: String, entry: &str) -> Self {
        let advice = format!(
            "{WAY_TO_COPY} To let the test change the original, write `shared: [{entry}]` in `compose` of kitchen.yml."
        );
        Self::Refused { deed, advice }
    }
}

pub struct Rules<'a> {
    pub cluster: &'a GuardedCluster,
    pub engine: &'a Engine,
    /// The name of the cluster's Compose project. It is also the value of the label that marks what the test makes.
    pub copy_name: String,
}

impl<'a> Rules<'a> {
    pub fn new(cluster: &'a GuardedCluster, engine: &'a Engine) -> Self {
        Self {
            cluster,
            engine,
            copy_name: project_name(&cluster.cx.identity),
        }
    }

    /// `body` is an object if the route [has one](Route::has_body).
    pub async fn review(
        &self,
        route: &Route,
        uri: &mut Uri,
        body: &mut Value,
    ) -> Result<(), Denial> {
        match route {
            Route::Other | Route::Describe | Route::PruneBuildCache => {}
            Route::Prune => {
                // A wrapper has limited the prune of an upgrade to the copy.
                let [of_copy, of_test] =
                    [PROJECT_LABEL, labels::TEST].map(|key| format!("{key}={}", self.copy_name));
                let has_copy = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
                    .any(|(_, value)| value.contains(&of_copy));
                *uri = add_label_filter(uri, if has_copy { &of_copy } else { &of_test })?;
            }
            Route::Create(Kind::Container)
                if self.cluster.project.would_adopt(field(body, "Labels")) =>
            {
                let name = &self.cluster.project.name;
                if !self.read_policy()?.lists(&[name]) {
                    let deed = format!("create a container of your own project {name}");
                    return Err(Denial::for_original(deed, name));
                }
            }
            Route::Create(kind) => {
                // What the test makes must not be in that list.
                self.cluster.look_first(self.engine).await?;
                match kind {
                    Kind::Container => self.review_container(body).await?,
                    Kind::Volume => self.review_volume(body)?,
                    Kind::Network => {}
                }
                field_mut(body, "Labels")[labels::TEST] = self.copy_name.as_str().into();
            }
            Route::Attach { network } => {
                let container = text(body, "Container").unwrap_or_default();
                self.require_own(Kind::Network, network, "change").await?;
                self.require_own(Kind::Container, container, "change the networks of")
                    .await?;
            }
            Route::Change { kind, name, action } => {
                if let Some(foreign) = self.find_foreign(*kind, name).await?
                    && !(foreign.is_builder && BUILDER_ACTIONS.contains(&action.as_str()))
                {
                    return Err(foreign.refuse(describe_action(action)));
                }
            }
        }
        Ok(())
    }

    /// `verb` says what the request would do to the object.
    pub async fn require_own(&self, kind: Kind, name: &str, verb: &str) -> Result<(), Denial> {
        match self.find_foreign(kind, name).await? {
            Some(foreign) => Err(foreign.refuse(verb)),
            None => Ok(()),
        }
    }
}

fn describe_action(action: &str) -> &str {
    match action {
        "archive" => "copy files into",
        "attach" => "attach to",
        "exec" => "run a command in",
        verb => verb,
    }
}

/// The object below `key`, which is added if it is missing. Like the engine, it ignores the case of keys.
fn field_mut<'a>(object: &'a mut Value, key: &str) -> &'a mut Value {
    let mut keys = object.as_object().into_iter().flat_map(Map::keys);
    let written = keys.rfind(|other| other.eq_ignore_ascii_case(key)).cloned();
    let value = &mut object[written.as_deref().unwrap_or(key)];
    if !value.is_object() {
        *value = json!({});
    }
    value
}

/// The engine removes only what has all labels of the filter. Clients write them as a list or as the keys of a map.
fn add_label_filter(uri: &Uri, label: &str) -> Result<Uri, Error> {
    let mut filters = Map::new();
    let mut query = form_urlencoded::Serializer::new(String::new());
    for (name, value) in form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()) {
        if name != "filters" {
            query.append_pair(&name, &value);
        } else if !value.is_empty() {
            let parsed: Option<_> = serde_json::from_str(&value).map_err(std::io::Error::from)?;
            filters = parsed.unwrap_or_default();
        }
    }
    let has_lists = filters.values().any(Value::is_array);
    let empty = if has_lists { json!([]) } else { json!({}) };
    match filters.entry("label").or_insert(empty) {
        Value::Array(list) => list.push(label.into()),
        Value::Object(map) => drop(map.insert(label.into(), true.into())),
        other => *other = json!({ label: true }),
    }
    query.append_pair("filters", &Value::Object(filters).to_string());
    let target = format!("{}?{}", uri.path(), query.finish());
    Ok(target.parse().map_err(std::io::Error::other)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prune_keeps_its_filters_and_gains_the_label() {
        for (written, expected) in [
            ("", json!({"label": {"a=b": true}})),
            ("null", json!({"label": {"a=b": true}})),
            (
                r#"{"until":["1h"]}"#,
                json!({"until": ["1h"], "label": ["a=b"]}),
            ),
            (
                r#"{"label":{"c":true}}"#,
                json!({"label": {"c": true, "a=b": true}}),
            ),
        ] {
            let encoded: String = form_urlencoded::byte_serialize(written.as_bytes()).collect();
            let uri = format!("/volumes/prune?filters={encoded}").parse().unwrap();
            let changed = add_label_filter(&uri, "a=b").unwrap();
            let pairs: Vec<_> =
                form_urlencoded::parse(changed.query().unwrap().as_bytes()).collect();
            assert_eq!(pairs.len(), 1, "{changed}");
            assert_eq!(
                serde_json::from_str::<Value>(&pairs[0].1).unwrap(),
                expected
            );
        }
    }
}
