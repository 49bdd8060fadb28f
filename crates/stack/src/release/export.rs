//! Writes the files of a commit to `.kitchen/releases`.
//!
//! It checks them out with an index of its own. `git archive` would leave out submodules and files with
//! `export-ignore`, and `git worktree` would change the repository.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::releases::Release;
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::scratch::Scratch;
use banquet_system::{os, private};

use super::git::{Repository, split_items};
use super::local_copies::{self, LOCK_EXTENSION};

const DIRECTORY: &str = ".kitchen/releases";
/// The file beside an export whose time is that of its last use.
const USE_EXTENSION: &str = "used";
const KEPT_FOR: Duration = Duration::from_secs(7 * 24 * 3600);
/// A larger ignored file is probably the result of a build of the new code.
const LARGEST_LOCAL_FILE: u64 = 256 << 10;
const SUBMODULE_MODE: &str = "160000";

/// Points `release`, which is the working tree so far, to the files of `commit`.
pub(super) fn export_commit(
    repository: &Repository,
    commit: &str,
    release: &mut Release,
) -> Result<()> {
    let name = release.name();
    let explain = |error: Error| error.while_doing(format!("export the release `{name}`"));
    let root = os::real_path(&release.root)?;
    let export = root.join(DIRECTORY).join(commit);
    if !export.is_dir() {
        remove_unused_exports(&root);
        write_export(repository, commit, &root, &export).map_err(explain)?;
    }
    private::write(&export.with_extension(USE_EXTENSION), b"")?;
    release.root = export
        .components()
        .chain(repository.prefix.components())
        .collect();
    if !release.root.is_dir() {
        remove_export(&export);
        let prefix = repository.prefix.display();
        return Err(refuse(format!(
            "the release `{name}` has no directory {prefix}"
        )));
    }
    copy_local_files(repository, commit, &export).map_err(explain)?;
    release.export = Some(export);
    Ok(())
}

/// The exports of the project in `root`.
pub fn list_exports(root: &Path) -> Vec<PathBuf> {
    let root = os::real_path(root).unwrap_or_else(|_| root.into());
    let entries = fs::read_dir(root.join(DIRECTORY)).into_iter().flatten();
    let paths = entries.flatten().map(|entry| entry.path());
    paths.filter(|path| path.is_dir()).collect()
}

/// An export that stays is only a cache, so errors are ignored.
pub fn remove_export(export: &Path) {
    // Nobody must find a part of it under its name.
    let doomed = export.with_extension("removed");
    let _ = fs::rename(export, &doomed);
    let _ = fs::remove_dir_all(doomed);
    let _ = fs::remove_file(export.with_extension(USE_EXTENSION));
    let _ = fs::remove_file(export.with_extension(LOCK_EXTENSION));
    if let Some(parent) = export.parent() {
        let _ = fs::remove_dir(parent);
    }
}

fn remove_unused_exports(root: &Path) {
    for export in list_exports(root) {
        if is_unused_for(&export, KEPT_FOR) {
            remove_export(&export);
        }
    }
}

/// Whether no command has read `export` within the last `time`.
pub fn is_unused_for(export: &Path, time: Duration) -> bool {
    let marker = fs::metadata(export.with_extension(USE_EXTENSION));
    let last_use = marker
        .or_else(|_| export.metadata())
        .and_then(|found| found.modified());
    last_use.is_ok_and(|moment| moment.elapsed().is_ok_and(|idle| idle > time))
}

/// The directory appears when it is complete.
fn write_export(repository: &Repository, commit: &str, root: &Path, export: &Path) -> Result<()> {
    let scratch = Scratch::below(&root.join(".kitchen"))?;
    private::directory(&root.join(DIRECTORY))?;
    // The scratch directory can be on another file system, from which nothing can be renamed.
    let unfinished = tempfile::tempdir_in(root.join(DIRECTORY))?;
    let tree = unfinished.path().join("tree");
    check_out(repository, commit, &tree, &scratch.path().join("index"))?;
    match fs::rename(tree, export) {
        // Another command has been faster.
        Err(_) if export.is_dir() => Ok(()),
        renamed => Ok(renamed?),
    }
}

