//! Decides which of the user's edits reach a copy.
//!
//! A mount can have code and data, and the user's own project may change its data at any time. No part of that must
//! reach a database of the copy. So a file stays as it is if a service of the copy has written it. Files that git does
//! not track also stay if a service has written others in their group, unless they look like code. A group without
//! any source file is a database if the same file has changed on both sides, and its text files are data too.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use banquet_stack::release::Code;

use super::stamps::Files;

/// Services write such files beside their code.
const SIDE_FILES: [&str; 2] = [".log", ".pid"];
/// The directory of a database lacks these.
const SOURCE_EXTENSIONS: [&str; 22] = [
    "c", "cpp", "cs", "css", "ex", "go", "html", "java", "js", "jsx", "lua", "mjs", "php", "pl",
    "py", "rb", "rs", "sh", "ts", "tsx", "yaml", "yml",
];
/// Git tracks these only to have an empty directory.
const PLACEHOLDERS: [&str; 3] = [".gitignore", ".gitkeep", ".keep"];

pub struct Comparison<'a> {
    /// The files of the source that the copy has received.
    pub received: &'a Files,
    /// The files of the source now.
    pub current: &'a Files,
    /// The stamp of each file in the copy.
    pub in_copy: &'a BTreeMap<String, u64>,
    /// The files of the source that git does not ignore.
    pub code: &'a Code,
    /// The paths in the copy that services mount.
    pub mounts: &'a BTreeSet<String>,
}

/// The changed files, by what happens to them in the copy.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Edits {
    pub applied: Vec<String>,
    pub withheld: Vec<String>,
}

/// The largest directory around a file without any tracked file, up to its mount.
#[derive(PartialEq, Eq, Hash)]
enum Group<'a> {
    Directory(&'a str),
    /// The file's own directory has tracked files.
    BesideCode(&'a str),
}

/// The names of the files that are new, edited or removed.
pub fn list_changes<'a>(received: &'a Files, current: &'a Files) -> Vec<&'a String> {
    let edited = current
        .keys()
        .filter(|name| received.get(*name) != current.get(*name));
    let removed = received.keys().filter(|name| !current.contains_key(*name));
    edited.chain(removed).collect()
}

impl Comparison<'_> {
    /// `is_text` reads the beginning of a file of the source.
    pub fn choose_edits(&self, is_text: impl Fn(&str) -> bool) -> Edits {
        let is_tracked = |name: &str| self.code.get(name).is_some_and(|file| file.is_tracked);
        let tracked = self
            .code
            .keys()
            .filter(|name| is_tracked(name) && !PLACEHOLDERS.iter().any(|end| name.ends_with(end)));
        let with_code: HashSet<&str> = tracked.flat_map(|name| list_parents(name)).collect();
        let group_of = |name| self.find_group(name, &with_code);
        let is_data = |name: &&String| {
            self.is_written(name) && !SIDE_FILES.iter().any(|end| name.ends_with(end))
        };
        let changes = list_changes(self.received, self.current);
        let with_data: HashSet<Group<'_>> = self
            .in_copy
            .keys()
            .filter(is_data)
            .map(|name| group_of(name))
            .collect();
        let in_use: HashSet<Group<'_>> = changes
            .iter()
            .copied()
            .filter(is_data)
            .map(|name| group_of(name))
            .collect();
        let remaining: HashSet<Group<'_>> =
            self.current.keys().map(|name| group_of(name)).collect();
        let with_sources: HashSet<Group<'_>> = self
            .current
            .iter()
            .filter(|(name, stamp)| stamp.is_executable || has_source_extension(name))
            .map(|(name, _)| group_of(name))
            .collect();

        let mut edits = Edits::default();
        for name in changes {
            let group = group_of(name);
            let is_beside_code = matches!(group, Group::BesideCode(_));
            let is_applied = match self.current.get(name) {
                _ if self.is_written(name) => false,
                _ if is_tracked(name) || !with_data.contains(&group) => true,
                _ if !is_beside_code
                    && in_use.contains(&group)
                    && !with_sources.contains(&group) =>
                {
                    false
                }
                Some(stamp) => {
                    (is_beside_code || self.code.contains_key(name))
                        && (stamp.is_executable || is_text(name))
                }
                // The user may have deleted their own data, or their project may have rotated it.
                None => is_beside_code || (remaining.contains(&group) && !in_use.contains(&group)),
            };
            if is_applied {
                edits.applied.push(name.clone());
            } else {
                edits.withheld.push(name.clone());
            }
        }
        edits
    }

    fn is_written(&self, name: &str) -> bool {
        let has_stamp =
            |files: &Files, stamp| files.get(name).is_some_and(|own| own.shared == stamp);
        self.in_copy.get(name).is_some_and(|stamp| {
            !has_stamp(self.received, *stamp) && !has_stamp(self.current, *stamp)
        })
    }

    fn find_group<'n>(&self, name: &'n str, with_code: &HashSet<&str>) -> Group<'n> {
        let mut largest = None;
        for parent in list_parents(name) {
            if with_code.contains(parent) {
                return largest.map_or(Group::BesideCode(parent), Group::Directory);
            }
            largest = Some(parent);
            if self.mounts.contains(parent) {
                break;
            }
        }
        Group::Directory(largest.unwrap_or_default())
    }
}

