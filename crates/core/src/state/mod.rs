//! `.kitchen/`: what must outlive the process. Atomic, locked, noted before made. Files are written
//! beside their place and renamed: whenever the process is killed, the old or the new one is there.
//! Called by the plan and the run; calls nothing of the kitchen.

mod error;
mod fault;
mod file;
mod format;
mod held;
mod hold_marker;
mod lock;
pub(crate) mod made_with;
mod maker;
mod migrate;
mod project;
mod record;

pub(crate) use error::Holder;
pub use error::{Error, NewerFormat};
pub use fault::Impact;
pub(crate) use fault::{Site, StoredFault};
pub(crate) use file::StateFile;
pub use format::Format;
pub(crate) use held::HeldFaults;
pub use hold_marker::HoldMarker;
pub use lock::{Found, Lock};
pub use maker::Maker;
pub(crate) use maker::is_state;
pub use project::{Project, project_id, unique_id};
pub use record::{Broken, ClusterRecord, Ended};

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use banquet_system::files::{if_exists, remove_if_exists};
use banquet_system::outside::file as outside;
use banquet_system::{private, scratch};

/// Largest file, in bytes: a record of a cluster with thousands of steps has some MiB.
const LARGEST: u64 = 256 << 20;

/// Puts `bytes` in the place of the file at `path`, making its directory. The caller holds the
/// lock: there is one writer. The file is not synced to the disk: a crash of the workstation may
/// lose the last write, and what it knew is found by the resources' labels.
pub(crate) fn write_atomically(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    private::replace(path, bytes).map_err(|error| Error::unwritable(path, error))
}

/// Removes the files that killed kitchens left in directory `kitchen` (`.kitchen`); nothing of those
/// that live. Gives what could not be removed. Blocks.
pub fn tidy(kitchen: &Path) -> Vec<String> {
    private::remove_left(kitchen);
    private::remove_left(&kitchen.join("clusters"));
    scratch::remove_left(kitchen)
}

/// Adds `bytes` to the file at `path`, all of them or, where the disk is full, none.
fn append(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let added = || {
        let mut file = private::options().append(true).open(path)?;
        let length = file.metadata()?.len();
        file.write_all(bytes).inspect_err(|_| {
            let _ = file.set_len(length);
        })
    };
    added().map_err(|error| Error::unwritable(path, error))
}

/// The text of the file at `path`; none where there is no such file.
fn read_if_there(path: &Path) -> Result<Option<String>, Error> {
    let bytes =
        if_exists(outside::read(path, LARGEST)).map_err(|it| Error::unreadable(path, it))?;
    Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
}

/// What is in a directory of `.kitchen`; nothing where there is no such directory.
fn listed(directory: &Path) -> Result<Vec<std::fs::DirEntry>, Error> {
    let entries = if_exists(directory.read_dir().and_then(Iterator::collect));
    let entries = entries.map_err(|error| Error::unreadable(directory, error))?;
    Ok(entries.unwrap_or_default())
}

/// The names of the files `NAME.yml` in `directory` that are not hidden, sorted.
fn yaml_names(directory: &Path) -> Result<Vec<String>, Error> {
    let mut names = names_ending_with(directory, ".yml")?;
    names.retain(|name| !name.is_empty() && !name.starts_with('.'));
    Ok(names.into_iter().collect())
}

/// The names in `directory` that end with `suffix`, without it.
fn names_ending_with(directory: &Path, suffix: &str) -> Result<BTreeSet<String>, Error> {
    let name = |entry: &std::fs::DirEntry| {
        Some(entry.file_name().to_str()?.strip_suffix(suffix)?.to_owned())
    };
    Ok(listed(directory)?.iter().filter_map(name).collect())
}

fn remove_if_there(path: &Path) -> Result<(), Error> {
    remove_if_exists(path).map_err(|error| Error::unwritable(path, error))
}
