//! Lets the commands of two releases share the files that they save, as they would in the one directory of a server.
//!
//! The step `run` calls it before and after each command of an old release, so the commands of the working tree need
//! no call. A `tree` finds the saved files, and the `ledger` knows which of the user's files are the kitchen's copies.

mod ledger;
mod tree;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use banquet_sdk::releases::Release;
use banquet_system::files::if_exists;
use banquet_system::os;

use self::ledger::Ledger;
use self::tree::{Tree, Version};
use super::mapping::Mapping;
use super::settings::exclude_from_status;
use super::usage::has_no_link_above;

/// A search looks at this many entries of each tree, the nearest first.
const FULL_SEARCH: usize = 200_000;
/// The same for a command that repeats, whose time may be measured.
const SHORT_SEARCH: usize = 1000;

/// By their roots. It belongs to the process, because the runs of an exploration share their files too.
static PROJECTS: Mutex<BTreeMap<PathBuf, Project>> = Mutex::new(BTreeMap::new());

/// The reason for a call of [`share_files`].
#[derive(Clone, Debug)]
pub struct Occasion {
    /// Names the start or the end of a step of the run. If it repeats, the search for new files is short.
    pub name: String,
    /// Older files are the user's.
    pub run_start: SystemTime,
}

struct Project {
    start: SystemTime,
    ledger: Ledger,
    /// The paths below each top that were there before any command.
    existing: BTreeMap<PathBuf, HashSet<PathBuf>>,
    /// By the top of the release.
    pairs: BTreeMap<PathBuf, Pair>,
}

/// The working tree and a release, in this order.
struct Pair {
    trees: [Tree; 2],
    /// The files as they were after the last exchange, by their relative paths.
    known: BTreeMap<PathBuf, [Option<Version>; 2]>,
    occasions: BTreeSet<String>,
}

fn lock_projects() -> MutexGuard<'static, BTreeMap<PathBuf, Project>> {
    PROJECTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// From the first call on, the new files of the project in `root` count as those of commands.
pub(super) fn begin(release: &Release, root: &Path) {
    let mut projects = lock_projects();
    let project = projects
        .entry(root.into())
        .or_insert_with(|| Project::new(root));
    project.list_existing(release, root);
}

pub(super) fn finish() {
    let roots: Vec<PathBuf> = lock_projects().keys().cloned().collect();
    for root in roots {
        finish_project(&root);
    }
}

pub(super) fn finish_project(root: &Path) {
    if let Some(project) = lock_projects().remove(root) {
        project.ledger.close();
    }
}

/// Whether `path` of the project in `root` is the copy of a file that a command has saved, also in an earlier run.
pub fn is_shared_file(root: &Path, path: &Path) -> bool {
    let projects = lock_projects();
    let project = projects.get(root).zip(os::real_path(path).ok());
    project.is_some_and(|(project, path)| project.ledger.has(&path))
}

/// Copies the files that commands have saved in `release` or in the working tree to the other one. Returns those files
/// of the working tree that it has not replaced, because they are the user's. Blocks.
pub fn share_files(
    release: &Release,
    root: &Path,
    occasion: &Occasion,
) -> io::Result<Vec<PathBuf>> {
    let mapping = Mapping::new(release, root);
    if mapping.release_top == mapping.working_top {
        return Ok(Vec::new());
    }
    let mut projects = lock_projects();
    let project = projects
        .entry(root.into())
        .or_insert_with(|| Project::new(root));
    project.start = project.start.min(occasion.run_start);
    project.list_existing(release, root);
    let mut tops: Vec<PathBuf> = project.pairs.keys().cloned().collect();
    tops.extend([mapping.release_top.clone(), mapping.working_top.clone()]);
    let pair = project.pairs.entry(mapping.release_top.clone());
    let pair = pair.or_insert_with(|| Pair {
        trees: [
            Tree::read(&mapping.working_top, false),
            Tree::read(&mapping.release_top, release.export.is_some()),
        ],
        known: BTreeMap::new(),
        occasions: BTreeSet::new(),
    });
    let is_first = pair.occasions.insert(occasion.name.clone());
    let budget = if is_first { FULL_SEARCH } else { SHORT_SEARCH };
    pair.search(project.start, &tops, budget);
    pair.exchange(project.start, &project.existing, &mut project.ledger)
}

