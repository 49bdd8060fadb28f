//! Copies files like `cp -a`, for the private mounts of a Compose cluster. Sources may change meanwhile.

use std::collections::{HashMap, HashSet};
use std::fs::{self, File, FileTimes, Metadata};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::{FileTypeExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::file_sharing::RootFiles;
use crate::copy_protocol::{Report, Transfer};
use crate::system;

const CHUNK: u64 = 8 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// An error ends the copy.
pub type Reporter<'a> = &'a mut dyn FnMut(Report) -> io::Result<()>;

pub struct Copier<'a> {
    pub report: Reporter<'a>,
    reported_at: Instant,
    done: u64,
    pub total: u64,
    /// The first copy of each file that has several names, by its device and inode.
    links: HashMap<(u64, u64), PathBuf>,
    has_skipped: bool,
}

impl<'a> Copier<'a> {
    pub fn new(report: Reporter<'a>) -> Self {
        Self {
            report,
            reported_at: Instant::now(),
            done: 0,
            total: 0,
            links: HashMap::new(),
            has_skipped: false,
        }
    }

    /// Returns whether it has left out a socket or a device.
    pub fn copy(
        &mut self,
        transfer: &Transfer,
        to: &Path,
        metadata: &Metadata,
        root_files: RootFiles,
    ) -> io::Result<bool> {
        // A link cannot lead to another mount.
        self.links.clear();
        self.copy_tree(&transfer.from, to, metadata, transfer, root_files)?;
        Ok(std::mem::take(&mut self.has_skipped))
    }

    fn advance(&mut self, bytes: u64) -> io::Result<()> {
        self.done += bytes;
        if self.reported_at.elapsed() < PROGRESS_INTERVAL {
            return Ok(());
        }
        self.reported_at = Instant::now();
        (self.report)(Report::Progress {
            done: self.done,
            total: self.total,
        })
    }

    /// Adds the size of the copy of `path` to `total`.
    pub fn measure(
        &mut self,
        path: &Path,
        metadata: &Metadata,
        transfer: &Transfer,
        seen: &mut HashSet<(u64, u64)>,
    ) -> io::Result<()> {
        let is_new = metadata.nlink() == 1 || seen.insert((metadata.dev(), metadata.ino()));
        if is_new && !is_emptied(transfer, path) {
            self.total += metadata.blocks() * 512;
        }
        for (child, metadata) in list_children(path, metadata, transfer)? {
            self.measure(&child, &metadata, transfer, seen)?;
        }
        self.advance(0)
    }

    fn copy_tree(
        &mut self,
        from: &Path,
        to: &Path,
        metadata: &Metadata,
        transfer: &Transfer,
        root_files: RootFiles,
    ) -> io::Result<()> {
        let length = if is_emptied(transfer, from) {
            0
        } else {
            metadata.len()
        };
        if if_exists(from, self.create_entry(from, to, metadata, length))? != Some(true) {
            return Ok(());
        }
        for (child, metadata) in list_children(from, metadata, transfer)? {
            self.copy_tree(
                &child,
                &to.join(child.file_name().unwrap_or_default()),
                &metadata,
                transfer,
                root_files,
            )?;
        }
        if_exists(from, copy_attributes(from, to, metadata, root_files))?;
        self.advance(0)
    }

    /// Returns false for a socket or a device.
    fn create_entry(
        &mut self,
        from: &Path,
        to: &Path,
        metadata: &Metadata,
        length: u64,
    ) -> io::Result<bool> {
        let (kind, id) = (metadata.file_type(), (metadata.dev(), metadata.ino()));
        // An earlier copy may have been interrupted.
        match fs::symlink_metadata(to) {
            Ok(old) if old.is_dir() && kind.is_dir() => return Ok(true),
            Ok(_) => fs::remove_file(to)?,
            Err(_) => {}
        }
        if kind.is_dir() {
            fs::create_dir(to)?;
        } else if kind.is_symlink() {
            symlink(fs::read_link(from)?, to)?;
        } else if kind.is_fifo() {
            system::make_pipe(to)?;
        } else if !kind.is_file() {
            self.has_skipped = true;
            return Ok(false);
        } else if let Some(first) = self.links.get(&id) {
            fs::hard_link(first, to)?;
        } else {
            self.copy_content(&File::open(from)?, &File::create_new(to)?, length)?;
            self.links
                .extend((metadata.nlink() > 1).then(|| (id, to.into())));
        }
        Ok(true)
    }

    /// Holes stay holes.
    fn copy_content(&mut self, mut from: &File, mut to: &File, length: u64) -> io::Result<()> {
        let mut position = 0;
        while position < length
            && let Some(data) = system::find_data(from, position)
        {
            from.seek(SeekFrom::Start(data.start))?;
            to.seek(SeekFrom::Start(data.start))?;
            let copied = io::copy(
                &mut from.take(CHUNK.min(data.end.saturating_sub(data.start))),
                &mut to,
            )?;
            if copied == 0 {
                break;
            }
            position = data.start + copied;
            self.advance(copied)?;
        }
        if position < length {
            to.set_len(length)?;
        }
        Ok(())
    }
}

fn copy_attributes(
    from: &Path,
    to: &Path,
    metadata: &Metadata,
    root_files: RootFiles,
) -> io::Result<()> {
    match root_files.set_owner(to, metadata) {
        // A rootless engine cannot give files to the users outside of its range.
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => {}
        result => result?,
    }
    if metadata.is_symlink() {
        return Ok(());
    }
    if !metadata.file_type().is_fifo() {
        let times = FileTimes::new()
            .set_accessed(metadata.accessed()?)
            .set_modified(metadata.modified()?);
        File::open(to)?.set_times(times)?;
    }
    system::copy_extended_attributes(from, to)?;
    fs::set_permissions(to, root_files.choose_permissions(metadata))
}

fn list_children(
    path: &Path,
    metadata: &Metadata,
    transfer: &Transfer,
) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let mut children = Vec::new();
    if !metadata.is_dir() {
        return Ok(children);
    }
    for entry in if_exists(path, fs::read_dir(path))?.into_iter().flatten() {
        let child = entry?.path();
        if is_wanted(transfer, &child)
            && let Some(metadata) = if_exists(&child, fs::symlink_metadata(&child))?
        {
            children.push((child, metadata));
        }
    }
    Ok(children)
}

fn is_emptied(transfer: &Transfer, path: &Path) -> bool {
    let inner = path.strip_prefix(&transfer.from).unwrap_or(path);
    transfer
        .emptied
        .iter()
        .any(|emptied| inner.starts_with(emptied))
}

/// An emptied directory keeps only the paths that services mount.
fn is_wanted(transfer: &Transfer, path: &Path) -> bool {
    let inner = path.strip_prefix(&transfer.from).unwrap_or(path);
    let is_dropped = path
        .parent()
        .is_some_and(|parent| is_emptied(transfer, parent))
        && !transfer.parts.iter().any(|part| part.starts_with(inner));
    !is_dropped && !transfer.excluded.iter().any(|excluded| excluded == inner)
}

/// None if `source` has vanished. Other errors get its name.
pub fn if_exists<T>(source: &Path, result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io::Error::other(format!("{}: {error}", source.display()))),
    }
}
