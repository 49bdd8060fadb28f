//! Names the data that a container keeps in anonymous volumes. It survives a replacement of the
//! container, but not its removal, so a test would otherwise miss that a named volume is lacking.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::Context;
use bollard::models::ContainerInspectResponse;

use super::archive::read_archive_start;
use crate::engine::client::Engine;

/// The names of volumes, by their paths in the container.
pub type Volumes = BTreeMap<String, String>;

/// Notes what the replacement of the container does with those of `volumes` that have a file.
pub async fn announce_volumes(
    engine: &Engine,
    cx: &Context,
    found: &ContainerInspectResponse,
    volumes: &Volumes,
    are_dropped: bool,
) {
    let suite = &cx.identity.suite;
    for path in volumes.keys() {
        if !has_file(engine, found, path).await {
            continue;
        }
        let note = if are_dropped {
            format!(
                "{suite} loses the data in its anonymous volume at {path}, as with `docker compose down`. \
                 To keep it, mount a named volume at that path."
            )
        } else {
            format!(
                "warning: {suite} has data in an anonymous volume at {path}. This step keeps it, but a \
                 removal of the container, as by `docker compose down`, loses it. Mount a named volume \
                 at that path."
            )
        };
        cx.note(note).await;
    }
}

async fn has_file(engine: &Engine, found: &ContainerInspectResponse, path: &str) -> bool {
    let id = found.id.as_deref().unwrap_or_default();
    let bytes = read_archive_start(engine, id, path).await;
    let path = Path::new(path);
    // The archive includes them.
    let inner_mounts: Vec<PathBuf> = found
        .mounts
        .iter()
        .flatten()
        .filter_map(|mount| mount.destination.as_ref().map(PathBuf::from))
        .filter(|target| target.starts_with(path) && target != path)
        .collect();
    let mut archive = tar::Archive::new(&bytes[..]);
    let entries = archive
        .entries()
        .into_iter()
        .flatten()
        .map_while(Result::ok);
    entries
        .filter(|entry| entry.header().entry_type().is_file())
        .filter_map(|entry| Some(path.parent()?.join(entry.path().ok()?)))
        .any(|file| !inner_mounts.iter().any(|target| file.starts_with(target)))
}
