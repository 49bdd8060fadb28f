//! Finds the files of a release that the user has named.
//!
//! `words` reads the name. For a commit, `export` keeps a directory below `.kitchen`. In it, `checkout` makes a
//! repository with the files of `metadata` and its `submodules`, `settings` adds files such as `.env`, and
//! `surroundings` links the directories beside it. `usage` takes those away when the last command has ended.
//!
//! `mapping` relates the paths of a release to those of the working tree, and `code` lists the files that follow a
//! release. `sharing` carries the files that commands save from one to the other, and alone writes to the working tree.

mod checkout;
mod code;
mod export;
mod git;
mod mapping;
mod metadata;
mod settings;
mod sharing;
mod submodules;
mod surroundings;
#[cfg(test)]
mod tests;
mod usage;
mod words;

pub use code::{Code, CodeFile, CodeReader, OWN_DIRECTORIES};
pub use export::{is_unused_for, list_exports, remove_export};
pub use git::REPOSITORY_VARIABLES;
pub use mapping::Mapping;
pub use sharing::{Occasion, is_shared_file, share_files};
pub use words::find_release;

/// Call it when a command ends. The copies stay while the project has a machine, which may need them.
pub fn remove_local_copies() {
    sharing::finish();
    usage::finish();
}
