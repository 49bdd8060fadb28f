//! The state of one member.

use std::collections::BTreeSet;

use banquet_sdk::{Context, NETWORK_OWNER, Result, SERVICE_ADDRESSES, State, UNPUBLISHED_PORTS};
use banquet_sdk_tools::compose::{Lifetime, Service};
use serde_json::{Value, json};

use super::health::Subject;
use super::isolation::{container_name, entries, items, resource_name};
use super::mounts::copies;
use super::names;
use super::settings::Settings;
use crate::containers::find::{ID, NAME};
use crate::containers::start::note_addresses;
use crate::containers::{container, find, replace, volume_marker};
use crate::engine::client::Engine;
use crate::networks::reach::Reach;

const RESOURCES: &str = "compose_resources";
const LIFETIME: &str = "compose_lifetime";
/// The container comes from `recreate`, so its first start counts as a restart.
pub const RECREATED: &str = "compose_recreated";
/// Anonymous volumes that a new container has taken over. The engine does not remove those with it.
const INHERITED_VOLUMES: &str = "compose_volumes";

/// Records the container and what the members share, before any of it exists.
pub fn announce(engine: &Engine, cx: &Context, model: &Value, state: &mut State) -> Result<()> {
    engine.note(state);
    state.set(NAME, container_name(&cx.identity, &cx.identity.suite));
    record_resources(cx, model, state);
    state.checkpoint()
}

/// Records the networks and volumes of the user's `model`. `gc` keeps those that a state names.
pub fn record_resources(cx: &Context, model: &Value, state: &mut State) {
    let all = entries(&model["networks"]).chain(entries(&model["volumes"]));
    // External ones may be replaced by copies.
    let names = all.map(|(name, _)| name.as_str()).chain([copies::VOLUME]);
    let names = names.map(|name| resource_name(&cx.identity, name));
    add_names(state, RESOURCES, names);
}

fn add_names(state: &mut State, key: &str, names: impl Iterator<Item = String>) {
    let all: BTreeSet<String> = stored_names(state, key).into_iter().chain(names).collect();
    state.set(key, json!(all));
}

fn stored_names(state: &State, key: &str) -> Vec<String> {
    let names = state.get(key).into_iter().flat_map(items);
    names.filter_map(Value::as_str).map(String::from).collect()
}

/// Records that the container exists. Its name serves as its id, because that survives an update.
pub fn record_container(cx: &Context, state: &mut State) {
    state.set(ID, container_name(&cx.identity, &cx.identity.suite));
}

pub fn record_service(service: &Service, model: &Value, suite: &str, state: &mut State) {
    state.set(LIFETIME, json!(service.lifetime));
    if !service.published_ports.is_empty() {
        state.set(UNPUBLISHED_PORTS, json!(service.published_ports));
    }
    match names::network_owner(&model["services"], suite) {
        Some(owner) => state.set(NETWORK_OWNER, owner),
        None => drop(state.remove(NETWORK_OWNER)),
    }
}

/// A service that does not run has no address. One that shares a network stack has that of its owner.
pub async fn record_addresses(
    engine: &Engine,
    reach: &Reach,
    cx: &Context,
    state: &mut State,
) -> Result<()> {
    let owner = state.str(NETWORK_OWNER).unwrap_or(&cx.identity.suite);
    let name = container_name(&cx.identity, owner);
    let member = reach.look_up(engine, &cx.identity, &name).await?;
    if !member.is_on() {
        state.remove("address");
        state.remove("hostname");
        state.set("host_name", cx.identity.suite.clone());
        return state.checkpoint();
    }
    let networks = names::networks(&member.container).into_iter().flatten();
    let addresses: BTreeSet<_> = networks.flat_map(|(_, it)| &it.ip_address).collect();
    state.set(SERVICE_ADDRESSES, json!(addresses));
    let has_address = container::address(&member.container, None).is_some();
    let is_direct = has_address && member.is_direct().await.unwrap_or(false);
    note_addresses(engine, member.container, is_direct, state)
}

/// Records the anonymous volumes of the container before Compose replaces it, and returns its id.
pub async fn record_anonymous_volumes(
    engine: &Engine,
    cx: &Context,
    service: &Value,
    state: &mut State,
) -> Result<Option<String>> {
    let Some(found) =
        find::inspect(engine, &container_name(&cx.identity, &cx.identity.suite)).await?
    else {
        return Ok(None);
    };
    let is_named = |target: &str| {
        items(&service["volumes"]).any(|it| it["target"] == target && it["source"].is_string())
    };
    // A volume from another container is not this one's.
    let mounts = found
        .mounts
        .into_iter()
        .flatten()
        .filter(|_| service["volumes_from"].is_null());
    let anonymous = mounts
        .filter(|it| !is_named(it.destination.as_deref().unwrap_or_default()))
        .filter_map(|it| it.name)
        .filter(|name| replace::is_generated_name(name));
    add_names(state, INHERITED_VOLUMES, anonymous);
    state.checkpoint()?;
    let volumes = inherited_volumes(state);
    volume_marker::create(engine, cx, state, &volumes).await?;
    Ok(found.id)
}

pub fn inherited_volumes(state: &State) -> Vec<String> {
    stored_names(state, INHERITED_VOLUMES)
}

pub fn subject(cx: &Context, state: &State) -> Result<Subject> {
    let lifetime = state.get(LIFETIME).cloned().map(serde_json::from_value);
    let settings: Settings = cx.config()?;
    let keeps_policy = settings.keeps_restart_policy(cx);
    Ok(Subject {
        suite: cx.identity.suite.clone(),
        container: container_name(&cx.identity, &cx.identity.suite),
        lifetime: lifetime.and_then(Result::ok).unwrap_or(Lifetime::Unknown),
        allow_exit: settings.allows_exit(cx),
        keeps_policy,
        max_restarts: settings.max_restarts.filter(|_| !keeps_policy),
    })
}

/// Removes the keys that the driver `docker` does not know.
pub fn forget(state: &mut State) -> Result<()> {
    for key in [
        RESOURCES,
        SERVICE_ADDRESSES,
        LIFETIME,
        RECREATED,
        INHERITED_VOLUMES,
        NETWORK_OWNER,
        UNPUBLISHED_PORTS,
    ] {
        state.remove(key);
    }
    state.checkpoint()
}
