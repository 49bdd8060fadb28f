//! Removes the copies of `.env` and other local settings from exports when nothing needs them.
//!
//! An export stays as a cache, and a `COPY . .` of the user's own build would take their secrets along. Each
//! process that uses an export holds a shared lock, and the last one to end removes the copies.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use banquet_system::private;

pub(super) const LOCK_EXTENSION: &str = "lock";

/// The exports that this process uses.
static USED: Mutex<BTreeMap<PathBuf, Copies>> = Mutex::new(BTreeMap::new());

struct Copies {
    lock: File,
    files: BTreeSet<PathBuf>,
}

/// Call it before `files` are copied to `export`.
pub(super) fn register(export: &Path, files: impl Iterator<Item = PathBuf>) -> io::Result<()> {
    let path = export.with_extension(LOCK_EXTENSION);
    let lock = private::options()
        .read(true)
        .write(true)
        .create(true)
        .open(path)?;
    // Another process holds it exclusively only while it deletes a few files. Without locks, the copies stay.
    if lock.lock_shared().is_ok() {
        let mut used = USED.lock().unwrap_or_else(PoisonError::into_inner);
        let files = files.collect();
        used.insert(export.into(), Copies { lock, files });
    }
    Ok(())
}

/// Call it when a command ends. The copies stay while the project has a machine, which may have mounted them.
pub fn remove_local_copies() {
    let used = std::mem::take(&mut *USED.lock().unwrap_or_else(PoisonError::into_inner));
    for (export, copies) in used {
        let is_last = copies.lock.unlock().is_ok() && copies.lock.try_lock().is_ok();
        if is_last && !export.ancestors().nth(2).is_some_and(has_states) {
            for file in copies.files {
                // The next command tries again.
                let _ = fs::remove_file(file);
            }
        }
    }
}

fn has_states(kitchen: &Path) -> bool {
    let mut entries = fs::read_dir(kitchen).into_iter().flatten().flatten();
    entries.any(|entry| {
        entry
            .path()
            .extension()
            .is_some_and(|extension| extension == "yml")
    })
}