fn has_source_extension(name: &str) -> bool {
    name.rsplit_once('.')
        .is_some_and(|(_, extension)| SOURCE_EXTENSIONS.contains(&extension))
}

/// The directories around a file, the innermost first. The last one is the source itself, as an empty text.
fn list_parents(name: &str) -> impl Iterator<Item = &str> {
    name.rmatch_indices('/')
        .map(|(end, _)| &name[..end])
        .chain([""])
}

#[cfg(test)]
mod tests {
    use banquet_stack::release::CodeFile;

    use super::*;
    use crate::compose::mounts::stamps::Stamp;

    /// Each row has a name, its state in git, and its stamps as received, now and in the copy. 0 stands for none.
    /// Returns the applied names. A name with `.bin` is not text.
    fn apply(rows: &[(&str, &str, u64, u64, u64)]) -> Vec<String> {
        let mut received = Files::new();
        let mut current = Files::new();
        let mut in_copy = BTreeMap::new();
        let mut code = Code::new();
        for &(name, git, then, now, copied) in rows {
            let stamp = |shared| Stamp {
                shared,
                nanos: 0,
                is_executable: false,
            };
            received.extend((then > 0).then(|| (name.into(), stamp(then))));
            current.extend((now > 0).then(|| (name.into(), stamp(now))));
            in_copy.extend((copied > 0).then(|| (name.into(), copied)));
            if git != "ignored" && now > 0 {
                let is_tracked = git == "tracked";
                code.insert(
                    name.into(),
                    CodeFile {
                        path: name.into(),
                        is_tracked,
                    },
                );
            }
        }
        let comparison = Comparison {
            received: &received,
            current: &current,
            in_copy: &in_copy,
            code: &code,
            mounts: &["".into(), "db".into()].into(),
        };
        comparison
            .choose_edits(|name| !name.ends_with(".bin"))
            .applied
    }

    #[test]
    fn code_and_builds_arrive_and_the_users_data_does_not() {
        let applied = apply(&[
            (".env", "ignored", 1, 2, 1),
            ("app.py", "tracked", 1, 2, 1),
            ("build/app.bin", "ignored", 1, 2, 1),
            ("build/app.log", "ignored", 0, 0, 3),
            ("data/.gitkeep", "tracked", 1, 1, 1),
            ("data/index/a", "ignored", 1, 2, 1),
            ("data/table", "ignored", 1, 1, 3),
            ("fixture.bin", "tracked", 1, 2, 3),
            ("gone.py", "tracked", 1, 0, 1),
            ("sqlite-wal.bin", "ignored", 0, 2, 0),
        ]);
        assert_eq!(applied, [".env", "app.py", "build/app.bin", "gone.py"]);
    }

    #[test]
    fn without_git_only_text_arrives_beside_data() {
        let applied = apply(&[
            ("app.py", "none", 1, 2, 1),
            ("db/control.bin", "none", 1, 2, 3),
            ("db/segment.bin", "none", 1, 0, 1),
            ("db/table.bin", "none", 1, 2, 1),
            ("gone.py", "none", 1, 0, 1),
            ("state", "none", 0, 0, 3),
        ]);
        assert_eq!(applied, ["app.py", "gone.py"]);
    }

    #[test]
    fn text_files_of_a_database_stay_but_code_beside_its_file_arrives() {
        let applied = apply(&[
            ("app.bin", "none", 1, 2, 3),
            ("app.py", "none", 1, 2, 1),
            ("db/1.aof", "none", 1, 0, 3),
            ("db/2.aof", "none", 0, 2, 0),
            ("db/manifest", "none", 1, 2, 1),
            ("version", "none", 1, 2, 1),
        ]);
        assert_eq!(applied, ["app.py", "version"]);
    }

    #[test]
    fn copy_keeps_its_data_if_the_user_deletes_theirs() {
        let applied = apply(&[("db/new", "none", 0, 0, 3), ("db/old", "none", 1, 0, 1)]);
        assert!(applied.is_empty());
    }
}
