//! Finds the release from which the upgrade starts, before any machine is made.

use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;
use banquet_stack::release::{CodeReader, find_release, list_exports, remove_export};

use crate::config::Problem;
use crate::explore::model::EQUAL_HELP;

/// If it has exported a commit, that is removed with it.
pub(crate) struct OldRelease {
    pub release: Release,
    export: Option<PathBuf>,
}

impl OldRelease {
    pub fn open(words: &[String], root: &Path) -> Result<Self, Problem> {
        let earlier = list_exports(root);
        let release = find_release(words, root).map_err(Problem::from_error)?;
        let export = release.export.clone().filter(|own| !earlier.contains(own));
        Ok(Self { release, export })
    }

    /// Refuses one that equals the working tree.
    pub fn find(words: &[String], root: &Path) -> Result<Self, Problem> {
        let old = Self::open(words, root)?;
        let (release, new) = (&old.release, Release::working_tree(root));
        let reader = CodeReader::new(root, [release]);
        if !release.variables.is_empty() || !reader.list_differences(release, &new).is_empty() {
            return Ok(old);
        }
        let name = words.join(" ");
        let message = format!("the release `{name}` has the same files as the working tree");
        let mut help = EQUAL_HELP.to_owned();
        if root.ancestors().any(|own| own.join(".gitmodules").exists()) {
            help +=
                "\nA submodule counts only if it is checked out: `git submodule update --init`.";
        }
        Err(Problem::error(message).help(help))
    }
}

impl Drop for OldRelease {
    fn drop(&mut self) {
        if let Some(export) = &self.export {
            remove_export(export);
        }
    }
}
