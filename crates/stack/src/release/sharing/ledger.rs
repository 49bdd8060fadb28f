//! Remembers the copies that the kitchen has written, so that a later command can replace or remove them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banquet_system::{files, private};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::tree::Version;
use crate::release::usage::{has_machines, has_no_link_above};

/// In `.kitchen`. It has no content of any file.
const FILE: &str = "shared-files.json";
const FORMAT: u64 = 1;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Entries {
    format: u64,
    files: BTreeMap<PathBuf, Entry>,
    directories: BTreeSet<PathBuf>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    version: Option<Version>,
    /// False if it has replaced the file of a command, or has been changed since.
    is_created: bool,
}

pub(super) struct Ledger {
    kitchen: PathBuf,
    entries: Entries,
    /// The files that this process has written. Its commands may change them, and they still count as copies.
    written: BTreeSet<PathBuf>,
}

impl Ledger {
    /// Forgets the copies that somebody has changed since, which makes them the user's.
    pub fn open(root: &Path) -> Self {
        let kitchen = root.join(".kitchen");
        let stored = fs::read(kitchen.join(FILE)).unwrap_or_default();
        let stored: Value = serde_json::from_slice(&stored).unwrap_or_default();
        let mut entries = Entries::default();
        let format = stored["format"].as_u64().unwrap_or(FORMAT);
        if format == FORMAT {
            entries = serde_json::from_value(stored).unwrap_or_default();
        }
        entries.format = format;
        entries
            .files
            .retain(|path, entry| entry.version == Version::read(path));
        Self {
            kitchen,
            entries,
            written: BTreeSet::new(),
        }
    }

    pub fn has(&self, path: &Path) -> bool {
        self.entries.files.contains_key(path)
    }

    pub fn has_created(&self, path: &Path) -> bool {
        let entry = self.entries.files.get(path);
        entry.is_some_and(|entry| entry.is_created)
    }

    /// Only the user can read the file.
    pub fn write(&mut self, path: &Path, content: &[u8]) -> io::Result<()> {
        let is_created = self.has_created(path) || !path.exists();
        let directories = path.ancestors().skip(1);
        let missing: Vec<&Path> = directories.take_while(|above| !above.exists()).collect();
        if let Some(directory) = missing.first() {
            private::directory(directory)?;
        }
        files::replace(path, content)?;
        let created = missing.into_iter().map(PathBuf::from);
        self.entries.directories.extend(created);
        let entry = Entry {
            version: Version::read(path),
            is_created,
        };
        self.entries.files.insert(path.into(), entry);
        self.written.insert(path.into());
        self.store()
    }

    /// Removes the files that it has created and nobody has changed, unless the project has a machine.
    pub fn close(mut self) {
        let is_needed = has_machines(&self.kitchen);
        // Another command may be running, and have stored more.
        if self.written.is_empty() && (is_needed || self.entries.files.is_empty()) {
            return;
        }
        self.entries.files.retain(|path, entry| {
            let version = Version::read(path);
            if self.written.contains(path) && entry.version != version {
                // The change may be the user's.
                entry.is_created = false;
                entry.version = version;
            }
            let is_copy = version.is_some() && entry.version == version && has_no_link_above(path);
            is_copy && (is_needed || !entry.is_created || fs::remove_file(path).is_err())
        });
        if !is_needed {
            for directory in std::mem::take(&mut self.entries.directories).iter().rev() {
                let _ = fs::remove_dir(directory);
            }
        }
        // Without it, the copies count as the user's, which loses nothing.
        let _ = self.store();
    }

    fn store(&self) -> io::Result<()> {
        let path = self.kitchen.join(FILE);
        if self.entries.format != FORMAT {
            return Ok(());
        }
        if self.entries.files.is_empty() {
            return files::remove_if_exists(&path);
        }
        private::directory(&self.kitchen)?;
        files::replace(&path, &serde_json::to_vec(&self.entries)?)
    }
}
