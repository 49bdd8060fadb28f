//! Users' scripts that were saved with CRLF or a byte order mark.
//!
//! A POSIX shell misreads such a script, and often exits with 0: `set -e` with a carriage return
//! sets nothing. The kitchen runs a clean copy, or refuses the script by name. It never changes the
//! user's file.

mod broken_pipes;
mod clean;
mod host;
mod lexer;
mod local;
mod member;
mod negation;
mod outline;
mod pipe_parts;
mod sites;
#[cfg(all(test, unix))]
mod tests;
mod upload;

pub(crate) use broken_pipes::allow_broken_pipes;
pub use clean::clean_user_data;
pub use host::{Host, local_command, local_program};
pub use negation::IgnoredFailure;
pub use outline::{SimpleCommand, simple_commands};
pub use upload::{CleanFiles, clean_copy};

/// Defines the shell function `clean_download FILE URL`, which cleans a script that an instance has
/// downloaded, or fails with its name.
pub const CLEAN_DOWNLOAD: &str = include_str!("clean_download.sh");
