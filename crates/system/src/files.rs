//! Paths and files of the workstation. For files that only the user may read, see
//! [`private`](crate::private).

use std::io::{self, ErrorKind, Write};
use std::path::{Component, Path, PathBuf, is_separator};

use tempfile::NamedTempFile;
use walkdir::{DirEntry, WalkDir};

/// `path` with `home` in place of a leading `~`. The form `~user` is not expanded.
pub fn expand_home(path: &str, home: Option<&Path>) -> PathBuf {
    match (path.strip_prefix('~'), home) {
        (Some(rest), Some(home)) if rest.is_empty() || rest.starts_with(is_separator) => {
            home.join(rest.trim_start_matches(is_separator))
        }
        _ => path.into(),
    }
}

/// Resolves a configured path, which is relative to `root` or begins with `~`.
pub fn locate(path: &str, root: &Path) -> PathBuf {
    root.join(expand_home(path, std::env::home_dir().as_deref()))
}

/// Resolves `.` and `..` without looking at the file system.
pub fn normalize(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir => drop(result.pop()),
            Component::CurDir => {}
            other => result.push(other),
        }
    }
    result
}

/// The user's directory for state: `$XDG_STATE_HOME` or `~/.local/state`.
pub fn state_home() -> Option<PathBuf> {
    let configured = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let configured = configured.filter(|path| path.is_absolute());
    configured.or_else(|| Some(std::env::home_dir()?.join(".local/state")))
}

/// The user's directory for caches: `$XDG_CACHE_HOME` or `~/.cache`.
pub fn cache_home() -> Option<PathBuf> {
    let configured = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let configured = configured.filter(|path| path.is_absolute());
    configured.or_else(|| Some(std::env::home_dir()?.join(".cache")))
}

/// Turns the error "not found" into `None`.
pub fn if_exists<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Removes a file, which need not exist.
pub fn remove_if_exists(path: &Path) -> io::Result<()> {
    if_exists(std::fs::remove_file(path)).map(drop)
}

/// The entries of `directory` that have this extension. A missing directory has none.
pub fn with_extension(directory: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in if_exists(directory.read_dir())?.into_iter().flatten() {
        paths.push(entry?.path());
    }
    paths.retain(|path| path.extension().is_some_and(|it| it == extension));
    Ok(paths)
}

/// Everything below `root`, each directory before its contents. Links below `root` are not
/// followed. A directory that `keep` rejects is not entered.
pub fn walk(
    root: &Path,
    keep: impl FnMut(&DirEntry) -> bool,
) -> impl Iterator<Item = io::Result<DirEntry>> {
    // The plain conversion would put walkdir's wording into messages.
    let cause = |error: walkdir::Error| error.into_io_error().unwrap_or(ErrorKind::Other.into());
    let entries = WalkDir::new(root).min_depth(1).into_iter();
    entries.filter_entry(keep).map(move |it| it.map_err(cause))
}

/// Replaces a file atomically, with mode 0600. Several writers may do so at once.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    write_beside(path, bytes)?.persist(path)?;
    Ok(())
}

/// Like [`replace`], and returns when the file would survive the loss of this machine.
pub fn replace_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let file = write_beside(path, bytes)?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    // Windows and some network file systems cannot sync a directory.
    let _ = std::fs::File::open(path.parent().unwrap_or(path)).and_then(|it| it.sync_all());
    Ok(())
}

/// Creates a file atomically, with mode 0600, and syncs it. Returns false if it exists already.
pub fn create_new(path: &Path, bytes: &[u8]) -> io::Result<bool> {
    let file = write_beside(path, bytes)?;
    file.as_file().sync_all()?;
    match file.persist_noclobber(path) {
        Ok(_) => Ok(true),
        Err(error) if error.error.kind() == ErrorKind::AlreadyExists => Ok(false),
        Err(error) => Err(error.error),
    }
}

fn write_beside(path: &Path, bytes: &[u8]) -> io::Result<NamedTempFile> {
    let mut file = NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    file.write_all(bytes)?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_home_is_expanded() {
        let expand = |path| expand_home(path, Some(Path::new("/home/a")));
        assert_eq!(expand("~"), Path::new("/home/a"));
        assert_eq!(expand("~/key"), Path::new("/home/a/key"));
        assert_eq!(expand("~b/key"), Path::new("~b/key"));
        assert_eq!(expand_home("~/key", None), Path::new("~/key"));
    }

    #[test]
    fn create_new_keeps_an_existing_file_and_replace_does_not() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.json");
        assert!(create_new(&path, b"first").unwrap());
        assert!(!create_new(&path, b"second").unwrap());
        assert_eq!(std::fs::read(&path).unwrap(), b"first");
        replace(&path, b"third").unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), b"third");
        assert_eq!(walk(directory.path(), |_| true).count(), 1);
    }

    #[cfg(unix)]
    #[test]
    fn walk_skips_rejected_directories_and_follows_no_links() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        for path in ["kept/inner", "rejected/inner"] {
            std::fs::create_dir_all(root.join(path)).unwrap();
        }
        std::os::unix::fs::symlink(root, root.join("loop")).unwrap();
        let entries = walk(root, |entry| entry.file_name() != "rejected");
        let mut paths: Vec<_> = entries.map(|it| it.unwrap().into_path()).collect();
        paths.sort();
        assert_eq!(
            paths,
            ["kept", "kept/inner", "loop"].map(|it| root.join(it))
        );
    }
}
