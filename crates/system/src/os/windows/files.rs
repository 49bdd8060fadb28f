//! Access lists in place of modes, and the links, locks and identities of files.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt;
use std::os::windows::io::AsRawHandle;
use std::path::{Component, Path, PathBuf, Prefix};
use std::time::Duration;

use windows_sys::Win32::Foundation::ERROR_LOCK_VIOLATION;
use windows_sys::Win32::Storage::FileSystem::{
    BY_HANDLE_FILE_INFORMATION, FILE_BASIC_INFO, FILE_FLAG_BACKUP_SEMANTICS,
    FILE_FLAG_OPEN_REPARSE_POINT, FILE_READ_ATTRIBUTES, FileBasicInfo, GetFileInformationByHandle,
    GetFileInformationByHandleEx, LOCKFILE_EXCLUSIVE_LOCK, LOCKFILE_FAIL_IMMEDIATELY, LockFileEx,
    SECURITY_IDENTIFICATION,
};
use windows_sys::Win32::System::IO::OVERLAPPED;

use super::{check, security};
use crate::os::{Change, FileId, access_list, portable_mode};

/// Windows counts time from 1601, in units of 100 ns.
const TICKS_BEFORE_1970: u64 = 116_444_736_000_000_000;

/// Creates a directory that only this user can enter, and with `parents` the missing ones above it.
pub(crate) fn create_private_directory(path: &Path, parents: bool) -> io::Result<()> {
    if parents && path.is_dir() {
        return Ok(());
    }
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty());
    if let Some(parent) = parent.filter(|_| parents) {
        create_private_directory(parent, true)?;
    }
    match security::create_directory(path, &access_list::private(security::user()?, true)) {
        Err(_) if parents && path.is_dir() => Ok(()),
        created => created,
    }
}

/// Creates a temporary directory in `parent` that only this user can enter.
pub(crate) fn private_tempdir(parent: &Path, prefix: &str) -> io::Result<tempfile::TempDir> {
    let directory = tempfile::Builder::new().prefix(prefix).tempdir_in(parent)?;
    // Only a new directory gets its list without a moment in which others can enter.
    fs::remove_dir(directory.path())?;
    create_private_directory(directory.path(), false)?;
    Ok(directory)
}

/// Creates a temporary file in `parent` with the permissions of an ordinary new file.
pub fn ordinary_tempfile(parent: &Path) -> io::Result<tempfile::NamedTempFile> {
    tempfile::NamedTempFile::new_in(parent)
}

/// Options that create a file. It inherits the access list of its directory.
pub fn options_with_mode(_mode: u32) -> OpenOptions {
    OpenOptions::new()
}

/// Removes the access of other users to a file or directory.
pub(crate) fn make_private(path: &Path, metadata: &Metadata) -> io::Result<()> {
    // Setting the list of a directory visits all files below it.
    if is_private(path) {
        return Ok(());
    }
    let list = access_list::private(security::user()?, metadata.is_dir());
    security::set_access_list(path, &list)
}

fn is_private(path: &Path) -> bool {
    let list = security::access_list(path).ok().zip(security::user().ok());
    list.is_some_and(|(list, user)| access_list::is_private(&list, user))
}

/// Whether other users have access to a file or directory.
pub fn is_open_to_others(path: &Path, _metadata: &Metadata) -> bool {
    let list = security::access_list(path).ok().zip(security::user().ok());
    list.is_none_or(|(list, user)| access_list::admits_others(&list, user))
}

/// Whether a file or directory belongs to this user. The files of an administrator belong to the
/// group of administrators.
pub fn is_own(path: &Path, _metadata: &Metadata) -> bool {
    let owner = security::owner(path).ok().zip(security::user().ok());
    owner.is_some_and(|(owner, user)| [user, "BA", "LA", "SY"].contains(&owner.as_str()))
}

/// The mode that a file gets on a Linux machine. A file that was made private stays private.
pub fn mode(path: &Path, metadata: &Metadata) -> u32 {
    let is_secret = metadata.is_file() && is_private(path);
    portable_mode(path) & if is_secret { 0o700 } else { 0o777 }
}

/// Makes a file or directory private if `mode` is. Windows has nothing like the other bits.
pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    if mode & 0o077 == 0 {
        make_private(path, &fs::metadata(path)?)?;
    }
    Ok(())
}

/// Keeps the server of a named pipe from acting as this user. Opening never waits on Windows.
pub(crate) fn open_without_waiting(options: &mut OpenOptions) -> &mut OpenOptions {
    options.security_qos_flags(SECURITY_IDENTIFICATION)
}

/// Keeps `open` from following a link, in addition to what [`open_without_waiting`] does.
pub fn open_without_following(options: &mut OpenOptions) -> &mut OpenOptions {
    open_without_waiting(options).custom_flags(FILE_FLAG_OPEN_REPARSE_POINT)
}

