//! Removes what Compose has created for a cluster. It needs neither Compose nor the user's files.

use std::collections::HashMap;
use std::time::Duration;

use banquet_sdk::{Context, Orphan, Result};
use banquet_system::files::remove_if_exists;
use bollard::models::Volume;

use super::explain::PROJECT_LABEL;
use super::isolation::{project_name, resource_name};
use super::mounts::stamps::Stamps;
use super::mounts::workstation;
use super::releases::notes;
use super::stored_file::{file_path, upgrade_path};
use crate::containers::volumes::{list_volumes, remove_volumes};
use crate::containers::{find, labels, orphans, remove};
use crate::engine::client::Engine;
use crate::helper;
use crate::networks::network;

pub const VOLUME: &str = "volume";
/// Compose leaves the container of a `pre_start` hook that has failed. It has a random name.
const HOOK_LABEL: &str = "com.docker.compose.hook";
/// How long the engine may take to finish the requests of a Compose that was killed.
const LATE: Duration = Duration::from_secs(2);
/// The wait is repeated this often while more containers appear.
const LATE_ROUNDS: usize = 10;

/// With `may_be_busy`, the engine may still work on requests of a Compose that has ended.
pub async fn remove_cluster(engine: &Engine, cx: &Context, may_be_busy: bool) -> Result<()> {
    let label = format!("{PROJECT_LABEL}={}", project_name(&cx.identity));
    let filter = HashMap::from([("label".to_owned(), vec![label])]);
    let containers = || async {
        let found = find::list(engine, filter.clone()).await?.into_iter();
        let own = found.filter(|container| {
            let is_hook = container
                .labels
                .as_ref()
                .is_some_and(|labels| labels.contains_key(HOOK_LABEL));
            is_hook || has_our_name(cx, container.names.as_deref().unwrap_or_default())
        });
        Ok(own.filter_map(|it| it.id).collect())
    };
    if may_be_busy {
        wait_until_stable(&containers).await?;
    }
    helper::remove_for_owner(engine, cx).await?;
    remove::remove_listed(engine, cx, &containers).await?;
    if let Some(cluster) = &cx.identity.cluster {
        network::remove(engine, cx, cluster).await?;
    }
    workstation::remove_copies(engine, cx, &cx.identity).await?;
    // By name: the engine makes a missing volume of a container anew, without labels.
    let prefix = resource_name(&cx.identity, "");
    let filter = HashMap::from([("name".to_owned(), vec![prefix.clone()])]);
    remove_volumes(engine, cx, &filter, |name| name.starts_with(&prefix)).await?;
    remove_if_exists(&notes::file_path(cx))?;
    remove_if_exists(&upgrade_path(cx))?;
    Stamps::remove_all(cx)?;
    Ok(remove_if_exists(&file_path(cx))?)
}

pub async fn wait_until_stable<L>(list: impl Fn() -> L) -> Result<()>
where
    L: Future<Output = Result<Vec<String>>>,
{
    let mut before = list().await?;
    for _ in 0..LATE_ROUNDS {
        tokio::time::sleep(LATE).await;
        let now = list().await?;
        if now.iter().all(|id| before.contains(id)) {
            break;
        }
        before = now;
    }
    Ok(())
}

/// Compose puts the project's label on built images, so the user's containers may inherit it.
fn has_our_name(cx: &Context, names: &[String]) -> bool {
    let project = project_name(&cx.identity);
    names.is_empty() || names.iter().any(|name| name.contains(&project))
}

/// The volumes with this program's labels, of any project.
pub async fn orphaned_volumes(engine: &Engine) -> Result<Vec<Orphan>> {
    let volumes = list_volumes(engine, &labels::any_filter())
        .await?
        .into_iter();
    let as_orphan = |volume: Volume| {
        let created = volume.created_at.and_then(|text| text.parse().ok());
        Some(Orphan {
            age: created.and_then(|at: jiff::Timestamp| orphans::age(at.as_second())),
            ..orphans::orphan(VOLUME, labels::identity(&volume.labels)?, vec![volume.name])
        })
    };
    Ok(volumes.filter_map(as_orphan).collect())
}
