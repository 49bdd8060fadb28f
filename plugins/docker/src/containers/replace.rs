//! Passes the anonymous volumes of a container on to its successor. That mounts them by name, so the
//! engine no longer removes them with it.

use banquet_sdk::{Context, Error, Result, State};
use bollard::models::{ContainerInspectResponse, HostConfig};
use serde_json::json;

use crate::config::settings::Settings;
use crate::containers::anonymous_volumes::{Volumes, announce_volumes};
use crate::containers::{find, labels, remove, volume_marker};
use crate::engine::client::{Engine, SETTLE, appearing};

/// State key: the container is being replaced.
pub const REPLACING: &str = "docker_replacing";
/// State key: the [`Volumes`] of earlier containers.
pub const INHERITED: &str = "docker_volumes";

pub fn inherited(state: &State) -> Volumes {
    serde_json::from_value(state.get(INHERITED).cloned().unwrap_or_default()).unwrap_or_default()
}

pub fn begin(state: &mut State) -> Result<()> {
    state.set(REPLACING, true);
    state.checkpoint()
}

pub fn finish(state: &mut State) -> Result<()> {
    state.remove(REPLACING);
    state.checkpoint()
}

/// Removes the container of the state. Even the volumes that it drops stay until `destroy`.
pub async fn remove_old(
    engine: &Engine,
    cx: &Context,
    settings: &Settings,
    drops_volumes: bool,
    state: &mut State,
) -> Result<()> {
    if let (None, Some(name)) = (state.get(find::ID), state.str(find::NAME)) {
        // The engine may still be creating it for an interrupted call.
        let look = || async {
            Ok(Vec::from_iter(
                find::inspect(engine, name).await?.and_then(|it| it.id),
            ))
        };
        appearing(SETTLE, look).await?;
    }
    if let Some(found) = find::noted(engine, cx, state).await? {
        if !labels::is_instance(find::labels_of(&found), &cx.identity) {
            return Err(Error::machine(
                "recreate the container: the kitchen did not create it",
            ));
        }
        let mut volumes = inherited(state);
        volumes.extend(anonymous_volumes(engine, settings, &found).await?);
        announce_volumes(engine, cx, &found, &volumes, drops_volumes).await;
        state.set(INHERITED, json!(volumes));
        volume_marker::create(engine, cx, state, &Vec::from_iter(volumes.into_values())).await?;
        begin(state)?;
        remove::remove_without_volumes(engine, cx, &found.id.unwrap_or_default()).await?;
    }
    if drops_volumes {
        state.remove(INHERITED);
    }
    state.remove(find::ID);
    begin(state)
}

/// The volumes that no setting names, and that do not come from another container.
async fn anonymous_volumes(
    engine: &Engine,
    settings: &Settings,
    found: &ContainerInspectResponse,
) -> Result<Volumes> {
    let config = found.host_config.clone().unwrap_or_default();
    // Podman lists anonymous volumes among the binds too, and adds this option to all.
    let mut foreign = config.binds.unwrap_or_default();
    foreign.retain(|it| !it.contains(",rbind"));
    for texts in [
        &settings.volume,
        &settings.volumes,
        &settings.binds,
        &settings.mount,
    ] {
        foreign.extend_from_slice(&texts.0);
    }
    foreign.extend(
        config
            .mounts
            .into_iter()
            .flatten()
            .filter_map(|it| it.source),
    );
    for lender in [
        config.volumes_from.unwrap_or_default(),
        settings.volumes_from.0.clone(),
    ]
    .concat()
    {
        let lender = lender.split(':').next().unwrap_or_default();
        let missing = || {
            Error::machine(format!(
                "recreate the container: {lender} of `volumes_from` is gone"
            ))
        };
        let mounts = find::inspect(engine, lender)
            .await?
            .ok_or_else(missing)?
            .mounts;
        foreign.extend(mounts.into_iter().flatten().filter_map(|it| it.name));
    }
    let mounts = found.mounts.iter().flatten().cloned();
    let volumes = mounts.filter_map(|it| it.destination.zip(it.name));
    Ok(volumes
        .filter(|(_, name)| {
            is_generated_name(name) && !foreign.iter().any(|it| it.contains(name.as_str()))
        })
        .collect())
}

pub fn is_generated_name(volume: &str) -> bool {
    volume.len() == 64 && volume.bytes().all(|it| it.is_ascii_hexdigit())
}

pub fn mount(volumes: &Volumes, config: &mut HostConfig) {
    for (path, name) in volumes {
        let is_path = |target: &str| std::path::Path::new(target) == std::path::Path::new(path);
        let binds = config.binds.get_or_insert_default();
        let mut mounts = config.mounts.iter_mut().flatten();
        match mounts.find(|it| it.target.as_deref().is_some_and(is_path)) {
            Some(mount) => mount.source = mount.source.take().or(Some(name.clone())),
            None if binds
                .iter()
                .any(|it| it.split(':').nth(1).is_some_and(is_path)) => {}
            None => binds.push(format!("{name}:{path}")),
        }
    }
}
