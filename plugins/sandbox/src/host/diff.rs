//! What an instance has written: the names in its layer, which lies in the keeper's store.

use std::os::fd::OwnedFd;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use rustix::fs::{Dir, FileType, Mode, OFlags, ResolveFlags, open, openat2};
use rustix::io::Errno;

use crate::store::LAYERS;
use crate::wire::Process;

/// The layer is in memory: a listing that takes so long will not end.
pub const LIMIT: Duration = Duration::from_secs(600);

const DIRECTORY: OFlags = OFlags::DIRECTORY.union(OFlags::CLOEXEC);

/// The paths in `layer`, as the instance sees them. What it has removed is among them.
pub fn paths(keeper: Process, layer: &str) -> Result<Vec<String>> {
    walk(keeper, layer).map_err(|error| Error::machine(format!("list the changed files: {error}")))
}

fn walk(keeper: Process, layer: &str) -> rustix::io::Result<Vec<String>> {
    let store = open(
        format!("/proc/{}/root{LAYERS}", keeper.pid),
        DIRECTORY,
        Mode::empty(),
    )?;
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
        _ => {
            let mut bytes = Vec::new();
            for piece in part.strip_prefix("upper-%")?.split('%') {
                let (code, rest) = piece.split_at_checked(2)?;
                bytes.push(u8::from_str_radix(code, 16).ok()?);
                bytes.extend(rest.bytes());
            }
            String::from_utf8(bytes).ok()
        }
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
