//! Gives a checkout the directories above the user's repository, so that a path such as `../api` works in it.
//!
//! For `/home/ann/code/shop`, the checkout is `EXPORT/ann/code/shop`. The other entries of those directories are
//! links to the real ones. They exist only while a command runs, because some tools follow every link.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banquet_system::os;

const LEVELS: usize = 3;
/// The name of an export is the start of its commit's id.
pub(super) const NAME_LENGTH: usize = 12;
/// git stops at this file with an error, and so never finds the user's repository from within an export.
const BARRIER: &str = ".git";

/// How far the checkout is below `export`. Version 0.3.0 wrote flat ones, whose name is the whole id.
pub(super) fn count_levels(export: &Path) -> usize {
    if export.file_name().map_or(0, OsStr::len) > NAME_LENGTH {
        0
    } else {
        LEVELS
    }
}

/// The place in `export` for the checkout of the repository at `working_top`.
pub(super) fn locate_checkout(export: &Path, working_top: &Path) -> PathBuf {
    let mut top = export.to_owned();
    for level in (0..count_levels(export)).rev() {
        let name = working_top.ancestors().nth(level).and_then(Path::file_name);
        top.push(name.unwrap_or(OsStr::new("_")));
    }
    top
}

/// Makes the directories from `export` down to `top`, in place of whatever else has their names.
pub(super) fn create_directories(export: &Path, top: &Path) -> io::Result<()> {
    let levels = count_levels(export);
    let directories: Vec<&Path> = top.ancestors().take(levels + 1).collect();
    for directory in directories.into_iter().rev() {
        create_real_directory(directory)?;
    }
    if levels > 0 && export.join(BARRIER).symlink_metadata().is_err() {
        fs::write(export.join(BARRIER), "This is not a repository.\n")?;
    }
    Ok(())
}

pub(super) fn create_real_directory(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() => return Ok(()),
        Ok(_) => fs::remove_file(path)?,
        Err(_) => {}
    }
    fs::create_dir(path)
}

pub(super) fn add_links(export: &Path, top: &Path, working_top: &Path) {
    let levels = top.ancestors().zip(working_top.ancestors()).enumerate();
    for (level, (own, real)) in levels.skip(1).take(count_levels(export)) {
        // Hardly any project reaches that far for `/usr` or `/proc`.
        if level > 1 && real.parent().is_none() {
            break;
        }
        for entry in fs::read_dir(real).into_iter().flatten().flatten() {
            if entry.file_name() != BARRIER {
                // It exists already, or it is a directory on Windows.
                let _ = os::create_alias(&entry.path(), &own.join(entry.file_name()));
            }
        }
    }
}

pub(super) fn remove_links(export: &Path, top: &Path) {
    for directory in top.ancestors().skip(1).take(count_levels(export)) {
        if !os::real_path(directory).is_ok_and(|real| real == directory) {
            continue;
        }
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            if entry.file_name() != BARRIER && entry.file_type().is_ok_and(|kind| !kind.is_dir()) {
                let _ = fs::remove_file(entry.path());
            }
        }
    }
}
