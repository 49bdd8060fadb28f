//! Locks, links and versioned JSON files.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime};

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_system::files::{if_exists, remove_if_exists};
use banquet_system::tasks::spawn_blocking;
use banquet_system::{os, private};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The version of every JSON file of the driver, under the key `format`.
const FORMAT: u64 = 1;
const LEAST_FREE_BYTES: u64 = 4 << 20;
const LOCK_POLL: Duration = Duration::from_millis(10);

/// Reads a file of [`write_json`]. None if it is missing.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let Some(bytes) = if_exists(fs::read(path)).map_err(failed_to("read", path))? else {
        return Ok(None);
    };
    let damaged = |error| Error::machine(format!("{} is damaged: {error}", path.display()));
    let value: Value = serde_json::from_slice(&bytes).map_err(damaged)?;
    if value["format"].as_u64() > Some(FORMAT) {
        let message = format!("{} is from a newer kitchen", path.display());
        return Err(Error::new(ErrorKind::Config, message).hint("Use that version."));
    }
    serde_json::from_value(value).map(Some).map_err(damaged)
}

/// Replaces a file atomically. `value` must be a struct, and its directory must exist.
pub fn write_json(path: &Path, value: &impl Serialize) -> Result<()> {
    let mut value = serde_json::to_value(value).map_err(io::Error::from)?;
    value["format"] = FORMAT.into();
    let text = format!("{value:#}\n");
    banquet_system::files::replace(path, text.as_bytes()).map_err(failed_to("write", path))
}

/// Adds the action and the file to an error.
pub fn failed_to(verb: &str, path: &Path) -> impl FnOnce(io::Error) -> Error + use<> {
    let doing = format!("{verb} {}", path.display());
    move |error| Error::from(error).while_doing(doing)
}

/// Locks `path` if nobody has. The lock lasts as long as the result.
pub fn try_lock(path: &Path) -> Result<Option<File>> {
    let file = private::options().append(true).create(true).open(path);
    let file = file.map_err(failed_to("open", path))?;
    let is_locked = os::try_lock(&file).map_err(failed_to("lock", path))?;
    Ok(is_locked.then_some(file))
}

pub async fn lock(cx: &Context, path: &Path, limit: Duration) -> Result<File> {
    let what = format!("waiting for the lock {}", path.display());
    cx.poll(&what, LOCK_POLL, limit, || async { try_lock(path) })
        .await
}

/// Gives a file that never changes a second name, which keeps it if the cache is removed. Between file
/// systems, it is copied.
pub async fn link(original: &Path, name: &Path) -> Result<()> {
    remove_if_exists(name)?;
    match fs::hard_link(original, name) {
        Ok(()) => Ok(()),
        Err(_) => copy(original, name).await,
    }
}

/// Copies a large file without blocking the runtime. Both files are open before the first await, so a
/// cancelled copy creates nothing later.
pub async fn copy(from: &Path, to: &Path) -> Result<()> {
    let mut source = File::open(from).map_err(failed_to("read", from))?;
    let mut target = private::create(to).map_err(failed_to("write", to))?;
    let copied = blocking(move || io::copy(&mut source, &mut target)).await;
    copied.map(drop).map_err(failed_to("write", to))
}

pub async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    spawn_blocking(work).await?
}

pub fn remove_directory(path: &Path) -> Result<()> {
    let removed = if_exists(fs::remove_dir_all(path));
    removed.map(drop).map_err(failed_to("remove", path))
}

/// Fails if the file system of `directory` is full. A guest then gets I/O errors.
pub fn check_free_space(directory: &Path) -> Result<()> {
    let free = rustix::fs::statvfs(directory).map(|it| it.f_bavail.saturating_mul(it.f_frsize));
    if free.is_ok_and(|bytes| bytes < LEAST_FREE_BYTES) {
        let message = format!("the workstation's disk is full at {}", directory.display());
        return Err(
            Error::machine(message).hint("Free some space, or set XDG_STATE_HOME to another disk.")
        );
    }
    Ok(())
}

/// The time since the last change of a file. None if it is missing.
pub fn age(path: &Path) -> Option<Duration> {
    let changed = fs::metadata(path).ok()?.modified().ok()?;
    Some(changed.elapsed().unwrap_or_default())
}

/// Resets the [`age`] of a file or directory, if that is possible.
pub fn touch(path: &Path) {
    let _ = File::open(path).and_then(|file| file.set_modified(SystemTime::now()));
}

/// The first `length` hexadecimal digits of a hash of `parts`.
pub fn digest(parts: &impl Serialize, length: usize) -> String {
    let text = serde_json::to_vec(parts).unwrap_or_default();
    blake3::hash(&text).to_hex()[..length].to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn newer_and_damaged_files_are_errors_and_a_missing_one_is_not() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.json");
        assert_eq!(read_json::<Value>(&path).unwrap(), None);
        write_json(&path, &json!({"a": 1})).unwrap();
        assert_eq!(read_json::<Value>(&path).unwrap().unwrap()["a"], 1);
        for (text, message) in [(r#"{"format": 2}"#, "newer kitchen"), ("{", "is damaged")] {
            fs::write(&path, text).unwrap();
            let error = read_json::<Value>(&path).unwrap_err();
            assert!(error.message.contains(message), "{error}");
        }
    }
}
