//! Finds a repository that has the commit of a submodule, wherever that submodule is now.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use banquet_sdk::{Error, ErrorKind, Result};
use tempfile::TempDir;

use super::git::{Repository, split_items};

const MODE: &str = "160000";

/// The entry of a submodule in a commit.
pub(super) struct Link {
    pub path: String,
    pub commit: String,
}

pub(super) struct Source {
    pub repository: Repository,
    /// The place of the submodule in the working tree. It need not exist.
    pub working_top: PathBuf,
    _download: Option<TempDir>,
}

pub(super) struct Submodules<'a> {
    outer: &'a Repository,
    checkout: &'a Repository,
    working_top: &'a Path,
    commit: &'a str,
}

impl<'a> Submodules<'a> {
    /// Those of `checkout`, which has the `commit` of `outer`. The user's own checkout is in `working_top`.
    pub fn new(
        outer: &'a Repository,
        commit: &'a str,
        checkout: &'a Repository,
        working_top: &'a Path,
    ) -> Self {
        Self {
            outer,
            checkout,
            working_top,
            commit,
        }
    }

    pub fn list_links(&self) -> Result<Vec<Link>> {
        let listed = self.checkout.ask(&["ls-files", "--stage", "-z"])?;
        let links = split_items(&listed).filter_map(|item| {
            let (facts, path) = item.strip_prefix(MODE)?.split_once('\t')?;
            let commit = facts.split_whitespace().next()?;
            // A sparse checkout has no directory for it.
            self.checkout.top.join(path).is_dir().then(|| Link {
                path: path.into(),
                commit: commit.into(),
            })
        });
        Ok(links.collect())
    }

    /// `None` if the submodule stays empty, as in a clone that has not initialised it.
    pub fn find_source(&self, link: &Link) -> Result<Option<Source>> {
        let mut earlier = self.read_paths(self.commit).into_iter();
        let name = earlier.find_map(|(name, path)| (path == link.path).then_some(name));
        let name = name.unwrap_or_else(|| link.path.clone());
        let current_path = self.read_paths("HEAD").remove(&name);
        let working_path = current_path.as_ref().unwrap_or(&link.path);
        let working_top = self.working_top.join(working_path);
        if fs::read_dir(&working_top).is_ok_and(|mut entries| entries.next().is_none()) {
            return Ok(None);
        }
        let is_checked_out = working_top.join(".git").exists();
        let mut candidates = Vec::new();
        if is_checked_out && let Ok(found) = Repository::find(&working_top) {
            candidates.push(found.git_directory);
        }
        let common = self.outer.find_common_directory()?;
        for directory in [&self.outer.git_directory, &common] {
            candidates.push(directory.join("modules").join(&name));
        }
        list_repositories(&common.join("modules"), &mut candidates);
        let mut repository = candidates.iter().find_map(|place| self.open(place, link));
        let mut download = None;
        let is_removed = current_path.is_none();
        if repository.is_none() && (is_checked_out || is_removed) {
            let directory = tempfile::tempdir_in(&self.checkout.git_directory)?;
            if self.download(&name, link, directory.path()).is_ok() {
                repository = self.open(directory.path(), link);
                download = Some(directory);
            }
        }
        if repository.is_none() && is_checked_out {
            return Err(refuse_missing(link, working_path));
        }
        Ok(repository.map(|repository| Source {
            repository,
            working_top,
            _download: download,
        }))
    }

    /// The paths in the `.gitmodules` of `commit`, by the names of the submodules.
    fn read_paths(&self, commit: &str) -> BTreeMap<String, String> {
        let file = format!("--blob={commit}:.gitmodules");
        let entries = self.outer.list_config(&[&file]).unwrap_or_default();
        let paths = entries.into_iter().filter_map(|(key, path)| {
            let name = key.strip_prefix("submodule.")?.strip_suffix(".path")?;
            Some((name.into(), path))
        });
        paths.collect()
    }

    /// The repository in `git_directory`, if it has the commit.
    fn open(&self, git_directory: &Path, link: &Link) -> Option<Repository> {
        let top = self.checkout.top.join(&link.path);
        let repository = self.outer.open_other(git_directory, &top);
        repository.find_commit(&link.commit).ok()??;
        Some(repository)
    }

    /// Clones the submodule from the URL that the release names.
    fn download(&self, name: &str, link: &Link, to: &Path) -> Result<()> {
        let origin = self.outer.ask(&["config", "remote.origin.url"]);
        let origin = origin.unwrap_or_else(|_| self.working_top.to_string_lossy().into());
        // git resolves a relative URL, and stores it with the password of `origin`.
        let config = self.checkout.git_directory.join("config");
        let clean_config = fs::read(&config)?;
        let ask = |arguments: &[&str]| self.checkout.ask(arguments);
        let url = ask(&["config", "remote.origin.url", origin.trim()])
            .and_then(|_| ask(&["submodule", "init", "--", &link.path]))
            .and_then(|_| ask(&["config", &format!("submodule.{name}.url")]));
        fs::write(&config, clean_config)?;
        let mut clone = self.checkout.command(&[
            "clone",
            "--bare",
            "--quiet",
            "--template=",
            "--",
            url?.trim(),
        ]);
        clone.arg(to).env_remove("GIT_DIR");
        clone.env_remove("GIT_WORK_TREE");
        // The URL is from a file, so the rules of `git submodule` for protocols apply.
        clone.env("GIT_PROTOCOL_FROM_USER", "0");
        Repository::run(clone).map(drop)
    }
}

/// The name of a submodule can have several parts, and it keeps its own submodules in `modules`.
fn list_repositories(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.join("HEAD").is_file() {
            found.push(path.clone());
            list_repositories(&path.join("modules"), found);
        } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            list_repositories(&path, found);
        }
    }
}

fn refuse_missing(link: &Link, working_path: &str) -> Error {
    let Link { path, commit } = link;
    let message = format!("its submodule {path} needs the commit {commit}, which this clone lacks");
    Error::new(ErrorKind::Config, message).hint(format!(
        "Fetch it in {working_path}. Or clone the release with `--recurse-submodules`, and name that directory."
    ))
}
