//! Finds the files of a release that the user has named. The working tree is only read.
//!
//! `words` reads the name. For a commit, `export` writes its files below `.kitchen`, with the help of `git`.
//! `mapping` relates the paths of a release to those of the working tree, and `code` lists the files that follow a
//! release.

mod code;
mod export;
mod git;
mod local_copies;
mod mapping;
#[cfg(test)]
mod tests;
mod words;

pub use code::{Code, CodeFile, CodeReader, OWN_DIRECTORIES};
pub use export::{is_unused_for, list_exports, remove_export};
pub use local_copies::remove_local_copies;
pub use mapping::Mapping;
pub use words::find_release;
