//! What a container has written.

use banquet_sdk::Result;

use crate::containers::find;
use crate::engine::client::Engine;
use crate::engine::errors::gone;

/// The files that the engine mounts into every container.
const MOUNTED: [&str; 3] = ["/etc/hostname", "/etc/hosts", "/etc/resolv.conf"];

/// What `docker diff` lists, and the mounts, into which it does not look.
pub async fn paths(engine: &Engine, id: &str) -> Result<Vec<String>> {
    let changes = engine.docker.container_changes(id).await;
    let changes = changes.map_err(engine.doing("list the changed files"))?;
    let mut paths: Vec<String> = changes.into_iter().flatten().map(|it| it.path).collect();
    let found = find::inspect(engine, id).await?.ok_or_else(gone)?;
    let volumes = found
        .mounts
        .into_iter()
        .flatten()
        .filter(|it| it.rw == Some(true));
    let tmpfs = found
        .host_config
        .and_then(|it| it.tmpfs)
        .unwrap_or_default();
    let mounts = volumes
        .filter_map(|it| it.destination)
        .chain(tmpfs.into_keys());
    paths.extend(mounts.map(|path| path + "/"));
    paths.extend(MOUNTED.map(String::from));
    Ok(paths)
}
