//! The user's cache, which all projects share. Machines and snapshots have links of their own to its
//! files, so it can be removed at any time.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Result};
use banquet_system::private;

use crate::store::files::{age, digest, failed_to, lock, touch, try_lock};
use crate::store::members::is_usable;

pub const DAY: Duration = Duration::from_secs(24 * 3600);
/// Files are removed if no machine was created from them for this long.
const LIFETIME: Duration = Duration::from_secs(30 * DAY.as_secs());
/// Another process may need this long for a download.
const LOCK_LIMIT: Duration = Duration::from_secs(6 * 3600);
const SILENT_WAIT: Duration = Duration::from_secs(3);

/// The directory `name` of the cache. It is created.
pub fn directory(cx: &Context, name: &str) -> Result<PathBuf> {
    let home = banquet_system::files::cache_home();
    let root = match home.filter(|it| is_usable(it)) {
        Some(home) => home.join("banquet/qemu"),
        None => cx.kitchen_dir.join("qemu-cache"),
    };
    let directory = root.join(name);
    private::directory(&directory).map_err(failed_to("create", &directory))?;
    Ok(directory)
}

/// The file `name` of the cache. If it is missing, `fill` must write and check the path that it gets.
/// That path is the same in the next attempt, and only one process has it at a time.
pub async fn get_or_fill(
    cx: &Context,
    name: &str,
    fill: impl AsyncFnOnce(&Path) -> Result<()>,
) -> Result<PathBuf> {
    let directory = directory(cx, "images")?;
    let path = directory.join(name);
    if !path.exists() {
        let _lock = wait_for_turn(cx, &path.with_extension("lock")).await?;
        if !path.exists() {
            let part = path.with_extension("part");
            fill(&part).await?;
            // After a crash of the workstation, the name must not stand for half a file.
            let finish = || {
                fs::File::open(&part)?
                    .sync_all()
                    .and_then(|()| fs::rename(&part, &path))
            };
            finish().map_err(failed_to("write", &path))?;
            remove_outdated(&directory, name);
        }
    }
    touch(&path);
    Ok(path)
}

async fn wait_for_turn(cx: &Context, lock_file: &Path) -> Result<fs::File> {
    if let Ok(lock) = lock(cx, lock_file, SILENT_WAIT).await {
        return Ok(lock);
    }
    cx.note("waiting for another machine that fetches the same image")
        .await;
    lock(cx, lock_file, LOCK_LIMIT).await
}

/// The name for a copy of the user's file. Its end changes with the file, and with `checks`.
pub fn local_name(path: &Path, checks: &str) -> Result<String> {
    let about = fs::metadata(path).map_err(failed_to("read", path))?;
    let version = (
        about.len(),
        about.ino(),
        about.mtime(),
        about.mtime_nsec(),
        checks,
    );
    let (path, version) = (digest(&path.to_string_lossy(), 16), digest(&version, 16));
    Ok(format!("local-{path}-{version}"))
}

/// Removes the files that are old, and the former copies of the user's file that `new` is a copy of.
fn remove_outdated(directory: &Path, new: &str) {
    let family = new
        .rsplit_once('-')
        .map(|it| it.0)
        .filter(|it| it.starts_with("local-"));
    for entry in directory.read_dir().into_iter().flatten().flatten() {
        let (path, name) = (
            entry.path(),
            entry.file_name().to_string_lossy().into_owned(),
        );
        let is_replaced = family.is_some_and(|it| name.starts_with(it));
        let is_outdated = is_replaced || age(&path) > Some(LIFETIME);
        let lock_file = path.with_extension("lock");
        if is_outdated
            && !name.starts_with(new)
            && path != lock_file
            && let Ok(Some(_lock)) = try_lock(&lock_file)
        {
            let _ = fs::remove_file(&path);
            let _ = fs::remove_file(&lock_file);
        }
    }
}
