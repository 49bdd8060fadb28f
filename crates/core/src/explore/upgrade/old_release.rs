//! Finds the release from which the upgrade starts, before any machine is made.

use std::path::Path;

use banquet_sdk::releases::Release;
use banquet_stack::release::{CodeReader, find_release, list_exports, remove_export};

use crate::config::Problem;

pub(super) const EQUAL_HELP: &str =
    "Name the release that is in production, such as the last tag before this commit.";

/// If it has exported a commit, that is removed with it.
pub(in crate::explore) struct OldRelease {
    pub release: Release,
    has_own_export: bool,
}

impl OldRelease {
    pub fn find(words: &[String], root: &Path) -> Result<Self, Problem> {
        let earlier = list_exports(root);
        let release = find_release(words, root).map_err(Problem::from_error)?;
        let old = Self {
            has_own_export: release
                .export
                .as_ref()
                .is_some_and(|export| !earlier.contains(export)),
            release,
        };
        let new = Release::working_tree(root);
        let reader = CodeReader::new(root, [&old.release]);
        if old.release.variables.is_empty()
            && reader.list_differences(&old.release, &new).is_empty()
        {
            let message = format!(
                "the release `{}` has the same files as the working tree",
                words.join(" ")
            );
            let mut help = EQUAL_HELP.to_owned();
            if root
                .ancestors()
                .any(|above| above.join(".gitmodules").exists())
            {
                help += "\nA submodule counts only if it is checked out: `git submodule update --init`.";
            }
            return Err(Problem::error(message).help(help));
        }
        Ok(old)
    }
}

impl Drop for OldRelease {
    fn drop(&mut self) {
        if let Some(export) = self.release.export.as_ref().filter(|_| self.has_own_export) {
            remove_export(export);
        }
    }
}
