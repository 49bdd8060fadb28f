//! Lists the files that follow a release. With git, these are all that it does not ignore, and otherwise all.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_sdk::releases::Release;
use banquet_system::files::walk;
use banquet_system::os;

use super::git::{Repository, split_items};
use super::mapping::Mapping;

/// If git tracks none of a directory, a larger one holds data.
const MOST_UNTRACKED_FILES: usize = 50_000;
const MOST_UNTRACKED_BYTES: u64 = 1 << 30;
/// Tools keep their own files in these.
pub const OWN_DIRECTORIES: [&str; 3] = [".git", ".kitchen", "__pycache__"];

/// By the path below the listed one, with `/`. It is empty if that is a file itself.
pub type Code = BTreeMap<String, CodeFile>;

#[derive(Clone, Debug)]
pub struct CodeFile {
    pub path: PathBuf,
    /// Without git's word, it may also be data.
    pub is_tracked: bool,
}

impl CodeFile {
    pub fn has_changed_since(&self, moment: SystemTime) -> bool {
        self.path.symlink_metadata().is_ok_and(|found| {
            let mut times = [found.modified(), found.created()].into_iter().flatten();
            times.any(|time| time > moment)
        })
    }
}

/// All of its methods block.
#[derive(Clone, Debug)]
pub struct CodeReader {
    root: PathBuf,
    repository: Option<Repository>,
    /// Files outside of it belong to no release.
    scope: PathBuf,
}

impl CodeReader {
    /// For the project in `root`, and the `releases` that it names.
    pub fn new<'a>(root: &Path, releases: impl IntoIterator<Item = &'a Release>) -> Self {
        let repository = Repository::find(root)
            .ok()
            .filter(|found| !found.ignores_prefix());
        let mut tops: Vec<PathBuf> = releases
            .into_iter()
            .map(|release| Mapping::new(release, root).working_top)
            .collect();
        tops.push(os::real_path(root).unwrap_or_else(|_| root.into()));
        tops.extend(repository.as_ref().map(|found| found.top.clone()));
        Self {
            root: root.into(),
            scope: tops.into_iter().min().unwrap_or_default(),
            repository,
        }
    }

    /// The code that `release` has at `path`, which is a path of the working tree without symbolic links.
    pub fn list(&self, release: &Release, path: &Path) -> Code {
        if !path.starts_with(&self.scope) {
            return Code::new();
        }
        let mapping = Mapping::new(release, &self.root);
        let base = mapping.to_release(path);
        let files = self
            .ask_git(&mapping, path)
            .unwrap_or_else(|| list_all(&base));
        let name = |file: &CodeFile| {
            let inner = file.path.strip_prefix(&base).ok()?;
            let parts: Vec<_> = inner.iter().map(|part| part.to_string_lossy()).collect();
            let is_own = parts.iter().any(|part| OWN_DIRECTORIES.contains(&&**part));
            (!is_own).then(|| parts.join("/"))
        };
        let mut code: Code = files
            .into_iter()
            .filter_map(|file| Some((name(&file)?, file)))
            .collect();
        if release.export.is_some() {
            for file in code.values_mut() {
                file.is_tracked = true;
            }
        }
        if is_too_large(code.values().filter(|file| !file.is_tracked)) {
            code.retain(|_, file| file.is_tracked);
        }
        code
    }

    /// All code of `release`. For the working tree, that is its whole repository.
    pub fn list_tree(&self, release: &Release) -> Code {
        if release.root == self.root {
            return self.list(release, &self.scope);
        }
        self.list(release, &Mapping::new(release, &self.root).working_top)
    }

    /// The paths in which the code of two releases differs, relative to the top of the project's tree.
    pub fn list_differences(&self, first: &Release, second: &Release) -> Vec<String> {
        if first.root == second.root {
            return Vec::new();
        }
        let tops = [first, second].map(|release| Mapping::new(release, &self.root).working_top);
        let top = tops.into_iter().min().unwrap_or_default();
        let [first, second] = [first, second].map(|release| self.list(release, &top));
        let read = |code: &Code, name: &String| {
            let path = &code.get(name)?.path;
            let (target, content) = (std::fs::read_link(path).ok(), std::fs::read(path).ok());
            Some((target, content, os::is_executable(path)))
        };
        let names: BTreeSet<&String> = first.keys().chain(second.keys()).collect();
        let differing = names
            .into_iter()
            .filter(|name| read(&first, name) != read(&second, name));
        differing.cloned().collect()
    }

    /// Git looks at the files of the release with the index and the rules of the working tree.
    fn ask_git(&self, mapping: &Mapping, path: &Path) -> Option<Vec<CodeFile>> {
        let repository = self.repository.as_ref()?;
        let is_same_tree = mapping.release_top == mapping.working_top;
        if !is_same_tree && !repository.top.starts_with(&mapping.working_top) {
            return None;
        }
        let inner = path.strip_prefix(&repository.top).ok()?;
        let tree = mapping.to_release(&repository.top);
        let mut command = repository.command(&["--literal-pathspecs", "ls-files", "-z", "-t"]);
        command.args([
            "--cached",
            "--others",
            "--exclude-standard",
            "--exclude=.kitchen",
            "--",
        ]);
        command.arg(Path::new(".").join(inner));
        command.current_dir(&tree);
        command.env("GIT_WORK_TREE", &tree);
        let printed = Repository::run(command).ok()?;
        let mut files = Vec::new();
        for (tag, name) in split_items(&printed).filter_map(|item| item.split_once(' ')) {
            // A directory in this list is a submodule.
            let found = list_all(&tree.join(name)).into_iter();
            files.extend(found.map(|file| CodeFile {
                is_tracked: tag != "?",
                ..file
            }));
        }
        let is_in_submodule = || {
            let mut between = path
                .ancestors()
                .take_while(|above| *above != repository.top);
            between.any(|above| above.join(".git").exists())
        };
        (!files.is_empty() || !is_in_submodule()).then_some(files)
    }
}

/// The files and links at or below `path`. Those that cannot be listed are left out.
fn list_all(path: &Path) -> Vec<CodeFile> {
    let untracked = |path: PathBuf| CodeFile {
        path,
        is_tracked: false,
    };
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() => {}
        Ok(found) if found.is_file() || found.is_symlink() => return vec![untracked(path.into())],
        _ => return Vec::new(),
    }
    let entries = walk(path, |entry| {
        !OWN_DIRECTORIES
            .iter()
            .any(|name| entry.file_name() == *name)
    });
    let files = entries
        .flatten()
        .filter(|entry| entry.file_type().is_file() || entry.path_is_symlink());
    files
        .take(MOST_UNTRACKED_FILES + 1)
        .map(|entry| untracked(entry.into_path()))
        .collect()
}

fn is_too_large<'a>(files: impl Iterator<Item = &'a CodeFile>) -> bool {
    let sizes: Vec<u64> = files
        .map(|file| file.path.symlink_metadata().map_or(0, |found| found.len()))
        .collect();
    sizes.len() > MOST_UNTRACKED_FILES || sizes.iter().sum::<u64>() > MOST_UNTRACKED_BYTES
}
