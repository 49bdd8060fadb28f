//! Checks a commit out into a repository of its own.
//!
//! The user's repository writes the files, with another index. So its filters, attributes and credentials apply, and a
//! partial clone fetches in one batch. `git clone` cannot do that for a shallow or partial clone, and `git worktree`
//! would let a script change the user's refs. The objects are copies, so `.git` also works inside an image. With hard
//! links, a script's `chown -R` would reach the user's.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banquet_sdk::Result;
use banquet_system::files::{if_exists, remove_if_exists, walk};

use super::git::Repository;
use super::metadata::Metadata;
use super::submodules::Submodules;
use super::surroundings::create_real_directory;

const INDEX: &str = "index";

/// `top` must exist. If it has a checkout already, only the files that differ are written. `working_top` is the
/// user's own checkout of `source`, and need not exist.
pub(super) fn check_out(
    source: &Repository,
    commit: &str,
    top: &Path,
    working_top: &Path,
) -> Result<()> {
    let source = source.open_other(&source.git_directory, top);
    let own = source.open_other(&top.join(".git"), top);
    let metadata = Metadata::read(&source, commit, top)?;
    create_repository(&own, &metadata)?;
    write_files(&source, commit, &own, metadata.is_sparse)?;
    let submodules = Submodules::new(&source, commit, &own, working_top);
    for link in submodules.list_links()? {
        if let Some(found) = submodules.find_source(&link)? {
            let inner = top.join(&link.path);
            check_out(&found.repository, &link.commit, &inner, &found.working_top)?;
        }
    }
    copy_objects(&source, &own.git_directory)?;
    Ok(metadata.write(&own.git_directory)?)
}

/// Of an earlier repository it keeps the directory, which may be mounted, and the index.
fn create_repository(own: &Repository, metadata: &Metadata) -> Result<()> {
    create_real_directory(&own.git_directory)?;
    for entry in fs::read_dir(&own.git_directory)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        if kind.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else if entry.file_name() != INDEX || kind.is_symlink() {
            fs::remove_file(entry.path())?;
        }
    }
    let mut init = own.command(&["init", "--quiet", "--template="]);
    init.env_remove("GIT_WORK_TREE");
    init.env_remove("GIT_DIR");
    init.env("GIT_DEFAULT_HASH", &metadata.object_format);
    init.env("GIT_DEFAULT_REF_FORMAT", "files");
    Repository::run(init)?;
    let index = own.git_directory.join(INDEX);
    if index.exists() && own.ask(&["ls-files", "--unmerged"]).is_err() {
        remove_if_exists(&index)?;
    }
    Ok(())
}

fn write_files(source: &Repository, commit: &str, own: &Repository, is_sparse: bool) -> Result<()> {
    let no_hooks = own.git_directory.join("hooks");
    let mut command = source.command(&[
        "-c",
        &format!("core.hooksPath={}", no_hooks.display()),
        "-c",
        &format!("core.sparseCheckout={is_sparse}"),
        "read-tree",
        "--reset",
        "-u",
        commit,
    ]);
    command.env("GIT_INDEX_FILE", own.git_directory.join(INDEX));
    Repository::run(command).map(drop)
}

fn copy_objects(source: &Repository, git_directory: &Path) -> Result<()> {
    let common = source.find_common_directory()?;
    let counts = source.ask(&["count-objects", "--verbose"])?;
    let alternates = counts
        .lines()
        .filter_map(|line| line.strip_prefix("alternate: "))
        .map(PathBuf::from);
    for store in alternates.chain([common.join("objects")]) {
        copy_files(&store, &git_directory.join("objects"))?;
    }
    Ok(())
}

/// git never changes an object's file. It may remove one meanwhile, when it packs them.
fn copy_files(store: &Path, to: &Path) -> io::Result<()> {
    // These describe one store, or are not complete.
    let entries = walk(store, |entry| {
        let name = entry.file_name().to_string_lossy();
        !["info", "multi-pack-index", "tmp_", ".tmp"]
            .iter()
            .any(|start| name.starts_with(start))
    });
    for entry in entries.flatten() {
        let from = entry.path();
        let target = to.join(from.strip_prefix(store).unwrap_or(from));
        if entry.file_type().is_dir() {
            fs::create_dir_all(target)?;
        } else if !target.exists() {
            if_exists(fs::copy(from, target))?;
        }
    }
    Ok(())
}
