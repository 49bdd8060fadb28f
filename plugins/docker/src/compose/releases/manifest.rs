//! The digests of the code at one mounted path, and the files that a move to other code replaces.

use std::collections::{BTreeMap, BTreeSet};

use banquet_helper::copy_protocol::digest_file;
use banquet_stack::release::Code;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub digests: BTreeMap<String, u64>,
    /// The files that are certainly code, because git tracks them.
    pub tracked: BTreeSet<String>,
}

/// The differing files of two manifests, by what happens to them in a copy.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Replacement {
    pub replaced: Vec<String>,
    /// A service has written them, so they are its data.
    pub written: Vec<String>,
}

impl Manifest {
    /// Blocks while it reads the files.
    pub fn read(code: &Code) -> Self {
        let digests = code
            .iter()
            .filter_map(|(name, file)| Some((name.clone(), digest_file(&file.path)?)));
        let tracked = code.iter().filter(|(_, file)| file.is_tracked);
        Self {
            digests: digests.collect(),
            tracked: tracked.map(|(name, _)| name.clone()).collect(),
        }
    }

    pub fn list_differences(&self, other: &Self) -> Vec<String> {
        let names: BTreeSet<&String> = self.digests.keys().chain(other.digests.keys()).collect();
        let differing = names
            .into_iter()
            .filter(|name| self.digests.get(*name) != other.digests.get(*name));
        differing.cloned().collect()
    }

    /// Plans the move to `target` of a copy that was given this code. `actual` has the digests that the differing
    /// files have in the copy now.
    ///
    /// Files that git does not track may be a database, of which no part must change. So they all stay if a service
    /// has written one of them, or if only one of the releases has any.
    pub fn plan_move(&self, target: &Self, actual: &BTreeMap<String, u64>) -> Replacement {
        let is_tracked =
            |name: &String| self.tracked.contains(name) || target.tracked.contains(name);
        let is_written = |name: &String| {
            let now = actual.get(name);
            now.is_some() && now != self.digests.get(name) && now != target.digests.get(name)
        };
        let (written, mut replaced): (Vec<String>, Vec<String>) = self
            .list_differences(target)
            .into_iter()
            .partition(is_written);
        if !written.iter().all(is_tracked) || self.digests.is_empty() || target.digests.is_empty() {
            replaced.retain(is_tracked);
        }
        Replacement { replaced, written }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Names that begin with `code` are tracked.
    fn manifest(files: &[(&str, u64)]) -> Manifest {
        let digests: BTreeMap<String, u64> = files
            .iter()
            .map(|(name, digest)| ((*name).into(), *digest))
            .collect();
        let tracked = digests
            .keys()
            .filter(|name| name.starts_with("code"))
            .cloned()
            .collect();
        Manifest { digests, tracked }
    }

    #[test]
    fn tracked_file_stays_only_if_a_service_has_written_it() {
        let old = manifest(&[
            ("code-a", 1),
            ("code-db", 1),
            ("code-gone", 1),
            ("code-same", 1),
        ]);
        let new = manifest(&[
            ("code-a", 2),
            ("code-db", 2),
            ("code-new", 2),
            ("code-same", 1),
        ]);
        let actual = manifest(&[("code-a", 1), ("code-db", 9), ("code-gone", 1)]);
        let plan = old.plan_move(&new, &actual.digests);
        assert_eq!(plan.replaced, ["code-a", "code-gone", "code-new"]);
        assert_eq!(plan.written, ["code-db"]);
    }

    #[test]
    fn untracked_files_move_together_or_not_at_all() {
        let old = manifest(&[("code", 1), ("index", 1), ("table", 1)]);
        let new = manifest(&[("code", 2), ("index", 2), ("table", 2)]);
        assert_eq!(
            old.plan_move(&new, &old.digests).replaced,
            ["code", "index", "table"]
        );
        let actual = manifest(&[("code", 1), ("index", 1), ("table", 9)]);
        assert_eq!(old.plan_move(&new, &actual.digests).replaced, ["code"]);
        assert_eq!(
            old.plan_move(&Manifest::default(), &old.digests).replaced,
            ["code"]
        );
    }
}
