//! What a process keeps below `.kitchen/tmp` while it works: directories for tools. Nobody else can
//! read it. A process that is killed leaves it behind; the lock beside it says so, and [`remove_left`]
//! removes it.

pub(crate) mod held;
mod remove_left;

use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) use held::Held;
pub use remove_left::remove_left;

use banquet_sdk::{Context, Error, Result};

use crate::os;
use crate::owner::Owner;

/// Longest path of a Unix socket, in bytes: what every system allows, its end not counted.
const LONGEST_SOCKET: usize = 103;

/// A directory that only this user can enter; it goes when this does, or with the next command where
/// the process is killed.
#[derive(Debug)]
pub struct Scratch {
    directory: tempfile::TempDir,
    /// Goes last: its lock says that the directory is in use.
    _held: Arc<Held>,
}

impl Scratch {
    /// An empty one for files that are needed during the call alone.
    pub fn of(cx: &Context) -> Result<Self> {
        Self::below(&cx.kitchen_dir)
    }

    /// An empty one below `kitchen_dir` (`.kitchen`). Where the path has characters that tools take
    /// for separators, it is [outside](Self::outside).
    pub fn below(kitchen_dir: &Path) -> Result<Self> {
        Self::made(kitchen_dir, |held| {
            if is_plain(held.directory()) {
                os::private_tempdir(held.directory(), ".tmp")
            } else {
                held.elsewhere(&[std::env::temp_dir()])
            }
        })
    }

    /// An empty one outside of the project, for a tool that copies the whole project to it.
    pub fn outside(kitchen_dir: &Path) -> Result<Self> {
        Self::made(kitchen_dir, |held| held.elsewhere(&[std::env::temp_dir()]))
    }

    /// An empty one in which sockets can be made whose names have at most `longest` bytes. Where
    /// `.kitchen` is too deep for that, it is where paths are short.
    pub fn for_sockets(kitchen_dir: &Path, longest: usize) -> Result<Self> {
        Self::made(kitchen_dir, |held| {
            if fits_socket(held.directory(), longest) && is_plain(held.directory()) {
                os::private_tempdir(held.directory(), ".tmp")
            } else {
                held.elsewhere(&short_places())
            }
        })
    }

    fn made(
        kitchen_dir: &Path,
        make: impl Fn(&Held) -> std::io::Result<tempfile::TempDir>,
    ) -> Result<Self> {
        // A run has one for all.
        let of_run = Owner::current().and_then(|owner| owner.held_in(kitchen_dir));
        let held = of_run.unwrap_or_else(|| Held::make(kitchen_dir).map(Arc::new));
        let made = held.and_then(|held| Ok((make(&held)?, held)));
        let (directory, held) = made.map_err(|error| {
            let place = kitchen_dir.join(held::BELOW);
            Error::machine(format!(
                "make a temporary directory in {}: {error}",
                place.display()
            ))
        })?;
        Ok(Self {
            directory,
            _held: held,
        })
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }
}

/// Like [`Scratch::for_sockets`], for a process that knows no project. It stays if the process is killed.
pub fn create_socket_directory(longest: usize) -> std::io::Result<tempfile::TempDir> {
    let usual = std::env::temp_dir();
    let place = if fits_socket(&usual, longest) {
        usual
    } else {
        os::short_temp_dir()
    };
    os::private_tempdir(&place, ".tmp")
}

/// Whether a temporary directory in `parent` has room for a socket whose name has `longest` bytes.
fn fits_socket(parent: &Path, longest: usize) -> bool {
    // `/`, six letters with a word of four before them, `/`.
    const OWN: usize = 12;
    parent.as_os_str().len() + OWN + longest <= LONGEST_SOCKET
}

/// Whether no tool takes a part of the path for a separator, a quote or a blank.
fn is_plain(path: &Path) -> bool {
    let plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"/\\_-.+@".contains(byte);
    let whole = path.to_string_lossy();
    os::split_drive(&whole).1.as_bytes().iter().all(plain)
}

/// Where paths are short, the user's own directory first.
fn short_places() -> Vec<PathBuf> {
    let running = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from);
    let running = running.filter(|it| it.is_absolute() && it.as_os_str().len() <= 32);
    running.into_iter().chain([os::short_temp_dir()]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_left_once_all_are_gone() {
        let kitchen = tempfile::tempdir().unwrap();
        let make = || Scratch::below(kitchen.path()).unwrap();
        let run = Owner::new(kitchen.path(), None);
        let (one, two) = run.own_now(|| (make(), make()));
        assert_eq!(one.path().parent(), two.path().parent());
        assert_ne!(one.path().parent(), make().path().parent());
        assert!(one.path().starts_with(kitchen.path().join("tmp")));
        std::fs::write(two.path().join("file"), "x").unwrap();
        drop(one);
        assert!(two.path().join("file").is_file());
        drop(two);
        assert!(!kitchen.path().join("tmp").exists());
    }

    #[cfg(unix)]
    #[test]
    fn nobody_else_can_enter() {
        use std::os::unix::fs::PermissionsExt;
        let root = tempfile::tempdir().unwrap();
        let kitchen = root.path().join(".kitchen");
        let scratch = Scratch::below(&kitchen).unwrap();
        let private = scratch.path().ancestors().take(4);
        for directory in private {
            let mode = std::fs::metadata(directory).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o700, "{}", directory.display());
        }
    }

    #[test]
    fn tools_get_a_path_that_they_understand() {
        let root = tempfile::tempdir().unwrap();
        // Windows allows no colon in a name.
        let name = if os::IS_WINDOWS { "a b;c" } else { "a b:c" };
        let scratch = Scratch::below(&root.path().join(name).join(".kitchen")).unwrap();
        assert!(is_plain(scratch.path()), "{}", scratch.path().display());
        let path = scratch.path().to_owned();
        assert!(path.is_dir());
        drop(scratch);
        assert!(!path.exists());
    }

    #[cfg(unix)]
    #[test]
    fn sockets_fit_however_deep_the_project_is() {
        let root = tempfile::tempdir().unwrap();
        for depth in [1, 8] {
            let kitchen = root
                .path()
                .join("sixteen-letters/".repeat(depth))
                .join(".kitchen");
            let scratch = Scratch::for_sockets(&kitchen, 40).unwrap();
            let socket = scratch.path().join("s".repeat(40));
            std::os::unix::net::UnixListener::bind(&socket).unwrap();
            let path = scratch.path().to_owned();
            drop(scratch);
            assert!(!path.exists());
        }
    }
}
