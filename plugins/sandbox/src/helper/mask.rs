//! A layer of an overlay in which private files are absent and private directories are empty, so
//! that an instance can create its own there: the locks of apt, logs, the data of a service.

use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

use banquet_system::files::if_exists;
use rustix::fs::{CWD, FileType, Mode, XattrFlags, mknodat, setxattr};

/// Directories of the workstation that every instance has anew and empty.
pub const FRESH: [(&str, u32); 4] = [
    ("root", 0o700),
    ("home", 0o755),
    ("tmp", 0o1777),
    ("var/tmp", 0o1777),
];
/// Where packages keep private files, and how many levels below each are searched. Searching all of
/// a workstation would take seconds.
const SYSTEM_DIRECTORIES: [(&str, usize); 7] = [
    ("/", 1),
    ("/etc", 6),
    ("/opt", 2),
    ("/srv", 2),
    ("/usr/bin", 1),
    ("/usr/sbin", 1),
    ("/var", 4),
];
const OTHERS_READ: u32 = 0o004;
const OTHERS_EXECUTE: u32 = 0o001;
const SET_USER_ID: u32 = 0o4000;

#[derive(Clone, Copy)]
pub enum Search {
    /// Enough if the kernel refuses the private files elsewhere.
    SystemDirectories,
    Everywhere,
}

impl Search {
    /// Whether the entries of the workstation's `directory` are examined.
    fn enters(self, directory: &Path) -> bool {
        let root = Path::new("/");
        if FRESH.iter().any(|(name, _)| directory == root.join(name)) {
            return false;
        }
        let covers = |&(top, levels): &(&str, usize)| match directory.strip_prefix(top) {
            Ok(below) => below.components().count() < levels,
            Err(_) => Path::new(top).starts_with(directory),
        };
        matches!(self, Self::Everywhere) || SYSTEM_DIRECTORIES.iter().any(covers)
    }
}

/// Fills `mask` for the working directory, which is the workstation's `point`.
pub fn write(point: &str, search: Search, mask: &Path) -> io::Result<()> {
    let mut directories = vec![PathBuf::new()];
    while let Some(directory) = directories.pop() {
        if !search.enters(&Path::new(point).join(&directory)) {
            continue;
        }
        // The workstation runs on, and may remove anything meanwhile.
        let Some(entries) = if_exists(fs::read_dir(Path::new(".").join(&directory)))? else {
            continue;
        };
        for entry in entries {
            let entry = entry?;
            if entry.file_type().is_ok_and(|kind| kind.is_symlink()) {
                continue;
            }
            let Some(metadata) = if_exists(entry.metadata())? else {
                continue;
            };
            let path = || directory.join(entry.file_name());
            if !is_public(&metadata) {
                if_exists(hide(&path(), &metadata, mask))?;
            } else if metadata.is_dir() {
                directories.push(path());
            }
        }
    }
    Ok(())
}

fn is_public(metadata: &Metadata) -> bool {
    let needed = if metadata.is_dir() {
        OTHERS_READ | OTHERS_EXECUTE
    } else {
        OTHERS_READ
    };
    metadata.mode() & needed == needed
}

fn hide(path: &Path, metadata: &Metadata, mask: &Path) -> io::Result<()> {
    let mut parent = PathBuf::new();
    for name in path.parent().into_iter().flatten() {
        parent.push(name);
        let copy = mask.join(&parent);
        if !copy.exists() {
            let original = parent.metadata()?;
            fs::create_dir(&copy)?;
            copy_rights(&original, &copy)?;
        }
    }
    let target = mask.join(path);
    // Some distributions let every user run `sudo`, but not read it.
    let program = SET_USER_ID | OTHERS_EXECUTE;
    if metadata.is_dir() {
        fs::create_dir(&target)?;
        setxattr(&target, "trusted.overlay.opaque", b"y", XattrFlags::empty())?;
    } else if metadata.is_file() && metadata.mode() & program == program {
        fs::copy(path, &target)?;
    } else {
        // The device 0:0 marks a removed file.
        let whiteout = FileType::CharacterDevice;
        return Ok(mknodat(CWD, &target, whiteout, Mode::empty(), 0)?);
    }
    copy_rights(metadata, &target)
}

/// Gives `target` the owner and the mode of `original`.
pub fn copy_rights(original: &Metadata, target: &Path) -> io::Result<()> {
    chown(target, Some(original.uid()), Some(original.gid()))?;
    fs::set_permissions(target, original.permissions())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_of_system_directories_has_a_limited_depth() {
        let enters = |path: &str| Search::SystemDirectories.enters(Path::new(path));
        for path in ["/", "/usr", "/usr/bin", "/var/lib/postgresql/15"] {
            assert!(enters(path), "{path}");
        }
        for path in ["/data", "/usr/share", "/var/lib/a/b/c", "/var/tmp"] {
            assert!(!enters(path), "{path}");
        }
    }
}
