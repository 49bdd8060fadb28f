//! Finds the files that commands have saved in a directory, and tells them from code and from the results of builds.

use std::collections::{HashSet, VecDeque};
use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_system::os;
use serde::{Deserialize, Serialize};

use crate::release::git::{Repository, split_items};
use crate::release::settings::{LARGEST_FILE, is_generated};

/// A search looks at this many entries, the nearest first.
const MOST_ENTRIES: usize = 100_000;
/// More new files in one directory are the work of a build or a database.
const MOST_FILES_IN_DIRECTORY: usize = 32;
const MOST_FILES: usize = 256;
const CODE_EXTENSIONS: [&str; 32] = [
    "a", "c", "cc", "cjs", "class", "cpp", "cs", "css", "dll", "ex", "exe", "go", "h", "jar",
    "java", "js", "jsx", "kt", "mjs", "o", "php", "pl", "pm", "py", "pyc", "rb", "rs", "so", "sql",
    "ts", "tsx", "wasm",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Version {
    size: u64,
    /// Of its last modification, or of its creation if that is later, as after `docker cp`.
    pub time: SystemTime,
}

impl Version {
    /// `None` unless it is a regular file.
    pub fn read(path: &Path) -> Option<Self> {
        Self::from_metadata(&path.symlink_metadata().ok()?)
    }

    fn from_metadata(found: &Metadata) -> Option<Self> {
        let time = found.modified().ok().max(found.created().ok())?;
        found.is_file().then_some(Self {
            size: found.len(),
            time,
        })
    }
}

pub(super) struct Tree {
    pub top: PathBuf,
    /// Whether it is the kitchen's own, and so has no file of the user's.
    pub is_checkout: bool,
    tracked: HashSet<PathBuf>,
}

impl Tree {
    pub fn read(top: &Path, is_checkout: bool) -> Self {
        let listed = Repository::find(top).and_then(|repository| {
            let mut command = repository.command(&["ls-files", "-z", "--recurse-submodules"]);
            command.current_dir(top);
            Repository::run(command)
        });
        let listed = listed.unwrap_or_default();
        Self {
            top: top.into(),
            is_checkout,
            tracked: split_items(&listed).map(PathBuf::from).collect(),
        }
    }

    pub fn tracks(&self, name: &Path) -> bool {
        self.tracked.contains(name)
    }

    /// The relative paths of the files that were written since `start`. It does not look into `skipped`.
    pub fn list_saved_files(&self, start: SystemTime, skipped: &[PathBuf]) -> Vec<PathBuf> {
        let mut saved = Vec::new();
        let mut pending = VecDeque::from([PathBuf::new()]);
        let mut budget = MOST_ENTRIES;
        while let Some(directory) = pending.pop_front().filter(|_| saved.len() < MOST_FILES) {
            let entries = fs::read_dir(self.top.join(&directory));
            let mut files = Vec::new();
            for entry in entries.into_iter().flatten().flatten().take(budget) {
                budget -= 1;
                let name = directory.join(entry.file_name());
                let is_new = |found: Metadata| {
                    Version::from_metadata(&found).is_some_and(|version| version.time >= start)
                };
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    let is_skipped = is_generated(&entry.file_name().to_string_lossy())
                        || skipped.contains(&entry.path());
                    if !is_skipped {
                        pending.push_back(name);
                    }
                } else if !self.tracks(&name) && entry.metadata().is_ok_and(is_new) {
                    files.push(name);
                }
            }
            if files.len() <= MOST_FILES_IN_DIRECTORY {
                saved.append(&mut files);
            }
            if budget == 0 {
                break;
            }
        }
        saved
    }
}

/// The content of `path`, unless it is code, large, or the file of another user such as a service.
pub(super) fn read_saved_file(path: &Path) -> Option<Vec<u8>> {
    let found = path.symlink_metadata().ok()?;
    let extension = path.extension().unwrap_or_default();
    let is_code = CODE_EXTENSIONS.iter().any(|code| extension == *code) || path.ends_with(".git");
    if is_code || !found.is_file() || found.len() > LARGEST_FILE || !os::is_own(path, &found) {
        return None;
    }
    let content = fs::read(path).ok()?;
    let is_program = content.starts_with(b"#!") || content.starts_with(b"\x7fELF");
    (!is_program).then_some(content)
}
