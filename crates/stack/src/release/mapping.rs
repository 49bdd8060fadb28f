//! Relates the paths of a release to those of the working tree.
//!
//! A project can use paths above its own directory, as `../app` from `deploy`. So the two directories are extended
//! upwards: to the top of the checkout for a commit, and otherwise for as long as their names agree.

use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;
use banquet_system::os;

use super::surroundings::count_levels;

#[derive(Clone, Debug)]
pub struct Mapping {
    pub release_top: PathBuf,
    pub working_top: PathBuf,
    /// The number of directories above `release_top` that stand for those above `working_top`.
    levels_above: usize,
}

impl Mapping {
    /// `root` is the project's directory in the working tree.
    pub fn new(release: &Release, root: &Path) -> Self {
        let mut working_top = os::real_path(root).unwrap_or_else(|_| root.into());
        let mut release_top = release.root.clone();
        if release.root == root {
            release_top.clone_from(&working_top);
        }
        let export = release.export.as_deref();
        let levels = export.map_or(0, count_levels);
        let is_below_top = |own: &Path, working: &Path| match export {
            Some(export) => own
                .strip_prefix(export)
                .is_ok_and(|inner| inner.iter().count() > levels),
            None => own != working && own.file_name() == working.file_name(),
        };
        while is_below_top(&release_top, &working_top) && release_top.pop() {
            working_top.pop();
        }
        Self {
            release_top,
            working_top,
            // A flat export has nothing beside it, but its files may name such a path.
            levels_above: export.map_or(0, |_| levels.max(1)),
        }
    }

    /// The counterpart of a path that the files of the release name.
    pub fn to_working_tree(&self, path: &Path) -> PathBuf {
        let is_in_inner_tree =
            path.starts_with(&self.working_top) && self.working_top.starts_with(&self.release_top);
        if is_in_inner_tree {
            return path.into();
        }
        self.release_top
            .ancestors()
            .zip(self.working_top.ancestors())
            .take(1 + self.levels_above)
            .find_map(|(from, to)| rebase(path, from, to))
            .unwrap_or_else(|| path.into())
    }

    /// The counterpart of a path of the working tree. It need not exist.
    pub fn to_release(&self, path: &Path) -> PathBuf {
        rebase(path, &self.working_top, &self.release_top).unwrap_or_else(|| path.into())
    }
}

fn rebase(path: &Path, from: &Path, to: &Path) -> Option<PathBuf> {
    let inner = path.strip_prefix(from).ok()?;
    Some(to.components().chain(inner.components()).collect())
}
