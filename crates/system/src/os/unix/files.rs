//! Modes, links, locks and identities of files.

use std::fs::{self, DirBuilder, File, Metadata, OpenOptions, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::fs::OFlags;

use crate::os::{Change, FileId};

/// Creates a directory that only this user can enter, and with `parents` the missing ones above it.
pub(crate) fn create_private_directory(path: &Path, parents: bool) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    builder.recursive(parents).mode(0o700).create(path)
}

/// Creates a temporary directory in `parent` that only this user can enter.
pub(crate) fn private_tempdir(parent: &Path, prefix: &str) -> io::Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(Permissions::from_mode(0o700));
    builder.prefix(prefix).tempdir_in(parent)
}

/// Creates a temporary file in `parent` with the permissions of an ordinary new file.
pub fn ordinary_tempfile(parent: &Path) -> io::Result<tempfile::NamedTempFile> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(Permissions::from_mode(0o666));
    builder.tempfile_in(parent)
}

/// Options that create a file with `mode`.
pub fn options_with_mode(mode: u32) -> OpenOptions {
    let mut options = OpenOptions::new();
    options.mode(mode);
    options
}

/// Removes the access of other users to a file or directory.
pub(crate) fn make_private(path: &Path, metadata: &Metadata) -> io::Result<()> {
    if metadata.mode() & 0o077 == 0 {
        return Ok(());
    }
    set_mode(path, metadata.mode() & 0o700)
}

/// Whether other users have access to a file or directory.
pub fn is_open_to_others(_path: &Path, metadata: &Metadata) -> bool {
    metadata.mode() & 0o077 != 0
}

/// Whether a file or directory belongs to this user.
pub fn is_own(_path: &Path, metadata: &Metadata) -> bool {
    metadata.uid() == rustix::process::geteuid().as_raw()
}

/// The mode that a file gets on a Linux machine.
pub fn mode(_path: &Path, metadata: &Metadata) -> u32 {
    metadata.mode() & 0o7777
}

/// Sets the mode of a file or directory.
pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// Keeps `open` from waiting for a pipe or taking a terminal.
pub(crate) fn open_without_waiting(options: &mut OpenOptions) -> &mut OpenOptions {
    options.custom_flags((OFlags::NONBLOCK | OFlags::NOCTTY).bits().cast_signed())
}

/// Keeps `open` from following a link, in addition to what `open_without_waiting` does.
pub fn open_without_following(options: &mut OpenOptions) -> &mut OpenOptions {
    options.custom_flags((OFlags::NONBLOCK | OFlags::NOFOLLOW).bits().cast_signed())
}

/// Renames a file atomically. If `to` exists, the file system is not prompted to write to the disk.
pub(crate) fn rename_without_flush(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        use rustix::fs::{CWD, RenameFlags, renameat_with};
        // It fails if `to` is missing, and on file systems such as NFS.
        if renameat_with(CWD, from, CWD, to, RenameFlags::EXCHANGE).is_ok() {
            // The new content is in place. The old one is only a leftover, as after a kill.
            let _ = fs::remove_file(from);
            return Ok(());
        }
    }
    fs::rename(from, to)
}

/// Takes the exclusive lock of a file, unless another has a lock. Others can still read its content.
pub fn try_lock(file: &File) -> io::Result<bool> {
    is_taken(file.try_lock())
}

/// Takes a shared lock, unless another has that of [`try_lock`].
pub fn try_lock_shared(file: &File) -> io::Result<bool> {
    is_taken(file.try_lock_shared())
}

fn is_taken(attempt: Result<(), TryLockError>) -> io::Result<bool> {
    match attempt {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// The identity of the file at `path`. A link is not followed.
pub fn file_id(path: &Path) -> io::Result<FileId> {
    fs::symlink_metadata(path).map(|it| id_of(&it))
}

/// The identity of an open file.
pub fn open_file_id(file: &File) -> io::Result<FileId> {
    file.metadata().map(|it| id_of(&it))
}

fn id_of(metadata: &Metadata) -> FileId {
    FileId {
        device: metadata.dev(),
        number: metadata.ino(),
    }
}

/// The last change of a file, if the file system records it.
pub fn last_change(_path: &Path, metadata: &Metadata) -> Option<Change> {
    let seconds = metadata.ctime().try_into().ok()?;
    Some(Change {
        number: metadata.ino(),
        time: Duration::new(seconds, metadata.ctime_nsec().try_into().ok()?),
    })
}

/// Gives the file `original` the further name `alias`, which must not exist.
pub fn create_alias(original: &Path, alias: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(original, alias)
}

/// Whether `alias` is a current result of [`create_alias`].
pub fn is_alias(original: &Path, alias: &Path) -> bool {
    fs::read_link(alias).is_ok_and(|target| target == original)
}

/// Copies the symbolic link `source` to `target`, which must not exist.
pub fn copy_link(source: &Path, target: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(fs::read_link(source)?, target)
}

/// The absolute path without links, in the form that other programs accept.
pub fn real_path(path: &Path) -> io::Result<PathBuf> {
    path.canonicalize()
}

/// A directory for temporary files whose path leaves room for the name of a socket.
pub(crate) fn short_temp_dir() -> PathBuf {
    "/tmp".into()
}

/// Whether another computer can change `directory`, so that changes may cause no event here.
#[cfg(target_os = "linux")]
pub fn is_remote(directory: &Path) -> bool {
    /// NFS, SMB, SMB 2, CIFS, 9P, FUSE, VirtualBox and Ceph, from statfs(2).
    const REMOTE: [u32; 8] = [
        0x6969,
        0x517b,
        0xfe53_4d42,
        0xff53_4d42,
        0x0102_1997,
        0x6573_5546,
        0x786f_4256,
        0x00c3_6400,
    ];
    rustix::fs::statfs(directory).is_ok_and(|it| REMOTE.contains(&(it.f_type as u32)))
}

/// Whether another computer can change `directory`, so that changes may cause no event here.
#[cfg(not(target_os = "linux"))]
pub fn is_remote(directory: &Path) -> bool {
    rustix::fs::statfs(directory).is_ok_and(|it| it.f_flags & libc::MNT_LOCAL.cast_unsigned() == 0)
}
