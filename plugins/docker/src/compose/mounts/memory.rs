//! `volumes: memory`: small volumes that the fault `fill-volumes` can fill without harm to the engine's disk.
//!
//! Each is a tmpfs. The engine unmounts that with its last container, which would lose the data in every restart, and
//! even the files that it copies from the image. So a helper keeps it mounted until the cluster is destroyed.

use std::collections::HashMap;

use banquet_sdk::{Context, Error, Result};
use banquet_stack::compose::model::{Model, Resource};
use bollard::models::VolumeCreateRequest;

use super::copies::Place;
use super::file_helper::FileHelper;
use crate::compose::isolation::{container_name, resource_name};
use crate::compose::settings::Settings;
use crate::containers::{find, labels};
use crate::helper::Task;

const MOUNT_POINT: &str = "/volume";
const DRIVER_OPTIONS: [(&str, &str); 3] = [
    ("type", "tmpfs"),
    ("device", "tmpfs"),
    ("o", "size=512m,mode=755"),
];

/// Creates the plain volumes of the isolated `model`, in which they become external.
pub async fn create_memory_volumes(helper: FileHelper<'_>, model: &mut Model) -> Result<()> {
    for volume in model
        .volumes
        .values_mut()
        .filter(|volume| volume.is_plain_volume())
    {
        create_volume(helper, &volume.name).await?;
        *volume = Resource::existing(&volume.name);
    }
    Ok(())
}

async fn create_volume(helper: FileHelper<'_>, name: &str) -> Result<()> {
    let FileHelper {
        engine,
        helpers,
        identity,
    } = helper;
    let users = HashMap::from([("volume".into(), vec![name.into()])]);
    if !find::list(engine, users).await?.is_empty() {
        return Ok(());
    }
    let request = VolumeCreateRequest {
        name: Some(name.into()),
        labels: Some(labels::of_cluster(identity)),
        driver_opts: Some(
            DRIVER_OPTIONS
                .map(|(key, value)| (key.into(), value.into()))
                .into(),
        ),
        ..VolumeCreateRequest::default()
    };
    let created = engine.docker.create_volume(request).await;
    created.map_err(engine.doing("create a volume in memory"))?;
    let keeper = Task::VolumeKeeper { volume: name };
    helpers
        .start_attached(engine, identity, keeper)
        .await
        .map(drop)
}

pub fn require_memory_volume(cx: &Context) -> Result<()> {
    let settings: Settings = cx.config()?;
    let suite = &cx.identity.suite;
    if !settings.service(cx)?.has_plain_volume {
        return Err(Error::unsupported(format!(
            "{suite} writes to no named volume of the project"
        ))
        .hint("Directories of the host, and anonymous or external volumes, are on a real disk."));
    }
    if !settings.policy(cx)?.options.has_memory_volumes {
        return Err(
            Error::unsupported(format!("the volumes of {suite} are on the engine's disk"))
                .hint("Write `volumes: memory` in the key `compose`."),
        );
    }
    Ok(())
}

/// Fills the memory volumes of the helper's member with a file called `name`, or removes that file. The member may be
/// off, and needs no shell.
pub async fn set_full(helper: FileHelper<'_>, name: &str, is_full: bool) -> Result<()> {
    let volumes = list_memory_volumes(helper).await?;
    if volumes.is_empty() && is_full {
        let message = format!("{} has no volume in memory", helper.identity.suite);
        return Err(Error::unsupported(message)
            .hint("Destroy the cluster, and create it again with `volumes: memory`."));
    }
    let mode = if is_full { "fill" } else { "free" };
    for volume in volumes {
        let place = Place::Volume {
            name: volume,
            subpath: String::new(),
        };
        let arguments = [mode, MOUNT_POINT, name].map(String::from);
        let mut reports = helper
            .start(vec![place.describe_mount(MOUNT_POINT)], &arguments)
            .await?;
        while reports.next().await?.is_some() {}
    }
    Ok(())
}

async fn list_memory_volumes(helper: FileHelper<'_>) -> Result<Vec<String>> {
    let FileHelper {
        engine, identity, ..
    } = helper;
    let found = find::inspect(engine, &container_name(identity, &identity.suite)).await?;
    let mut mounts = found.and_then(|found| found.mounts).unwrap_or_default();
    mounts.retain(|mount| mount.rw == Some(true));
    let mut names = Vec::new();
    for name in mounts.into_iter().filter_map(|mount| mount.name) {
        let volume = engine.asked.inspect_volume(&name).await;
        let options = volume.map_err(engine.doing("look at a volume"))?.options;
        let has_option =
            |(key, value): &(&str, &str)| options.get(*key).is_some_and(|own| own == value);
        if name.starts_with(&resource_name(identity, "")) && DRIVER_OPTIONS.iter().all(has_option) {
            names.push(name);
        }
    }
    Ok(names)
}
