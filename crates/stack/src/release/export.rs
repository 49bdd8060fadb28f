//! Keeps the checkouts of commits in `.kitchen/releases`. An export is the directory that has one of them.

use std::collections::btree_map::Entry;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::releases::Release;
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::files::{if_exists, remove_if_exists, walk};
use banquet_system::{os, private};
use sha2::{Digest, Sha256};

use super::checkout::check_out;
use super::git::Repository;
use super::metadata::Metadata;
use super::settings::{EXCLUDE_FILE, Settings};
use super::surroundings::{NAME_LENGTH, add_links, create_directories, locate_checkout};
use super::usage::{self, LOCK_EXTENSION, Usage};

const DIRECTORY: &str = ".kitchen/releases";
/// The file beside an export whose time is that of its last use.
const USE_EXTENSION: &str = "used";
/// The file beside a complete export, with a digest of the checkout as it was made.
const SEAL_EXTENSION: &str = "seal";
const KEPT_FOR: Duration = Duration::from_secs(7 * 24 * 3600);

struct Export<'a> {
    repository: &'a Repository,
    commit: &'a str,
    directory: PathBuf,
    /// The top of the checkout.
    top: PathBuf,
}

/// Points `release`, which is the working tree so far, to the files of `commit`.
pub(super) fn export_commit(
    repository: &Repository,
    commit: &str,
    release: &mut Release,
) -> Result<()> {
    let name = release.name();
    let directory = choose_directory(&release.root, commit)?;
    let export = Export {
        repository,
        commit,
        top: locate_checkout(&directory, &repository.top),
        directory,
    };
    let root: PathBuf = export.top.join(&repository.prefix).components().collect();
    let provided = export
        .provide()
        .map_err(|error| error.while_doing(format!("check out the release `{name}`")));
    if provided.is_err() || !root.is_dir() {
        usage::lock_used().remove(&export.directory);
        if usage::is_idle(&export.directory) {
            remove_export(&export.directory);
        }
        provided?;
        let prefix = repository.prefix.display();
        return Err(refuse(format!(
            "the release `{name}` has no directory {prefix}"
        )));
    }
    release.root = root;
    release.export = Some(export.directory);
    Ok(())
}

/// A flat export of version 0.3.0 stays in use for as long as a machine may have mounted it.
fn choose_directory(root: &Path, commit: &str) -> Result<PathBuf> {
    let exports = locate_exports(root)?;
    let flat = exports.join(commit);
    for export in list_exports(root) {
        if (export == flat || is_unused_for(&export, KEPT_FOR)) && usage::is_idle(&export) {
            remove_export(&export);
        }
    }
    if flat.is_dir() {
        return Ok(flat);
    }
    Ok(exports.join(commit.get(..NAME_LENGTH).unwrap_or(commit)))
}

/// The directory of the exports, without links. It need not exist.
fn locate_exports(root: &Path) -> Result<PathBuf> {
    let exports = os::real_path(root)?.join(DIRECTORY);
    let kitchen = exports.parent().and_then(|above| os::real_path(above).ok());
    let real = kitchen.zip(exports.file_name());
    let real = real.map(|(kitchen, name)| kitchen.join(name));
    Ok(real.unwrap_or(exports))
}

impl Export<'_> {
    fn provide(&self) -> Result<()> {
        let seal = self.directory.with_extension(SEAL_EXTENSION);
        let mut used = usage::lock_used();
        if !seal.exists() {
            used.remove(&self.directory);
        }
        let mut is_only_user = false;
        let usage = match used.entry(self.directory.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(Usage::begin(&self.directory, &self.top, &seal, || {
                    is_only_user = true;
                    self.repair(&seal)
                })?)
            }
            Entry::Occupied(entry) => {
                // An exploration has many runs, and each must find the release.
                if !self.is_at_commit() {
                    self.check_out()?;
                }
                entry.into_mut()
            }
        };
        private::write(&self.directory.with_extension(USE_EXTENSION), b"")?;
        add_links(&self.directory, &self.top, &self.repository.top);
        let settings = Settings::find(self.repository, &self.top)?;
        usage.copies.extend(settings.list_copies());
        Ok(settings.copy(is_only_user)?)
    }

    /// Makes the checkout, unless it is exactly as it was made.
    fn repair(&self, seal: &Path) -> Result<()> {
        let metadata = Metadata::read(self.repository, self.commit, &self.top)?;
        if fs::read(seal).is_ok_and(|stored| stored == self.digest(&metadata)) {
            return Ok(());
        }
        remove_if_exists(seal)?;
        // A mount would keep a removed directory, and a cluster may need the files that its commands have saved.
        if !usage::may_be_mounted(&self.directory) {
            if_exists(fs::remove_dir_all(&self.directory))?;
        }
        self.check_out()?;
        Ok(private::write(seal, &self.digest(&metadata))?)
    }

    fn check_out(&self) -> Result<()> {
        create_directories(&self.directory, &self.top)?;
        check_out(
            self.repository,
            self.commit,
            &self.top,
            &self.repository.top,
        )
    }

    fn is_at_commit(&self) -> bool {
        let own = self
            .repository
            .open_other(&self.top.join(".git"), &self.top);
        own.find_commit("HEAD")
            .is_ok_and(|head| head.as_deref() == Some(self.commit))
    }

    /// Covers the names, sizes, times and modes of the files, and so needs no content.
    fn digest(&self, metadata: &Metadata) -> Vec<u8> {
        let mut hasher = Sha256::new();
        hasher.update(format!("{metadata:?}"));
        let entries = walk(&self.top, |entry| !entry.path().ends_with(EXCLUDE_FILE));
        for entry in entries.flatten() {
            hasher.update(entry.path().as_os_str().as_encoded_bytes());
            if let Some(file) = entry.metadata().ok().filter(|found| !found.is_dir()) {
                let facts = (file.len(), file.modified().ok(), file.permissions());
                hasher.update(format!("{facts:?}"));
            }
        }
        hex::encode(hasher.finalize()).into()
    }
}

/// The exports of the project in `root`.
pub fn list_exports(root: &Path) -> Vec<PathBuf> {
    let exports = locate_exports(root).unwrap_or_else(|_| root.join(DIRECTORY));
    let entries = fs::read_dir(exports).into_iter().flatten();
    let paths = entries.flatten().map(|entry| entry.path());
    paths.filter(|path| path.is_dir()).collect()
}

/// Follows no link. An export that stays is only a cache, so errors are ignored.
pub fn remove_export(export: &Path) {
    // Without its seal, nobody takes a part of it for the whole.
    let _ = fs::remove_file(export.with_extension(SEAL_EXTENSION));
    let _ = fs::remove_dir_all(export);
    let _ = fs::remove_file(export.with_extension(USE_EXTENSION));
    let _ = fs::remove_file(export.with_extension(LOCK_EXTENSION));
    if let Some(parent) = export.parent() {
        let _ = fs::remove_dir(parent);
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

pub(super) fn refuse(message: String) -> Error {
    Error::new(ErrorKind::Config, message)
}
