//! The namespace that `create_namespace` gives to a cluster, or to an instance without one.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Result, State};
use banquet_sdk_tools::provider::cloud::labels;
use banquet_system::private;
use hyper::Method;
use serde_json::{Value, json};

use super::member::Member;
use super::{names, remove};
use crate::api::{Kind, Watch};
use crate::keys::SERVER;

/// All members try this at the same time. The namespace of an earlier run may still be vanishing.
pub async fn create(member: &Member<'_>, state: &State) -> Result<()> {
    state.checkpoint()?;
    if let Some(directory) = notes(member.cx) {
        let file = directory.join(format!("{}.json", member.cx.identity.instance));
        private::replace(&file, json!(state.values()).to_string().as_bytes())?;
    }
    let (api, object) = (&member.api, Kind::Namespace.named("", &member.namespace));
    let owner = labels::shared(&member.cx.identity);
    let manifest = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": names::metadata(&object, &owner)});
    let is_vanishing = |it: &Value| it["metadata"]["deletionTimestamp"].is_string();
    let creating = async {
        loop {
            match api
                .send(Method::POST, &object.kind.path(""), Some(&manifest))
                .await
            {
                Ok(_) => return Ok(()),
                Err(refusal) if refusal.has_status(409) => {}
                Err(refusal) => return Err(api.error(format!("create {object}"), refusal)),
            }
            match api.get(&object).await? {
                Some(found) if !names::belongs_to(&found, &owner) => {
                    return Err(Error::machine(format!(
                        "create {object}: somebody else has one of this name"
                    )));
                }
                Some(found) if !is_vanishing(&found) => return Ok(()),
                _ => {
                    let watch = Watch::new(api, object.selection(), None);
                    watch.until(|it| !it.is_some_and(is_vanishing)).await?;
                }
            }
        }
    };
    member.in_time(format!("creating {object}"), creating).await
}

/// Deletes the namespace of the member, if the driver has created it.
pub async fn delete(member: &Member<'_>) -> Result<()> {
    let identity = &member.cx.identity;
    if member.namespace != names::namespace(identity) {
        return Ok(());
    }
    let object = Kind::Namespace.named("", &member.namespace);
    remove::one(member, &object, &labels::shared(identity)).await
}

/// The states with which members have created the namespace of this cluster, each place once. The
/// namespace outlives the states themselves, and the settings may have changed since.
pub fn noted(cx: &Context) -> Vec<State> {
    let files = notes(cx)
        .and_then(|it| it.read_dir().ok())
        .into_iter()
        .flatten();
    let mut states: Vec<State> = Vec::new();
    for bytes in files.filter_map(|it| std::fs::read(it.ok()?.path()).ok()) {
        let mut state = State::in_memory();
        state.replace(serde_json::from_slice(&bytes).unwrap_or_default());
        if !states.iter().any(|it| it.get(SERVER) == state.get(SERVER)) {
            states.push(state);
        }
    }
    states
}

fn notes(cx: &Context) -> Option<PathBuf> {
    Some(cx.cluster_dir()?.join("kubernetes"))
}
