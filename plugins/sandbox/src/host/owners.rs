//! Finds the files that belong to other users than root in an ordinary user's instance. The
//! instance's first process sets these owners in its layer, so no file of the workstation ever
//! belongs to a subordinate id.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_system::tasks::spawn_blocking;

use crate::archive;
use crate::wire::Owned;

/// Packages make directories here, and their services do not start without them.
const SERVICE_PARENTS: [&str; 5] = ["var/cache", "var/lib", "var/log", "var/spool", "var/www"];

/// The workstation's directories of services, with their modes.
pub fn service_directories() -> Vec<(Owned, u32)> {
    let describe = |parent: &str, entry: fs::DirEntry| {
        let meta = entry.metadata().ok().filter(fs::Metadata::is_dir)?;
        let owned = Owned {
            path: format!("{parent}/{}", entry.file_name().to_str()?),
            user: meta.uid(),
            group: meta.gid(),
        };
        Some((owned, meta.mode() & 0o7777))
    };
    let list = |parent: &'static str| {
        let entries = fs::read_dir(Path::new("/").join(parent));
        let entries = entries.into_iter().flatten().flatten();
        entries.filter_map(move |entry| describe(parent, entry))
    };
    SERVICE_PARENTS.into_iter().flat_map(list).collect()
}

/// The file with the owners in the archive `rootfs`, beside the directory `unpacked`. None if
/// `rootfs` is not an archive.
pub async fn of_archive(cx: &Context, rootfs: &str, unpacked: &Path) -> Result<Option<PathBuf>> {
    let (path, list) = (cx.root.join(rootfs), unpacked.with_extension("owners"));
    if !path.is_file() {
        return Ok(None);
    }
    let writing = spawn_blocking(move || {
        if !list.exists() {
            let text = serde_json::to_vec(&read_owners(archive::open(&path)?)?)?;
            // Several members can get here at once.
            banquet_system::files::replace(&list, &text)?;
        }
        io::Result::Ok(list)
    });
    let written = writing.await.map_err(io::Error::other)?;
    written
        .map(Some)
        .map_err(|error| Error::machine(format!("list the owners in {rootfs}: {error}")))
}

fn read_owners(stream: impl io::Read) -> io::Result<Vec<Owned>> {
    let (mut owners, mut has_root) = (BTreeMap::new(), false);
    for entry in tar::Archive::new(stream).entries()? {
        let entry = entry?;
        let path = entry.path()?.to_string_lossy().into_owned();
        // The highest number is not an id.
        let id = |id: io::Result<u64>| u32::try_from(id.ok()?).ok().filter(|it| *it < u32::MAX);
        let owner = id(entry.header().uid()).zip(id(entry.header().gid()));
        has_root |= owner.is_some_and(|(user, _)| user == 0);
        match owner {
            None | Some((0, 0)) => owners.remove(&path),
            Some(owner) => owners.insert(path, owner),
        };
    }
    // An ordinary user has packed it, and its owners mean nothing.
    if !has_root {
        owners.clear();
    }
    let owned = |(path, (user, group))| Owned { path, user, group };
    Ok(owners.into_iter().map(owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn owned_paths(files: &[(&str, u64)]) -> Vec<String> {
        let mut builder = tar::Builder::new(Vec::new());
        for (path, id) in files {
            let mut header = tar::Header::new_gnu();
            header.set_size(0);
            header.set_uid(*id);
            header.set_gid(*id);
            builder.append_data(&mut header, path, io::empty()).unwrap();
        }
        let owners = read_owners(&*builder.into_inner().unwrap()).unwrap();
        owners.into_iter().map(|it| it.path).collect()
    }

    #[test]
    fn owners_count_only_in_an_archive_with_files_of_root() {
        assert_eq!(owned_paths(&[("a", 33), ("b", 33), ("a", 0)]), ["b"]);
        assert!(owned_paths(&[("a", 1000), ("b", 1000)]).is_empty());
    }
}