fn check_out(repository: &Repository, commit: &str, to: &Path, index: &Path) -> Result<()> {
    let run = |arguments: &[&str]| {
        let mut command = repository.command(arguments);
        command.env("GIT_INDEX_FILE", index);
        Repository::run(command)
    };
    fs::create_dir_all(to)?;
    run(&["read-tree", commit])?;
    run(&[
        "checkout-index",
        "--all",
        &format!("--prefix={}/", to.display()),
    ])?;
    let listed = run(&["ls-files", "--stage", "-z"])?;
    fs::remove_file(index)?;
    for item in split_items(&listed) {
        if let Some((facts, path)) = item.split_once('\t')
            && let [SUBMODULE_MODE, commit, _] = facts.split(' ').collect::<Vec<_>>()[..]
        {
            check_out_submodule(repository, path, commit, &to.join(path), index)?;
        }
    }
    Ok(())
}

fn check_out_submodule(
    outer: &Repository,
    path: &str,
    commit: &str,
    to: &Path,
    index: &Path,
) -> Result<()> {
    let directory = outer.top.join(path);
    // The working tree does without it too.
    if fs::read_dir(&directory).is_ok_and(|mut entries| entries.next().is_none()) {
        return Ok(());
    }
    if directory.join(".git").exists() {
        let inner = Repository::find(&directory)?;
        if inner.find_commit(commit)?.is_some() {
            return check_out(&inner, commit, to, index);
        }
    }
    let message = format!("its submodule {path} needs the commit {commit}, which this clone lacks");
    Err(refuse(message).hint(format!(
        "Fetch it in {path}. Or clone the release with `--recurse-submodules`, and name that directory."
    )))
}

/// Gives the export the settings of this working copy, such as `.env`. Untracked code belongs to the new release.
fn copy_local_files(repository: &Repository, commit: &str, export: &Path) -> Result<()> {
    let list = [
        "ls-files",
        "-z",
        "--others",
        "--exclude-standard",
        "--directory",
    ];
    let ignored = repository.ask(&[&list[..], &["--ignored"]].concat())?;
    let untracked = repository.ask(&list)?;
    let settings = split_items(&untracked).filter(|path| is_local_setting(path));
    let is_small_file = |path: &&str| {
        let found = repository.top.join(path).metadata();
        found.is_ok_and(|found| found.is_file() && found.len() <= LARGEST_LOCAL_FILE)
    };
    let mut local: Vec<&str> = split_items(&ignored)
        .chain(settings)
        .filter(is_small_file)
        .collect();
    if local.is_empty() {
        return Ok(());
    }
    let listed = repository.ask(&["ls-tree", "-r", "-z", "--name-only", commit])?;
    let tracked: BTreeSet<&str> = split_items(&listed).collect();
    local.retain(|path| !tracked.contains(path));
    local_copies::register(export, local.iter().map(|path| export.join(path)))?;
    for path in local {
        let from = repository.top.join(path);
        let to = export.join(path);
        // A file that this user cannot read is of no use to the release either.
        let Ok(content) = fs::read(&from) else {
            continue;
        };
        if to.parent().is_some_and(Path::is_dir) && fs::read(&to).ok() != Some(content) {
            banquet_system::files::remove_if_exists(&to)?;
            fs::copy(from, to)?;
        }
    }
    Ok(())
}

fn is_local_setting(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.split('.')
        .any(|part| ["env", "local", "override"].contains(&part))
        && !is_source(name)
}

/// A module can have the name of a setting, as `env.py` has.
fn is_source(name: &str) -> bool {
    !name.starts_with('.')
        && ![".env", ".yml", ".yaml"]
            .iter()
            .any(|ending| name.ends_with(ending))
}

pub(super) fn refuse(message: String) -> Error {
    Error::new(ErrorKind::Config, message)
}
