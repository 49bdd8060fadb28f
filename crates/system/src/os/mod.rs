//! All that differs between Linux, macOS and Windows as the workstation.
//!
//! `unix` and `windows` export the same names. The other modules have no system calls, so the
//! tests on Linux run the rules of the other systems too. A feature that a system lacks is refused
//! with [`needs_unix`].

mod access_list;
mod cmd;
mod interpreter;
mod names;
mod networks;
pub mod ports;
mod programs;
mod redirections;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::borrow::Cow;
use std::time::Duration;

use banquet_sdk::{Error, Result};

pub(crate) use names::LocalNames;
pub use names::{file_name_key, portable_mode, slashed, split_drive, split_paths};
pub use networks::{Network, networks};
pub use programs::{on_given_path, on_path};
pub use redirections::Redirections;
#[cfg(target_os = "linux")]
pub(crate) use unix::namespace::cover_file;
#[cfg(target_os = "linux")]
pub use unix::namespace::enter_new_network_namespace;
#[cfg(target_os = "linux")]
pub(crate) use unix::redirect::with_redirections;
#[cfg(unix)]
pub use unix::{files::*, identity::*, open_files::*, process::*, socket, terminal};
#[cfg(windows)]
pub use windows::{files::*, identity::*, process::*, socket, terminal};

/// Whether the workstation runs Linux.
pub const IS_LINUX: bool = cfg!(target_os = "linux");
/// Whether the workstation runs macOS.
pub(crate) const IS_MACOS: bool = cfg!(target_os = "macos");
/// Whether the workstation runs Windows.
pub const IS_WINDOWS: bool = cfg!(windows);

/// Identifies a file as long as it exists, also after a rename.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileId {
    /// The file system.
    pub device: u64,
    /// The file within its file system.
    pub number: u64,
}

/// The last change of a file's content or attributes. Unlike the time of modification, programs do
/// not set it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    /// [`FileId::number`], which differs if the file was replaced.
    pub number: u64,
    /// The time since 1970.
    pub time: Duration,
}

/// Refuses `feature` on Windows. `alternative` tells the user what to do instead.
pub fn needs_unix(feature: &str, alternative: &str) -> Result<()> {
    if IS_WINDOWS {
        let message = format!("{feature} is not available on a Windows workstation");
        return Err(Error::unsupported(message).hint(alternative));
    }
    Ok(())
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn with_redirections<T>(
    _: Redirections,
    _: impl FnOnce() -> std::io::Result<T>,
) -> std::io::Result<T> {
    Err(std::io::Error::other("only Linux can redirect ports"))
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn cover_file(_: &std::path::Path, _: &std::path::Path) -> std::io::Result<()> {
    Err(std::io::ErrorKind::Unsupported.into())
}

/// `text` as one argument for the shell of [`shell`].
pub fn quote(text: &str) -> Cow<'_, str> {
    if IS_WINDOWS {
        cmd::quote(text)
    } else {
        shell_words::quote(text)
    }
}

/// Why the shell of [`shell`] would misread the user's `line`.
pub fn find_shell_problem(line: &str) -> Option<&'static str> {
    IS_WINDOWS.then(|| cmd::find_problem(line)).flatten()
}

/// The operator in the user's `line` before which the shell of [`shell`] loses a failure, even with
/// `shell::stop_locally_on_error`.
pub fn find_lossy_operator(line: &str) -> Option<char> {
    IS_WINDOWS.then(|| cmd::find_lossy_operator(line)).flatten()
}

/// `words` as a command line for the shell of [`shell`].
pub fn join(words: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let quoted = words.into_iter().map(|it| quote(it.as_ref()).into_owned());
    quoted.collect::<Vec<_>>().join(" ")
}

/// Whether both paths lead to one file.
pub fn is_same_file(first: &std::path::Path, second: &std::path::Path) -> bool {
    matches!((file_id(first), file_id(second)), (Ok(first), Ok(second)) if first == second)
}

/// The program of a person's shell on the workstation.
pub fn login_shell() -> std::ffi::OsString {
    if IS_WINDOWS {
        return "powershell".into();
    }
    std::env::var_os("SHELL").unwrap_or_else(|| "sh".into())
}
