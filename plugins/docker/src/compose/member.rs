//! The state of one member.

use std::collections::BTreeSet;

use banquet_sdk::project_copy::{IMAGE_PORTS, IS_DISPENSED, IS_EXPLORATION};
use banquet_sdk::{
    Context, Health, NETWORK_OWNER, Result, SERVICE_ADDRESSES, State, UNPUBLISHED_PORTS,
};
use banquet_stack::compose::model::{Definition, Model};
use banquet_stack::compose::{Lifetime, Service};
use bollard::models::ContainerInspectResponse;
use serde_json::json;

use super::health::Subject;
use super::isolation::{container_name, resource_name};
use super::mounts::policy::Source;
use super::resolved::Resolved;
use super::settings::Settings;
use super::{names, startup};
use crate::containers::anonymous_volumes::Volumes;
use crate::containers::find::{ID, NAME};
use crate::containers::start::note_addresses;
use crate::containers::{container, find, replace, volume_marker};
use crate::engine::client::Engine;
use crate::networks::reach::Reach;

const RESOURCES: &str = "compose_resources";
const LIFETIME: &str = "compose_lifetime";
/// The container comes from `recreate`, so its first start counts as a restart.
pub const RECREATED: &str = "compose_recreated";
/// The container was shut down in order, and has not been started since.
pub const SHUT_DOWN: &str = "compose_shut_down";
/// The service has done its work, so a command for an upgrade may remove its container.
pub const HAS_FINISHED: &str = "compose_has_finished";
/// Anonymous volumes that a new container has taken over. The engine does not remove those with it.
const INHERITED_VOLUMES: &str = "compose_volumes";

/// Records the container and what the members share, before any of it exists.
pub fn announce(
    engine: &Engine,
    cx: &Context,
    resolved: &Resolved,
    state: &mut State,
) -> Result<()> {
    engine.note(state);
    state.set(NAME, container_name(&cx.identity, &cx.identity.suite));
    record_resources(cx, resolved, state)?;
    state.checkpoint()
}

/// Records the networks and volumes of the cluster. `gc` keeps those that a state names.
pub fn record_resources(cx: &Context, resolved: &Resolved, state: &mut State) -> Result<()> {
    let policy = cx.config::<Settings>()?.policy(cx)?;
    let sources = policy.sources_to_copy(&resolved.outline);
    let written = resolved
        .model
        .networks
        .keys()
        .chain(resolved.model.volumes.keys());
    let keys = written
        .cloned()
        .chain(sources.iter().map(Source::copy_name));
    add_names(
        state,
        RESOURCES,
        keys.map(|key| resource_name(&cx.identity, &key)),
    );
    Ok(())
}

fn add_names(state: &mut State, key: &str, names: impl Iterator<Item = String>) {
    let all: BTreeSet<String> = stored_names(state, key).into_iter().chain(names).collect();
    state.set(key, json!(all));
}

fn stored_names(state: &State, key: &str) -> Vec<String> {
    serde_json::from_value(state.get(key).cloned().unwrap_or_default()).unwrap_or_default()
}

/// Records that the container exists. Its name serves as its id, because that survives an update.
pub fn record_container(cx: &Context, state: &mut State) {
    state.set(ID, container_name(&cx.identity, &cx.identity.suite));
}

pub fn record_service(service: &Service, model: &Model, suite: &str, state: &mut State) {
    state.set(LIFETIME, json!(service.lifetime));
    if !service.published_ports.is_empty() {
        state.set(UNPUBLISHED_PORTS, json!(service.published_ports));
    }
    match model.find_network_owner(suite) {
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

/// Records the anonymous volumes of the container before Compose replaces it, and returns the container.
pub async fn record_anonymous_volumes(
    engine: &Engine,
    cx: &Context,
    service: &Definition,
    state: &mut State,
) -> Result<Option<ContainerInspectResponse>> {
    let Some(found) =
        find::inspect(engine, &container_name(&cx.identity, &cx.identity.suite)).await?
    else {
        return Ok(None);
    };
    let anonymous = list_anonymous_volumes(engine, &found, service).await?;
    add_names(state, INHERITED_VOLUMES, anonymous.into_values());
    state.checkpoint()?;
    let volumes = inherited_volumes(state);
    volume_marker::create(engine, cx, state, &volumes).await?;
    Ok(Some(found))
}

/// Those from `volumes_from` are not the container's own.
pub async fn list_anonymous_volumes(
    engine: &Engine,
    found: &ContainerInspectResponse,
    service: &Definition,
) -> Result<Volumes> {
    let is_named = |target: &str| {
        service
            .volumes
            .iter()
            .any(|mount| mount.target == target && !mount.source.is_empty())
    };
    let mounts = found.mounts.iter().flatten().cloned();
    let mut volumes: Volumes = mounts
        .filter_map(|mount| mount.destination.zip(mount.name))
        .filter(|(target, name)| !is_named(target) && replace::is_generated_name(name))
        .collect();
    let lenders = found
        .host_config
        .as_ref()
        .and_then(|config| config.volumes_from.clone());
    for lender in lenders.unwrap_or_default() {
        let id = lender.split(':').next().unwrap_or_default();
        let Some(lender) = find::inspect(engine, id).await? else {
            return Ok(Volumes::new());
        };
        for mount in lender.mounts.unwrap_or_default() {
            volumes.retain(|_, name| mount.name.as_ref() != Some(name));
        }
    }
    Ok(volumes)
}

pub fn inherited_volumes(state: &State) -> Vec<String> {
    stored_names(state, INHERITED_VOLUMES)
}

pub fn subject(cx: &Context, state: &State) -> Result<Subject> {
    let lifetime = state.get(LIFETIME).cloned().map(serde_json::from_value);
    let settings: Settings = cx.config()?;
    let is_exploration = cx.environment.get(IS_EXPLORATION).is_some();
    Ok(Subject {
        suite: cx.identity.suite.clone(),
        container: container_name(&cx.identity, &cx.identity.suite),
        lifetime: lifetime.and_then(Result::ok).unwrap_or(Lifetime::Unknown),
        allow_exit: settings.allows_exit(cx),
        is_dispensable: state.get(IS_DISPENSED).is_some(),
        has_finished: state.get(HAS_FINISHED).is_some(),
        keeps_policy: settings.keeps_restart_policy(cx),
        max_restarts: settings.max_restarts.filter(|_| !is_exploration),
    })
}

/// Call it after the start of a service that no other one requires. If that start has failed, the cluster does without it.
pub async fn dispense_if_failed(engine: &Engine, cx: &Context, state: &mut State) -> Result<()> {
    state.set(IS_DISPENSED, true);
    if let Health::Down(how) = subject(cx, state)?.health(engine).await? {
        let suite = &cx.identity.suite;
        cx.note(format!(
            "warning: the cluster runs without the optional service {suite}, which {how}"
        ))
        .await;
    } else {
        state.remove(IS_DISPENSED);
    }
    state.checkpoint()
}

/// Removes the keys that the driver `docker` does not know.
pub fn forget(state: &mut State) -> Result<()> {
    for key in [
        RESOURCES,
        SERVICE_ADDRESSES,
        LIFETIME,
        RECREATED,
        SHUT_DOWN,
        HAS_FINISHED,
        IS_DISPENSED,
        INHERITED_VOLUMES,
        NETWORK_OWNER,
        UNPUBLISHED_PORTS,
        IMAGE_PORTS,
        startup::NEVER_LISTENS,
    ] {
        state.remove(key);
    }
    state.checkpoint()
}
