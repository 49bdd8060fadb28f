//! Removes helpers and their image, also those of other and of killed processes.

use std::time::Duration;

use banquet_sdk::{Context, Identity, Result};
use banquet_sdk_tools::provider::removal;
use banquet_system::tasks::try_join_all;

use super::image;
use crate::containers::{find, labels, remove};
use crate::engine::client::{Engine, appearing};

const REMOVAL: Duration = Duration::from_secs(30);
/// How long the engine may take to finish a request of a killed kitchen.
const LATE: Duration = Duration::from_millis(500);

/// The ids of all helpers of the cluster, or of the instance if it has none.
pub async fn list_ids(engine: &Engine, identity: &Identity) -> Result<Vec<String>> {
    find::own_ids(engine, image::filter(&image::tag(identity))).await
}

/// Removes the helpers of one instance. Podman removes no container whose network another shares.
pub async fn remove_for_instance(engine: &Engine, cx: &Context) -> Result<()> {
    if cx.identity.cluster.is_none() {
        return remove_for_owner(engine, cx).await;
    }
    remove_all_but(engine, cx, &[]).await
}

/// Removes the helpers of one instance, except for those with the names `kept`.
pub async fn remove_all_but(engine: &Engine, cx: &Context, kept: &[String]) -> Result<()> {
    if !image::exists(engine, &cx.identity).await? {
        return Ok(());
    }
    let mut filter = labels::instance_filter(&cx.identity);
    let conditions = filter.entry("label".into()).or_default();
    conditions.push(image::LABEL.into());
    let mut found = find::list(engine, filter).await?;
    let is_kept = |name: &String| kept.iter().any(|it| it == name.trim_start_matches('/'));
    found.retain(|it| !it.names.iter().flatten().any(is_kept));
    remove_containers(engine, cx, found.into_iter().filter_map(|it| it.id)).await
}

/// Removes all helpers of the cluster, or of the instance if it has none, and their image.
pub async fn remove_for_owner(engine: &Engine, cx: &Context) -> Result<()> {
    if image::exists(engine, &cx.identity).await? {
        if cx.after_crash {
            let tag = image::tag(&cx.identity);
            appearing(LATE, || find::own_ids(engine, image::filter(&tag))).await?;
        }
        remove_all(engine, cx, &cx.identity).await?;
    }
    Ok(())
}

/// Removes the helpers and the image of `owner`, which may belong to another project.
pub async fn remove_all(engine: &Engine, cx: &Context, owner: &Identity) -> Result<()> {
    let tag = &image::tag(owner);
    let remove = |id: String| async move {
        let ids = find::own_ids(engine, image::filter(tag)).await?;
        remove_containers(engine, cx, ids).await?;
        image::request_removal(engine, &id).await
    };
    let list = || image::ids(engine, tag);
    removal::remove_listed(cx, "images", REMOVAL, list, remove, |_| async {}).await
}

async fn remove_containers(
    engine: &Engine,
    cx: &Context,
    ids: impl IntoIterator<Item = String>,
) -> Result<()> {
    let remove = |id: String| async move { remove::remove_one(engine, cx, &id).await };
    try_join_all(ids.into_iter().map(remove)).await.map(drop)
}