/// Renames a file atomically.
pub(crate) fn rename_without_flush(from: &Path, to: &Path) -> io::Result<()> {
    std::fs::rename(from, to)
}

/// Takes the exclusive lock of a file, unless another has a lock. Others can still read its content.
pub fn try_lock(file: &File) -> io::Result<bool> {
    lock(file, LOCKFILE_EXCLUSIVE_LOCK)
}

/// Takes a shared lock, unless another has that of [`try_lock`].
pub fn try_lock_shared(file: &File) -> io::Result<bool> {
    lock(file, 0)
}

/// Nobody else can read locked bytes, so this locks one byte far beyond the content.
fn lock(file: &File, flags: u32) -> io::Result<bool> {
    let mut position = OVERLAPPED::default();
    position.Anonymous.Anonymous.OffsetHigh = 1 << 30;
    let flags = flags | LOCKFILE_FAIL_IMMEDIATELY;
    // SAFETY: the handle is open and synchronous, so `position` is not used after the call.
    match check(unsafe { LockFileEx(file.as_raw_handle(), flags, 0, 1, 0, &mut position) }) {
        Err(error) if error.raw_os_error() == Some(ERROR_LOCK_VIOLATION.cast_signed()) => Ok(false),
        locked => locked.map(|()| true),
    }
}

/// The identity of the file at `path`. A link is not followed.
pub fn file_id(path: &Path) -> io::Result<FileId> {
    open_file_id(&open_attributes(path, FILE_FLAG_OPEN_REPARSE_POINT)?)
}

/// The identity of an open file.
pub fn open_file_id(file: &File) -> io::Result<FileId> {
    let mut found = BY_HANDLE_FILE_INFORMATION::default();
    // SAFETY: the handle is open, and `found` has the type that the call fills.
    check(unsafe { GetFileInformationByHandle(file.as_raw_handle(), &mut found) })?;
    Ok(FileId {
        device: found.dwVolumeSerialNumber.into(),
        number: u64::from(found.nFileIndexHigh) << 32 | u64::from(found.nFileIndexLow),
    })
}

fn open_attributes(path: &Path, flags: u32) -> io::Result<File> {
    OpenOptions::new()
        .access_mode(FILE_READ_ATTRIBUTES)
        .custom_flags(flags | FILE_FLAG_BACKUP_SEMANTICS)
        .open(path)
}

/// The last change of a file, if the file system records it.
pub fn last_change(path: &Path, _metadata: &Metadata) -> Option<Change> {
    let file = open_attributes(path, 0).ok()?;
    let mut times = FILE_BASIC_INFO::default();
    let (size, place) = (size_of_val(&times) as u32, (&raw mut times).cast());
    // SAFETY: the class, the structure and its size belong together.
    check(unsafe {
        GetFileInformationByHandleEx(file.as_raw_handle(), FileBasicInfo, place, size)
    })
    .ok()?;
    let ticks = u64::try_from(times.ChangeTime).ok()?;
    Some(Change {
        number: open_file_id(&file).ok()?.number,
        time: Duration::from_nanos(ticks.checked_sub(TICKS_BEFORE_1970)?.checked_mul(100)?),
    })
}

/// Gives the file `original` the further name `alias`, which must not exist. Symbolic links need a
/// privilege, so it is a hard link, or a copy on another drive.
pub fn create_alias(original: &Path, alias: &Path) -> io::Result<()> {
    fs::hard_link(original, alias).or_else(|_| fs::copy(original, alias).map(drop))
}

/// Whether `alias` is a current result of [`create_alias`].
pub fn is_alias(original: &Path, alias: &Path) -> bool {
    let version = |path| fs::metadata(path).and_then(|it| Ok((it.len(), it.modified()?)));
    matches!((version(original), version(alias)), (Ok(first), Ok(second)) if first == second)
}

/// Copies the file that the link `source` leads to, because creating a link needs a privilege.
pub fn copy_link(source: &Path, target: &Path) -> io::Result<()> {
    fs::copy(source, target).map(drop)
}

/// The absolute path without links, in the form that other programs accept.
pub fn real_path(path: &Path) -> io::Result<PathBuf> {
    dunce::canonicalize(path)
}

/// A directory for temporary files. Named pipes have no limit that concerns it.
pub(crate) fn short_temp_dir() -> PathBuf {
    std::env::temp_dir()
}

/// Whether another computer can change `directory`, so that changes may cause no event here.
pub fn is_remote(directory: &Path) -> bool {
    // The real path of a mapped drive names its share.
    let real = directory.canonicalize().unwrap_or_default();
    matches!(real.components().next(), Some(Component::Prefix(prefix))
        if matches!(prefix.kind(), Prefix::VerbatimUNC(..)))
}

/// How many files this process may have open. `None` means no limit.
pub fn open_files_limit() -> Option<u64> {
    None
}

/// Does nothing, because Windows has no such limit.
pub fn raise_open_files_limit() {}
