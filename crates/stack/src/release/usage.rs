//! Knows who uses an export, and removes its links and its copies of local settings when nobody does.
//!
//! An export stays as a cache, and a `COPY . .` of the user's own build would take their secrets along. Each
//! process that uses an export holds a shared lock. Only one that is alone repairs it, or removes something.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banquet_sdk::{Error, Result};
use banquet_system::{files, os, private};

use super::surroundings::remove_links;

pub(super) const LOCK_EXTENSION: &str = "lock";
/// For another process to finish a checkout.
const LIMIT: Duration = Duration::from_secs(1800);
const PAUSE: Duration = Duration::from_millis(50);

static USED: Mutex<BTreeMap<PathBuf, Usage>> = Mutex::new(BTreeMap::new());

pub(super) struct Usage {
    lock: File,
    /// The top of the checkout.
    top: PathBuf,
    pub copies: BTreeSet<PathBuf>,
}

/// The exports that this process uses.
pub(super) fn lock_used() -> MutexGuard<'static, BTreeMap<PathBuf, Usage>> {
    USED.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Usage {
    /// Calls `prepare` if no other process uses `export`. Otherwise it waits until the file `complete` exists.
    pub fn begin(
        export: &Path,
        top: &Path,
        complete: &Path,
        mut prepare: impl FnMut() -> Result<()>,
    ) -> Result<Self> {
        let deadline = Instant::now() + LIMIT;
        loop {
            let lock = open_lock(export)?;
            if !is_blocked(&lock.try_lock()) {
                prepare()?;
                let _ = lock.unlock();
            }
            if !is_blocked(&lock.try_lock_shared()) && complete.exists() {
                return Ok(Self {
                    lock,
                    top: top.into(),
                    copies: BTreeSet::new(),
                });
            }
            drop(lock);
            if Instant::now() > deadline {
                return Err(Error::timeout("the checkout by another command", LIMIT));
            }
            std::thread::sleep(PAUSE);
        }
    }

    pub fn end(self, export: &Path) {
        if self.lock.unlock().is_err() || self.lock.try_lock().is_err() {
            return;
        }
        remove_links(export, &self.top);
        if !may_be_mounted(export) {
            self.remove_copies();
        }
        // A child that is just being started has the file open too.
        let _ = self.lock.unlock();
    }

    /// The next command tries again, so errors are ignored.
    fn remove_copies(&self) {
        for file in self.copies.iter().filter(|file| has_no_link_above(file)) {
            let _ = fs::remove_file(file);
            for directory in file.ancestors().skip(1) {
                if fs::remove_dir(directory).is_err() {
                    break;
                }
            }
        }
    }
}

fn open_lock(export: &Path) -> io::Result<File> {
    export.parent().map_or(Ok(()), private::directory)?;
    let path = export.with_extension(LOCK_EXTENSION);
    let mut options = private::options();
    options.read(true).write(true).create(true).open(path)
}

/// On a file system without locks, each process counts as the only one.
fn is_blocked(attempt: &std::result::Result<(), TryLockError>) -> bool {
    matches!(attempt, Err(TryLockError::WouldBlock))
}

/// Whether neither a process nor a machine can need `export`.
pub(super) fn is_idle(export: &Path) -> bool {
    !may_be_mounted(export) && open_lock(export).is_ok_and(|lock| !is_blocked(&lock.try_lock()))
}

pub(super) fn may_be_mounted(export: &Path) -> bool {
    export.ancestors().nth(2).is_some_and(has_machines)
}

pub(super) fn has_machines(kitchen: &Path) -> bool {
    files::with_extension(kitchen, "yml").is_ok_and(|states| !states.is_empty())
}

pub(super) fn finish() {
    for (export, usage) in std::mem::take(&mut *lock_used()) {
        usage.end(&export);
    }
}

/// Whether a change of `path` stays where it seems to be. A link in a checkout can lead to the user's files.
pub(super) fn has_no_link_above(path: &Path) -> bool {
    let mut directories = path.ancestors().skip(1);
    let existing = directories.find(|directory| directory.symlink_metadata().is_ok());
    existing.is_some_and(|directory| os::real_path(directory).is_ok_and(|real| real == directory))
}
