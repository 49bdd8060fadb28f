//! An empty volume whose label lists the anonymous volumes that a member has inherited. Those cannot
//! get labels themselves, so `destroy` would not find them if the state is lost.

use banquet_sdk::{Context, Identity, Result, State};
use bollard::models::VolumeCreateRequest;

use super::volumes::remove_volumes_by_name;
use super::{find, labels};
use crate::engine::client::Engine;

/// State key: the name of the marker.
pub const KEY: &str = "docker_volume_marker";
const LABEL: &str = "org.banquet.volumes";

/// Call it before the container that has created `volumes` is removed.
pub async fn create(
    engine: &Engine,
    cx: &Context,
    state: &mut State,
    volumes: &[String],
) -> Result<()> {
    if volumes.is_empty() {
        return Ok(());
    }
    let name = find_name(cx, state);
    state.set(KEY, name.clone());
    state.checkpoint()?;
    let mut listed = read(engine, &name).await;
    if volumes.iter().all(|it| listed.contains(it)) {
        return Ok(());
    }
    // The labels of a volume cannot be changed.
    if !listed.is_empty() {
        remove_volumes_by_name(engine, cx, vec![name.clone()]).await?;
    }
    listed.retain(|it| !volumes.contains(it));
    let mut all = labels::of_cluster(&cx.identity);
    all.insert(LABEL.into(), [&listed, volumes].concat().join(" "));
    let request = VolumeCreateRequest {
        name: Some(name),
        labels: Some(all),
        ..VolumeCreateRequest::default()
    };
    let created = engine.docker.create_volume(request).await;
    created
        .map(drop)
        .map_err(engine.doing("record the anonymous volumes"))
}

/// The volumes that the volume `name` lists, if it is a marker.
pub async fn read(engine: &Engine, name: &str) -> Vec<String> {
    let marker = engine.asked.inspect_volume(name).await.ok();
    let listed = marker
        .and_then(|mut it| it.labels.remove(LABEL))
        .unwrap_or_default();
    listed.split_whitespace().map(String::from).collect()
}

/// Removes the listed volumes, and then the marker. The member's container must be gone.
pub async fn remove_with_volumes(engine: &Engine, cx: &Context, state: &State) -> Result<()> {
    let mut name = state.str(KEY).map(String::from);
    // Only the members of a cluster are recreated.
    if name.is_none() && (state.get(find::ID).is_some() || cx.identity.cluster.is_none()) {
        return Ok(());
    }
    // A proxy in front of the engine may refuse all requests for volumes.
    let marker = find_name(cx, state);
    let volumes = read(engine, &marker).await;
    if !volumes.is_empty() {
        remove_volumes_by_name(engine, cx, volumes).await?;
        name = Some(marker);
    }
    remove_volumes_by_name(engine, cx, Vec::from_iter(name)).await
}

/// It is the same in every run.
fn find_name(cx: &Context, state: &State) -> String {
    let identity = Identity {
        run: String::new(),
        ..cx.identity.clone()
    };
    let derived = || format!("{}-volumes", labels::container_name(&identity));
    state.str(KEY).map_or_else(derived, String::from)
}
