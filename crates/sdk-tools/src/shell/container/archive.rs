//! Files on their way to and from a container, as a tar archive.

use std::fs::File;
use std::io::{BufWriter, IntoInnerError, Read, Write};
use std::path::{Path, PathBuf};

use banquet_sdk::{Error, Result};
use banquet_system::outside::archive::{LeftOut, Rules, unpack_all};
use banquet_system::tasks::spawn_blocking;
use tokio::io::DuplexStream;
use tokio::task::JoinHandle;
use tokio_util::io::SyncIoBridge;

/// How much of an archive is in memory at once, in bytes.
pub const BUFFER: usize = 256 * 1024;
/// Shell code that unpacks its input into the directory `$1`, which it makes.
pub const UNPACK: &str = r#"mkdir -p -- "$1" && cd -- "$1" && exec tar xopf -"#;
/// Shell code that prints an archive of `$2` in the directory `$1`; see [`split`].
pub const PACK: &str = r#"cd -- "$1" && exec tar cf - "$2""#;

/// What an entry keeps of its file beside name, content and mode. Owners are never kept: those of
/// the workstation mean nothing elsewhere.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    /// The time of the last change.
    Times,
    /// Nothing: equal files give equal archives.
    Nothing,
}

/// The numeric owner of the entries of an archive; by default root.
#[derive(Clone, Copy, Debug, Default)]
pub struct Owner {
    /// The id of the user.
    pub user: u64,
    /// The id of the group.
    pub group: u64,
}

/// Appends file, directory (without what is in it) or link `path` under `name`. Sockets, pipes and
/// devices are left out.
pub fn append(
    archive: &mut tar::Builder<impl Write>,
    path: &Path,
    name: &Path,
    keep: Keep,
    owner: Owner,
) -> std::io::Result<()> {
    let meta = path.symlink_metadata()?;
    let mut header = tar::Header::new_gnu();
    header.set_metadata_in_mode(&meta, tar::HeaderMode::Complete);
    header.set_uid(owner.user);
    header.set_gid(owner.group);
    header.set_mode(banquet_system::os::mode(path, &meta));
    if keep == Keep::Nothing {
        header.set_mtime(0);
    }
    if meta.is_file() {
        // A file that grows meanwhile must not spoil the archive.
        return archive.append_data(&mut header, name, File::open(path)?.take(meta.len()));
    }
    header.set_size(0);
    if meta.is_symlink() {
        archive.append_link(&mut header, name, std::fs::read_link(path)?)
    } else if meta.is_dir() {
        archive.append_data(&mut header, name, std::io::empty())
    } else {
        Ok(())
    }
}

/// Appends `path` and all that is in it under `name`.
fn append_all(
    archive: &mut tar::Builder<impl Write>,
    path: &Path,
    name: &Path,
    owner: Owner,
) -> std::io::Result<()> {
    append(archive, path, name, Keep::Times, owner)?;
    if path.symlink_metadata()?.is_dir() {
        for entry in banquet_system::files::walk(path, |_| true) {
            let inner = entry?.into_path();
            let relative = inner.strip_prefix(path).unwrap_or(&inner);
            append(archive, &inner, &name.join(relative), Keep::Times, owner)?;
        }
    }
    Ok(())
}

/// Writes an archive of `locals`, each under its own name, and returns the writer. It blocks. An
/// error names the path.
pub fn pack<W: Write>(locals: &[PathBuf], owner: Owner, to: W) -> std::io::Result<W> {
    let mut archive = tar::Builder::new(BufWriter::with_capacity(64 * 1024, to));
    for path in locals {
        let full = match path.file_name() {
            Some(_) => path.clone(),
            None => path.canonicalize()?,
        };
        let name = full.file_name().map(PathBuf::from).unwrap_or_default();
        append_all(&mut archive, &full, &name, owner).map_err(|error| {
            std::io::Error::new(error.kind(), format!("{}: {error}", path.display()))
        })?;
    }
    let buffered = archive.into_inner()?;
    buffered.into_inner().map_err(IntoInnerError::into_error)
}

/// Unpacks what is written into the pipe, on a thread of its own.
pub fn unpacked(local: &Path) -> (DuplexStream, JoinHandle<std::io::Result<LeftOut>>) {
    let (near, far) = tokio::io::duplex(BUFFER);
    let bridge = SyncIoBridge::new(near);
    let local = local.to_path_buf();
    let unpacking = spawn_blocking(move || unpack_all(bridge, &local, Rules::HOME));
    (far, unpacking)
}

/// Waits for the thread of [`unpacked`], whose pipe must be closed.
pub async fn unpacking_ended(
    unpacking: JoinHandle<std::io::Result<LeftOut>>,
    local: &Path,
) -> Result<LeftOut> {
    let unpacked = unpacking
        .await
        .map_err(|error| Error::machine(error.to_string()))?;
    unpacked
        .map_err(|error| Error::from(error).while_doing(format!("write to {}", local.display())))
}

/// Directory and name of a path of a container; the name never looks like an option.
pub fn split(remote: &str) -> (&str, String) {
    let path = remote.trim_end_matches('/');
    match path.rsplit_once('/') {
        _ if path.is_empty() => ("/", ".".into()),
        Some(("", name)) => ("/", format!("./{name}")),
        Some((directory, name)) => (directory, format!("./{name}")),
        None => (".", format!("./{path}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_split() {
        for (path, directory, name) in [
            ("/var/log/x", "/var/log", "./x"),
            ("/x/", "/", "./x"),
            ("/", "/", "."),
            ("x", ".", "./x"),
            ("/a/-rf", "/a", "./-rf"),
        ] {
            assert_eq!(split(path), (directory, name.to_owned()), "{path}");
        }
    }
}
