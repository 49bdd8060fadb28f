//! Files and directories that no other user of the workstation may read: all of `.kitchen`. On
//! Windows they have an access list in place of a mode.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::os;

/// Makes the directory and those above it that are missing, for the user alone. One that is there
/// and is the user's loses what others may do with it; one of another user stays as it is.
pub fn directory(path: &Path) -> io::Result<()> {
    let metadata = match std::fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => metadata,
        _ => {
            os::create_private_directory(path, true)?;
            if let Some(kitchen) = path.ancestors().find(|above| above.ends_with(".kitchen")) {
                hide_from_git(kitchen);
            }
            std::fs::metadata(path)?
        }
    };
    tighten(path, &metadata);
    Ok(())
}

/// Makes git ignore all of `directory`, unless it has a `.gitignore` already. A read-only one stays as it is.
pub fn hide_from_git(directory: &Path) {
    let created = options()
        .write(true)
        .create_new(true)
        .open(directory.join(".gitignore"));
    if let Ok(mut file) = created {
        // With a bare `*`, tools that honour this file would find nothing in the checkout of an old release.
        let _ = file.write_all(b"/*\n");
    }
}

/// Options for a file that is private if it is made; for one that was there see [`close`].
pub fn options() -> OpenOptions {
    os::options_with_mode(0o600)
}

/// Makes an empty private file, in place of what is in one that was there.
pub fn create(path: &Path) -> io::Result<File> {
    let file = options()
        .write(true)
        .create(true)
        .truncate(true)
        .open(path)?;
    close(path, &file);
    Ok(file)
}

/// Writes a private file, in place of what is in one that was there.
pub fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    create(path)?.write_all(bytes)
}

/// Puts a private file in the place of the one at `path`, whole: whenever the process is killed, the
/// old or the new one is there. Makes its directory. There must be one writer at a time. The file is
/// not synced to the disk.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_by(path, bytes, |from, to| std::fs::rename(from, to))
}

/// As [`replace`], for a file that is of no use after a power cut, which can leave it empty.
///
/// When a file is renamed over another, ext4 and btrfs write it to the disk at once, so that a power
/// cut does not lose both. That takes many times as long as the rest, and this avoids it.
pub fn replace_volatile(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_by(path, bytes, os::rename_without_flush)
}

fn replace_by(
    path: &Path,
    bytes: &[u8],
    rename: fn(&Path, &Path) -> io::Result<()>,
) -> io::Result<()> {
    /// How often the file beside it is written anew that a cleanup took for one left behind.
    const ATTEMPTS: usize = 3;
    let beside = beside(path);
    let mut done = Ok(());
    for _ in 0..ATTEMPTS {
        let written = match write(&beside, bytes) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                path.parent().map_or(Ok(()), directory)?;
                write(&beside, bytes)
            }
            written => written,
        };
        if written.is_err() {
            // A part of it helps nobody, least of all on a disk that is full.
            let _ = std::fs::remove_file(&beside);
        }
        done = written.and_then(|()| rename(&beside, path));
        let is_removed = |error: &io::Error| error.kind() == io::ErrorKind::NotFound;
        if !done.as_ref().is_err_and(is_removed) {
            break;
        }
    }
    done
}

/// Where [`replace`] writes first.
fn beside(path: &Path) -> PathBuf {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.with_file_name(format!(".{name}{NEW}"))
}

/// What names of files end with that [`replace`] has not yet put in their place.
const NEW: &str = ".new";

/// Removes the files of `directory` that a killed process was about to put in their place.
pub fn remove_left(directory: &Path) {
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let is_new = name
            .to_str()
            .is_some_and(|it| it.starts_with('.') && it.ends_with(NEW));
        if is_new && entry.file_type().is_ok_and(|kind| kind.is_file()) {
            // One that a living process writes is written anew.
            let _ = std::fs::remove_file(entry.path());
        }
    }
}

/// Takes from others what they may do with a file of the user's that was there before.
pub fn close(path: &Path, file: &File) {
    if let Ok(about) = file.metadata() {
        tighten(path, &about);
    }
}

/// A file system without modes, or a file of another user, is no reason to stop.
fn tighten(path: &Path, about: &std::fs::Metadata) {
    if os::is_open_to_others(path, about) && os::is_own(path, about) {
        let _ = os::make_private(path, about);
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn mode(path: &Path) -> u32 {
        std::fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    fn set(path: &Path, mode: u32) {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn a_file_is_replaced_whole_and_what_a_kill_left_beside_it_goes() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("a/file.yml");
        replace(&file, b"one").unwrap();
        std::fs::write(beside(&file), "ha").unwrap();
        replace(&file, b"two").unwrap();
        assert_eq!(std::fs::read(&file).unwrap(), b"two");
        assert_eq!(mode(&file), 0o600);
        std::fs::write(beside(&file), "ha").unwrap();
        remove_left(&root.path().join("a"));
        let left = std::fs::read_dir(root.path().join("a")).unwrap();
        assert_eq!(left.count(), 1);
        let error = replace(&root.path().join("a"), b"x").unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::IsADirectory);
    }

    #[test]
    fn a_volatile_file_is_replaced_without_changing_what_a_reader_has_open() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("a/file.yml");
        replace_volatile(&file, b"one").unwrap();
        let reader = File::open(&file).unwrap();
        replace_volatile(&file, b"two").unwrap();
        replace_volatile(&file, b"three").unwrap();
        assert_eq!(io::read_to_string(reader).unwrap(), "one");
        assert_eq!(std::fs::read(&file).unwrap(), b"three");
        assert_eq!(mode(&file), 0o600);
        assert_eq!(std::fs::read_dir(root.path().join("a")).unwrap().count(), 1);
    }

    #[test]
    fn what_is_made_is_private_and_what_was_there_becomes_so() {
        let root = tempfile::tempdir().unwrap();
        let (outer, inner) = (root.path().join("a"), root.path().join("a/b"));
        directory(&inner).unwrap();
        assert_eq!((mode(&outer), mode(&inner)), (0o700, 0o700));
        set(&inner, 0o2775);
        directory(&inner).unwrap();
        assert_eq!(mode(&inner), 0o700);
        let file = inner.join("file");
        write(&file, b"one").unwrap();
        assert_eq!(mode(&file), 0o600);
        set(&file, 0o664);
        write(&file, b"two").unwrap();
        assert_eq!(mode(&file), 0o600);
        assert_eq!(std::fs::read(&file).unwrap(), b"two");
    }
}
