//! What an instance has written: the names in its layer, which lies in the keeper's store.

use std::os::fd::OwnedFd;

use banquet_system::encoding::unescape;
use rustix::fs::{Dir, FileType, Mode, OFlags, ResolveFlags, open, openat2};
use rustix::io::Errno;
use rustix::thread::ThreadNameSpaceType;

use super::failure::{Doing, Result, answer};
use super::{sys, volumes};
use crate::store::LAYERS;
use crate::wire::{Answer, Target};

/// This many of the longest paths fit into one frame.
const PATHS_PER_ANSWER: usize = 500;

const DIRECTORY: OFlags = OFlags::DIRECTORY.union(OFlags::CLOEXEC);

/// Sends the paths in `layer`, as the instance sees them. What it has removed is among them.
pub fn list(socket: &OwnedFd, keeper: Target, layer: &str) -> Result<()> {
    // Only the keeper's root can read the directories of all users.
    sys::join_target(keeper, ThreadNameSpaceType::MOUNT)?;
    let paths = walk(layer).doing("list the changed files")?;
    for part in paths.chunks(PATHS_PER_ANSWER) {
        answer(socket, &Answer::Paths(part.to_vec()))?;
    }
    answer(socket, &Answer::Done)
}

fn walk(layer: &str) -> rustix::io::Result<Vec<String>> {
    let store = open(LAYERS, DIRECTORY, Mode::empty())?;
    let parts = entries(&store, layer)?.into_iter();
    let parts =
        parts.filter_map(|(name, _)| Some((format!("{layer}/{name}"), mount_point(&name)?)));
    let mut open: Vec<(String, String)> = parts.collect();
    let mut paths = Vec::new();
    while let Some((stored, seen)) = open.pop() {
        let entries = match entries(&store, &stored) {
            // The instance runs on, and may have removed or replaced it.
            Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => continue,
            entries => entries?,
        };
        for (name, kind) in entries {
            let path = format!("{seen}/{name}");
            if kind == FileType::Directory {
                open.push((format!("{stored}/{name}"), path.clone()));
            }
            paths.push(path);
        }
    }
    Ok(paths)
}

/// No link that the instance has made is followed.
fn entries(store: &OwnedFd, path: &str) -> rustix::io::Result<Vec<(String, FileType)>> {
    let resolve = ResolveFlags::BENEATH | ResolveFlags::NO_SYMLINKS;
    let mut entries = Vec::new();
    for entry in Dir::new(openat2(store, path, DIRECTORY, Mode::empty(), resolve)?)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy();
        if name != "." && name != ".." {
            entries.push((name.into_owned(), entry.file_type()));
        }
    }
    Ok(entries)
}

/// Where the instance sees this directory of its layer, without a `/` at the end.
fn mount_point(part: &str) -> Option<String> {
    match part {
        "root" | "upper-root" => Some(String::new()),
        "upper-etc" => Some("/etc".into()),
        _ if part.starts_with("upper-%") => unescape(part.strip_prefix("upper-")?, '%'),
        _ => unescape(part.strip_prefix(volumes::PREFIX)?, '%'),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_part_says_where_it_is_mounted() {
        assert_eq!(
            mount_point("upper-%2fvar%2flib").as_deref(),
            Some("/var/lib")
        );
        assert_eq!(mount_point("work-root"), None);
    }
}