impl Project {
    fn new(root: &Path) -> Self {
        Self {
            start: SystemTime::now(),
            ledger: Ledger::open(root),
            existing: BTreeMap::new(),
            pairs: BTreeMap::new(),
        }
    }

    /// Times cannot tell a new file from one that an editor or `sed -i` has saved.
    fn list_existing(&mut self, release: &Release, root: &Path) {
        let mapping = Mapping::new(release, root);
        let directory = release.export.is_none().then_some(mapping.release_top);
        for top in directory.into_iter().chain([mapping.working_top]) {
            self.existing
                .entry(top)
                .or_insert_with_key(|top| tree::list_paths(top, FULL_SEARCH));
        }
    }
}

impl Pair {
    /// A release can lie inside the working tree, so the search enters none of the `tops`.
    fn search(&mut self, start: SystemTime, tops: &[PathBuf], budget: usize) {
        for tree in &self.trees {
            for name in tree.list_saved_files(start, tops, budget) {
                if !self.trees.iter().any(|tree| tree.tracks(&name)) {
                    self.known.entry(name).or_default();
                }
            }
        }
    }

    fn exchange(
        &mut self,
        start: SystemTime,
        existing: &BTreeMap<PathBuf, HashSet<PathBuf>>,
        ledger: &mut Ledger,
    ) -> io::Result<Vec<PathBuf>> {
        let mut spared = Vec::new();
        for (name, before) in &mut self.known {
            let paths = self.trees.each_ref().map(|tree| tree.top.join(name));
            let mut now = paths.each_ref().map(|path| Version::read(path));
            let has_changed = |side: &usize| {
                let is_old = now[*side].is_some_and(|version| version.time < start);
                now[*side] != before[*side] && !(is_old && before[*side].is_none())
            };
            let changed = [0, 1].into_iter().filter(has_changed);
            if let Some(from) = changed.max_by_key(|side| now[*side].map(|version| version.time)) {
                let to = 1 - from;
                let target = Target {
                    path: &paths[to],
                    is_in_checkout: self.trees[to].is_checkout,
                    is_from_this_run: now[to].is_some_and(|version| version.time >= start)
                        && existing
                            .get(&self.trees[to].top)
                            .is_some_and(|old| !old.contains(&paths[to])),
                };
                match target.update(&paths[from], ledger)? {
                    Update::Done => {
                        now[to] = Version::read(&paths[to]);
                        if target.is_in_checkout {
                            exclude_from_status(&self.trees[to].top, [&os::slashed(name)])?;
                        }
                    }
                    Update::Spared if to == 0 => spared.push(name.clone()),
                    Update::Spared | Update::Skipped => {}
                }
            }
            *before = now;
        }
        self.known.retain(|_, versions| *versions != [None; 2]);
        Ok(spared)
    }
}

struct Target<'a> {
    path: &'a Path,
    is_in_checkout: bool,
    is_from_this_run: bool,
}

enum Update {
    Done,
    /// The target is a file of the user's.
    Spared,
    Skipped,
}

impl Target<'_> {
    fn update(&self, source: &Path, ledger: &mut Ledger) -> io::Result<Update> {
        let path = self.path;
        let existing = path.symlink_metadata().ok();
        if !has_no_link_above(path) || existing.as_ref().is_some_and(|found| !found.is_file()) {
            return Ok(Update::Skipped);
        }
        if if_exists(source.symlink_metadata()).is_ok_and(|found| found.is_none()) {
            if existing.is_none() || !(self.is_in_checkout || ledger.has_created(path)) {
                return Ok(Update::Skipped);
            }
            return fs::remove_file(path).map(|()| Update::Done);
        }
        let Some(content) = tree::read_saved_file(source) else {
            return Ok(Update::Skipped);
        };
        if tree::read_saved_file(path).as_ref() == Some(&content) {
            return Ok(Update::Skipped);
        }
        let is_replaceable = self.is_in_checkout || self.is_from_this_run || ledger.has(path);
        if existing.is_some() && !is_replaceable {
            return Ok(Update::Spared);
        }
        // A directory that is read-only or another user's must not fail a command that may not need the file.
        match ledger.write(path, &content) {
            Err(error) if error.kind() != io::ErrorKind::StorageFull => Ok(Update::Skipped),
            written => written.map(|()| Update::Done),
        }
    }
}
