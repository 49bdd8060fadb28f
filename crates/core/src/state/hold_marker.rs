//! `.kitchen/locks/NAME.hold` says that the process with that lock waits at a failure. Whoever
//! removes the file lets it go on.

use std::path::{Path, PathBuf};

use super::lock::{Found, Lock};
use super::{Error, read_if_there, remove_if_there, write_atomically};

/// The file of `kitchen test --hold`. Dropping it removes the file.
#[derive(Debug)]
pub struct HoldMarker(PathBuf);

impl HoldMarker {
    fn path(kitchen: &Path, lock: &str) -> PathBuf {
        kitchen.join("locks").join(format!("{lock}.hold"))
    }

    /// The caller has the lock.
    pub(crate) fn create(kitchen: &Path, lock: &str) -> Result<Self, Error> {
        let path = Self::path(kitchen, lock);
        write_atomically(&path, std::process::id().to_string().as_bytes())?;
        Ok(Self(path))
    }

    pub(crate) fn exists(&self) -> bool {
        self.0.exists()
    }

    /// Whether the process that has `lock` holds. The file of a killed process does not count.
    pub(crate) fn is_set(kitchen: &Path, lock: &str) -> Result<bool, Error> {
        let Some(process) = read_if_there(&Self::path(kitchen, lock))? else {
            return Ok(false);
        };
        let found = Lock::look(kitchen, lock)?;
        Ok(matches!(found, Found::Held(holder) if holder.pid.to_string() == process))
    }

    /// Lets the process that has `lock` go on. Returns whether it was holding.
    pub fn release(kitchen: &Path, lock: &str) -> Result<bool, Error> {
        let is_set = Self::is_set(kitchen, lock)?;
        if is_set {
            remove_if_there(&Self::path(kitchen, lock))?;
        }
        Ok(is_set)
    }
}

impl Drop for HoldMarker {
    fn drop(&mut self) {
        // A file that stays counts for nothing without the lock.
        let _ = remove_if_there(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marker_counts_only_with_its_lock() {
        let directory = tempfile::tempdir().unwrap();
        let kitchen = directory.path();
        let marker = HoldMarker::create(kitchen, "web").unwrap();
        assert!(!HoldMarker::release(kitchen, "web").unwrap());

        let _lock = Lock::take(kitchen, "web", "test", None).unwrap();
        assert!(marker.exists());
        assert!(HoldMarker::release(kitchen, "web").unwrap());
        assert!(!marker.exists());
        assert!(!HoldMarker::release(kitchen, "web").unwrap());
    }
}
