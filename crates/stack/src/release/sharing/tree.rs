//! Finds the files that commands have saved in a directory, and tells them from code and from the results of builds.

use std::collections::{HashSet, VecDeque};
use std::fs::{self, DirEntry, Metadata};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_system::os;
use serde::{Deserialize, Serialize};

use crate::release::git::{Repository, split_items};
use crate::release::settings::{LARGEST_FILE, is_generated};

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

    /// Also true below a submodule whose files git does not list.
    pub fn tracks(&self, name: &Path) -> bool {
        name.ancestors().any(|part| self.tracked.contains(part))
    }

    /// The relative paths of the files that were written since `start`. It looks at `budget` entries, and not into `skipped`.
    pub fn list_saved_files(
        &self,
        start: SystemTime,
        skipped: &[PathBuf],
        mut budget: usize,
    ) -> Vec<PathBuf> {
        let is_new = |found: Metadata| {
            Version::from_metadata(&found).is_some_and(|version| version.time >= start)
        };
        let mut saved = Vec::new();
        let mut pending = VecDeque::from([PathBuf::new()]);
        while budget > 0
            && saved.len() < MOST_FILES
            && let Some(directory) = pending.pop_front()
        {
            let entries = fs::read_dir(self.top.join(&directory));
            let entries: Vec<_> = entries
                .into_iter()
                .flatten()
                .flatten()
                .take(budget)
                .collect();
            budget -= entries.len();
            if self.is_other_repository(&directory, &entries) {
                continue;
            }
            let mut files = Vec::new();
            for entry in entries {
                let name = directory.join(entry.file_name());
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    let is_skipped = is_generated(&entry.file_name().to_string_lossy())
                        || skipped.contains(&entry.path());
                    if !is_skipped {
                        pending.push_back(name);
                    }
                } else if !self.tracked.contains(&name) && entry.metadata().is_ok_and(is_new) {
                    files.push(name);
                }
            }
            if files.len() <= MOST_FILES_IN_DIRECTORY {
                saved.append(&mut files);
            }
        }
        saved
    }

    /// A clone that a script has made is code, although no release tracks its files.
    fn is_other_repository(&self, directory: &Path, entries: &[DirEntry]) -> bool {
        let names = || entries.iter().map(DirEntry::file_name);
        directory != Path::new("")
            && names().any(|name| name == ".git")
            && !names().any(|name| self.tracked.contains(&directory.join(name)))
    }
}

/// The nearest `budget` paths below `top`, outside of generated directories.
pub(super) fn list_paths(top: &Path, budget: usize) -> HashSet<PathBuf> {
    let mut paths = HashSet::new();
    let mut pending = VecDeque::from([top.to_owned()]);
    while paths.len() < budget
        && let Some(directory) = pending.pop_front()
    {
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            if entry.file_type().is_ok_and(|kind| kind.is_dir())
                && !is_generated(&entry.file_name().to_string_lossy())
            {
                pending.push_back(entry.path());
            }
            paths.insert(entry.path());
        }
    }
    paths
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
