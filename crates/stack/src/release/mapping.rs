//! Relates the paths of a release to those of the working tree.
//!
//! A project can use paths above its own directory, as `../app` from `deploy`. So the two directories are extended
//! upwards for as long as their names agree.

use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;
use banquet_system::os;

#[derive(Clone, Debug)]
pub struct Mapping {
    pub release_top: PathBuf,
    pub working_top: PathBuf,
    is_export: bool,
}

impl Mapping {
    /// `root` is the project's directory in the working tree.
    pub fn new(release: &Release, root: &Path) -> Self {
        let mut working_top = os::real_path(root).unwrap_or_else(|_| root.into());
        let mut release_top = release.root.clone();
        if release.root == root {
            release_top.clone_from(&working_top);
        }
        while release_top != working_top
            && release_top.file_name() == working_top.file_name()
            && release_top.pop()
        {
            working_top.pop();
        }
        Self {
            release_top,
            working_top,
            is_export: release.export.is_some(),
        }
    }

    /// The counterpart of a path that the files of the release name.
    pub fn to_working_tree(&self, path: &Path) -> PathBuf {
        let is_in_inner_tree =
            path.starts_with(&self.working_top) && self.working_top.starts_with(&self.release_top);
        if is_in_inner_tree {
            return path.into();
        }
        // Beside a repository there can be other directories, and beside its export there are none.
        let parents = self.release_top.parent().zip(self.working_top.parent());
        let beside = || {
            let (from, to) = parents.filter(|_| self.is_export)?;
            rebase(path, from, to)
        };
        rebase(path, &self.release_top, &self.working_top)
            .or_else(beside)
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
