//! Machines that were saved just after their first boot.
//!
//! An entry belongs to one address. So a guest never has to change its address, which no one command
//! does on all systems. And no two members of a cluster share a boot id or a machine id.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Result};

use crate::images::cache::{self, DAY};
use crate::store::files::{age, failed_to, remove_directory, touch, try_lock};
use crate::store::members::RECORD;

/// After this time, a guest would find too many of its timers and leases expired.
const LIFETIME: Duration = Duration::from_secs(7 * DAY.as_secs());
/// Beyond this size, the entries that were used least recently are removed.
const MOST_BYTES: u64 = 10 << 30;

pub struct Entry {
    pub directory: PathBuf,
}

/// The right to write an entry. What is not committed is removed.
pub struct Draft {
    pub directory: PathBuf,
    _lock: File,
}

impl Entry {
    pub fn new(cx: &Context, key: &str) -> Result<Self> {
        let directory = cache::directory(cx, "boots")?.join(key);
        Ok(Self { directory })
    }

    /// Whether it exists and is not too old. If so, it counts as used.
    pub fn is_usable(&self) -> bool {
        let is_usable = age(&self.directory.join(RECORD)).is_some_and(|age| age < LIFETIME);
        if is_usable {
            touch(&self.directory);
        }
        is_usable
    }

    /// None if another process writes this entry, or has just written it.
    pub fn draft(&self) -> Result<Option<Draft>> {
        let lock = try_lock(&self.directory.with_extension("lock"))?;
        let Some(lock) = lock.filter(|_| !self.is_usable()) else {
            return Ok(None);
        };
        let directory = self.directory.with_extension("part");
        remove_directory(&directory)?;
        Ok(Some(Draft {
            directory,
            _lock: lock,
        }))
    }

    pub fn commit(&self, draft: &Draft) -> Result<()> {
        remove_directory(&self.directory)?;
        fs::rename(&draft.directory, &self.directory).map_err(failed_to("write", &self.directory))
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        let _ = remove_directory(&self.directory);
    }
}

/// Removes the drafts of killed processes, and the entries that are too old or too many.
pub fn prune(cx: &Context) {
    if let Ok(directory) = cache::directory(cx, "boots") {
        prune_directory(&directory, MOST_BYTES);
    }
}

fn prune_directory(directory: &Path, most_bytes: u64) {
    let entries = directory.read_dir().into_iter().flatten().flatten();
    let mut entries: Vec<_> = entries
        .map(|it| it.path())
        .filter(|it| it.is_dir())
        .collect();
    entries.sort_by_cached_key(|it| age(it));
    let mut total = 0;
    for entry in entries {
        let is_draft = entry.extension().is_some();
        let is_expired = age(&entry.join(RECORD)).is_none_or(|age| age > LIFETIME);
        let files = entry.read_dir().into_iter().flatten().flatten();
        total += files
            .filter_map(|it| Some(it.metadata().ok()?.len()))
            .sum::<u64>();
        if (is_draft || is_expired || total > most_bytes)
            && let Ok(Some(_lock)) = try_lock(&entry.with_extension("lock"))
        {
            let _ = remove_directory(&entry);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn pruning_keeps_recent_entries_and_drafts_that_are_being_written() {
        let cache = tempfile::tempdir().unwrap();
        let names = ["busy.part", "recent", "unused", "expired", "left.part"];
        for (name, days) in names.into_iter().zip([0, 1, 2, 8, 3]) {
            let entry = cache.path().join(name);
            fs::create_dir(&entry).unwrap();
            fs::write(entry.join(RECORD), [0; 100]).unwrap();
            for path in [entry.join(RECORD), entry] {
                File::open(path)
                    .unwrap()
                    .set_modified(SystemTime::now() - DAY * days)
                    .unwrap();
            }
        }
        let _writer = try_lock(&cache.path().join("busy.lock")).unwrap();
        let left = |most_bytes| {
            prune_directory(cache.path(), most_bytes);
            names.map(|name| cache.path().join(name).exists())
        };
        assert_eq!(left(1000), [true, true, true, false, false]);
        assert_eq!(left(250), [true, true, false, false, false]);
    }
}
