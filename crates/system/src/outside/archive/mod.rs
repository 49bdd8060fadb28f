//! The one way to unpack a tar archive. Whoever made it, nothing lands outside of the directory that
//! it is unpacked into: no `../`, no link below that directory is followed, and memory and time stay
//! bounded by what the archive really holds.

mod metered;
mod rules;
#[cfg(unix)]
mod tree;
#[cfg(not(unix))]
#[path = "plain.rs"]
mod tree;

use std::ffi::OsString;
use std::io::{self, Read};
use std::path::{Component, Path};

use crate::os::{self, LocalNames};
use metered::Metered;
pub use rules::Rules;
use rules::{LARGEST, Meta};
use tree::Tree;

/// Most bytes that the headers of one entry may have: names, and what a format adds.
const HEADERS: u64 = 1 << 20;
/// Most bytes behind the end of an archive: tar fills its last record with zeros.
const BEHIND: u64 = 4 << 20;
/// Most names of links that are asked to have been left out.
const NAMED: usize = 10;

/// Links that were left out since they lead out of the directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeftOut {
    /// Their names, of the first few.
    pub names: Vec<String>,
    /// How many there were.
    pub count: usize,
}

impl LeftOut {
    fn add(&mut self, path: &Path) {
        self.count += 1;
        if self.names.len() < NAMED {
            self.names.push(path.display().to_string());
        }
    }

    /// What to report, if any was left out.
    pub fn note(&self) -> Option<String> {
        let names = self.names.join(", ");
        let more = match self.count.saturating_sub(self.names.len()) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let reason = if os::IS_WINDOWS {
            "need a privilege on Windows"
        } else {
            "lead elsewhere"
        };
        (self.count > 0).then(|| format!("left out links that {reason}: {names}{more}"))
    }
}

/// Unpacks `stream` into the directory `into`, which is made. Devices and fifos are left out. Gives
/// the stream back, read to the end of the archive: one of its two empty blocks may still come.
pub fn unpack<R: Read>(stream: R, into: &Path, rules: Rules) -> io::Result<(R, LeftOut)> {
    std::fs::create_dir_all(into)?;
    let mut tree = Tree::new(into, rules)?;
    // The rules for a machine apply only on Linux, which keeps every name.
    let mut names = (!rules.links).then(|| LocalNames::new(into));
    let mut left_out = LeftOut::default();
    let (stream, left) = Metered::new(stream);
    let mut archive = tar::Archive::new(stream);
    let mut entries = archive.entries()?;
    let mut total = 0u64;
    loop {
        left.set(HEADERS);
        let Some(entry) = entries.next() else { break };
        let mut entry = entry.map_err(|error| io::Error::new(error.kind(), explain(&error)))?;
        left.set(u64::MAX);
        let path = local_spelling(entry.path()?.into_owned(), &entry.path_bytes());
        let at = |error: io::Error| {
            io::Error::new(
                error.kind(),
                format!("{}: {}", path.display(), explain(&error)),
            )
        };
        total = total.saturating_add(entry.size());
        if total > LARGEST {
            return Err(at(io::Error::other("the archive claims more than 1 TiB")));
        }
        if !place(&mut tree, names.as_mut(), &mut entry, &path, rules).map_err(at)? {
            left_out.add(&path);
        }
        io::copy(&mut entry, &mut io::sink()).map_err(at)?;
    }
    tree.finish()?;
    Ok((archive.into_inner().into_inner(), left_out))
}

/// As [`unpack`], of a stream that holds nothing but the archive, which is read to its end.
pub fn unpack_all<R: Read>(stream: R, into: &Path, rules: Rules) -> io::Result<LeftOut> {
    let (stream, left_out) = unpack(stream, into, rules)?;
    let behind = io::copy(&mut stream.take(BEHIND + 1), &mut io::sink())?;
    if behind > BEHIND {
        Err(io::Error::other("the archive has no end"))
    } else {
        Ok(left_out)
    }
}

/// Puts an entry in its place; false where it is a link that leads elsewhere.
fn place<R: Read>(
    tree: &mut Tree,
    mut names: Option<&mut LocalNames>,
    entry: &mut tar::Entry<'_, R>,
    path: &Path,
    rules: Rules,
) -> io::Result<bool> {
    use tar::EntryType;
    let mut local_parts = |path: &Path| -> io::Result<Vec<OsString>> {
        let parts = parts_of(path)?;
        Ok(names.as_mut().map(|it| it.resolve(&parts)).unwrap_or(parts))
    };
    let parts = local_parts(path)?;
    let kind = entry.header().entry_type();
    let Some((name, above)) = parts.split_last() else {
        // The directory itself.
        return Ok(true);
    };
    let meta = Meta::of(entry.header(), rules)?;
    match kind {
        EntryType::Directory => tree.directory(&parts, meta)?,
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
            tree.file(above, name, entry, meta)?;
        }
        EntryType::Symlink => {
            let target = linked(entry)?;
            if os::IS_WINDOWS || (!rules.links && !stays(above.len(), &target)) {
                return Ok(false);
            }
            tree.symlink(above, name, &target, meta)?;
        }
        EntryType::Link => {
            let target = linked(entry)?;
            tree.hard_link(above, name, &local_parts(&target)?)?;
        }
        // Devices and fifos, and what only a later tar knows.
        _ => {}
    }
    Ok(true)
}

fn linked<R: Read>(entry: &tar::Entry<'_, R>) -> io::Result<std::path::PathBuf> {
    let target = entry.link_name()?.zip(entry.link_name_bytes());
    let target = target.map(|(path, bytes)| local_spelling(path.into_owned(), &bytes));
    target.ok_or_else(|| io::Error::other("a link to nothing"))
}

/// Windows would take a backslash in a name for a separator, and `C:` for a drive.
fn local_spelling(path: std::path::PathBuf, bytes: &[u8]) -> std::path::PathBuf {
    if !os::IS_WINDOWS {
        return path;
    }
    let text = String::from_utf8_lossy(bytes);
    text.replace('\\', "%5C").replace(':', "%3A").into()
}

/// The parts of a path in an archive; where it begins at the root, it is meant from the directory.
fn parts_of(path: &Path) -> io::Result<Vec<OsString>> {
    let mut parts = Vec::new();
    for component in path.components() {
        match component {
            Component::Normal(part) if part.as_encoded_bytes().contains(&0) => {
                return Err(io::Error::other("a name with a NUL"));
            }
            Component::Normal(part) => parts.push(part.to_owned()),
            Component::ParentDir => return Err(io::Error::other("it would lie outside")),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    Ok(parts)
}

/// Whether a link so many directories deep stays inside. Only a target that first goes up, then
/// down, says that by itself: what `name/..` means depends on where `name` leads.
fn stays(deep: usize, target: &Path) -> bool {
    let (mut up, mut down) = (0, false);
    for component in target.components() {
        match component {
            Component::ParentDir if down => return false,
            Component::ParentDir => up += 1,
            Component::Normal(_) => down = true,
            Component::CurDir => {}
            Component::RootDir | Component::Prefix(_) => return false,
        }
    }
    up <= deep && target.components().next().is_some()
}

/// The whole chain of causes: an archive's error hides the reason in the last.
pub fn explain(error: &dyn std::error::Error) -> String {
    match error.source() {
        Some(cause) => format!("{error}: {}", explain(cause)),
        None => error.to_string(),
    }
}

#[cfg(all(test, unix))]
mod tests;
