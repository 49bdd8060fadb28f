//! Finds mounted files that have changed since a container started. Its program may still have the old ones.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_sdk::Result;

use super::mounted_code::{MountedPath, list_mounted_paths};
use crate::compose::isolation::container_name;
use crate::compose::mounts::copies::Copies;
use crate::compose::mounts::policy::{Policy, Source};
use crate::compose::mounts::stamps::Stamps;
use crate::compose::probe::read_start_time;
use crate::compose::resolved::Resolved;
use crate::compose::stack::Stack;
use crate::compose::stored_file::require_file;
use crate::containers::find;

pub async fn find_newer_file(
    stack: &Stack<'_>,
    resolved: &Resolved,
    policy: &Policy,
    member: &str,
) -> Result<Option<PathBuf>> {
    let cx = stack.cx;
    let container = find::inspect(stack.engine, &container_name(&cx.identity, member)).await?;
    let Some(started) = container
        .as_ref()
        .and_then(read_start_time)
        .map(SystemTime::from)
    else {
        return Ok(None);
    };
    let has_writer = |path: &Path| {
        resolved.outline.members().any(|(_, other)| {
            let mut paths = list_mounted_paths(resolved, policy, other).into_iter();
            paths.any(|mount| mount.is_writable && path.starts_with(mount.path))
        })
    };
    let copies = Copies::read(&require_file(cx)?);
    for MountedPath { path, .. } in list_mounted_paths(resolved, policy, member) {
        let found = match copies.find(&Source::Path(path.clone())) {
            Some(copy) => {
                let stamps = Stamps::read(cx, &copy.source)?.unwrap_or_default();
                let root = copy.source.path().unwrap_or(&path);
                let newer = stamps.refreshed.iter().filter(|(_, time)| **time > started);
                newer
                    .map(|(name, _)| root.join(name))
                    .find(|file| file.starts_with(&path))
            }
            None => {
                let mut edited = resolved
                    .list_edited(cx, &path, Some(started))
                    .await?
                    .into_values();
                let file = edited.find(|file| file.is_tracked || !has_writer(&file.path));
                file.map(|file| file.path)
            }
        };
        if found.is_some() {
            return Ok(found);
        }
    }
    Ok(None)
}
