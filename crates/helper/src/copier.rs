//! Copies files like `cp -a`, for the private mounts of a Compose cluster. Sources may change meanwhile.

use std::collections::{HashMap, HashSet};
use std::fs::{self, File, FileTimes, Metadata};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileTypeExt, MetadataExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::copy_protocol::{Report, Transfer};
use crate::system;

/// The space in bytes that must stay free for the containers.
const RESERVE: u64 = 64 << 20;
const CHUNK: u64 = 8 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// An error ends the copy.
type Reporter<'a> = &'a mut dyn FnMut(Report) -> io::Result<()>;

/// The mode `copy` of the program. It ends with its input.
pub fn serve(arguments: &[String]) -> io::Result<()> {
    std::thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(1);
    });
    copy(&Transfer::from_arguments(arguments), &mut |report| {
        writeln!(io::stdout(), "{report}")
    })
}

/// All destinations must be on one file system. A missing source is left out.
pub fn copy(transfers: &[Transfer], report: Reporter<'_>) -> io::Result<()> {
    let directory = transfers
        .iter()
        .flat_map(|it| it.to.ancestors())
        .find(|it| it.exists());
    let free = directory.map_or(Ok(u64::MAX), system::free_space);
    let result = free.and_then(|free| copy_within(transfers, free.saturating_sub(RESERVE), report));
    report(result.unwrap_or_else(|error| Report::Failed(error.to_string())))
}

fn copy_within(transfers: &[Transfer], free: u64, report: Reporter<'_>) -> io::Result<Report> {
    let mut copier = Copier {
        report,
        reported_at: Instant::now(),
        done: 0,
        total: 0,
        links: HashMap::new(),
        has_skipped: false,
    };
    let (mut sources, mut seen) = (Vec::new(), HashSet::new());
    for (index, transfer) in transfers.iter().enumerate() {
        match if_exists(&transfer.from, fs::metadata(&transfer.from))? {
            Some(metadata) if metadata.is_dir() || metadata.is_file() => {
                let before = copier.total;
                copier.measure(&transfer.from, &metadata, &transfer.excluded, &mut seen)?;
                sources.push((index, metadata, copier.total - before));
            }
            Some(_) => (copier.report)(Report::Special(index))?,
            None => {}
        }
    }
    if let Some(&(largest, ..)) = sources
        .iter()
        .max_by_key(|it| it.2)
        .filter(|_| copier.total > free)
    {
        return Ok(Report::TooLarge {
            total: copier.total,
            free,
            largest,
        });
    }
    (copier.report)(Report::Progress {
        done: 0,
        total: copier.total,
    })?;
    for (index, metadata, _) in sources {
        let Transfer { from, to, excluded } = &transfers[index];
        to.parent().map_or(Ok(()), fs::create_dir_all)?;
        copier.copy_tree(from, to, &metadata, excluded)?;
        if std::mem::take(&mut copier.has_skipped) {
            (copier.report)(Report::Skipped(index))?;
        }
    }
    Ok(Report::Done)
}

struct Copier<'a> {
    report: Reporter<'a>,
    reported_at: Instant,
    done: u64,
    total: u64,
    /// The first copy of each file that has several names, by its device and inode.
    links: HashMap<(u64, u64), PathBuf>,
    has_skipped: bool,
}

impl Copier<'_> {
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

    fn measure(
        &mut self,
        path: &Path,
        metadata: &Metadata,
        excluded: &[PathBuf],
        seen: &mut HashSet<(u64, u64)>,
    ) -> io::Result<()> {
        if metadata.nlink() == 1 || seen.insert((metadata.dev(), metadata.ino())) {
            self.total += metadata.blocks() * 512;
        }
        for (child, metadata) in list_children(path, metadata, excluded)? {
            self.measure(&child, &metadata, excluded, seen)?;
        }
        self.advance(0)
    }

    fn copy_tree(
        &mut self,
        from: &Path,
        to: &Path,
        metadata: &Metadata,
        excluded: &[PathBuf],
    ) -> io::Result<()> {
        if if_exists(from, self.create_entry(from, to, metadata))? != Some(true) {
            return Ok(());
        }
        for (child, metadata) in list_children(from, metadata, excluded)? {
            self.copy_tree(
                &child,
                &to.join(child.file_name().unwrap_or_default()),
                &metadata,
                excluded,
            )?;
        }
        if_exists(from, copy_attributes(from, to, metadata))?;
        self.advance(0)
    }

    /// Returns false for a socket or a device.
    fn create_entry(&mut self, from: &Path, to: &Path, metadata: &Metadata) -> io::Result<bool> {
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
            self.copy_content(&File::open(from)?, &File::create_new(to)?, metadata.len())?;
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

fn copy_attributes(from: &Path, to: &Path, metadata: &Metadata) -> io::Result<()> {
    match lchown(to, Some(metadata.uid()), Some(metadata.gid())) {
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
    fs::set_permissions(to, metadata.permissions())
}

fn list_children(
    path: &Path,
    metadata: &Metadata,
    excluded: &[PathBuf],
) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let mut children = Vec::new();
    if !metadata.is_dir() {
        return Ok(children);
    }
    for entry in if_exists(path, fs::read_dir(path))?.into_iter().flatten() {
        let child = entry?.path();
        if !excluded.contains(&child)
            && let Some(metadata) = if_exists(&child, fs::symlink_metadata(&child))?
        {
            children.push((child, metadata));
        }
    }
    Ok(children)
}

/// None if `source` has vanished. Other errors get its name.
fn if_exists<T>(source: &Path, result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io::Error::other(format!("{}: {error}", source.display()))),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{FileExt, PermissionsExt};

    use super::*;

    fn transfer(root: &Path) -> Transfer {
        let from = root.join("from");
        fs::create_dir(&from).unwrap();
        fs::write(from.join("file"), "text".repeat(5000)).unwrap();
        Transfer {
            excluded: vec![from.join("excluded")],
            to: root.join("copies/to"),
            from,
        }
    }

    #[test]
    fn keeps_links_holes_and_attributes_but_no_socket() {
        let root = tempfile::tempdir().unwrap();
        let transfers = [transfer(root.path())];
        let Transfer { from, to, .. } = &transfers[0];
        fs::set_permissions(from.join("file"), PermissionsExt::from_mode(0o750)).unwrap();
        fs::hard_link(from.join("file"), from.join("second")).unwrap();
        symlink("/missing", from.join("link")).unwrap();
        fs::write(from.join("excluded"), "").unwrap();
        let sparse = File::create(from.join("sparse")).unwrap();
        sparse.write_at(b"middle", 1 << 20).unwrap();
        sparse.set_len(4 << 20).unwrap();
        std::os::unix::net::UnixListener::bind(from.join("socket")).unwrap();
        for _ in 0..2 {
            assert_eq!(
                copy_within(&transfers, u64::MAX, &mut |_| Ok(())).unwrap(),
                Report::Done
            );
        }
        let describe = |path: PathBuf| {
            let metadata = path.metadata().unwrap();
            (
                metadata.mode(),
                metadata.nlink(),
                metadata.modified().unwrap(),
                fs::read(path).unwrap(),
            )
        };
        for name in ["file", "sparse"] {
            assert!(
                describe(from.join(name)) == describe(to.join(name)),
                "{name}"
            );
        }
        assert_eq!(
            fs::read_link(to.join("link")).unwrap(),
            Path::new("/missing")
        );
        assert!(!to.join("socket").exists() && !to.join("excluded").exists());
    }

    #[test]
    fn copy_that_does_not_fit_is_not_begun() {
        let root = tempfile::tempdir().unwrap();
        let transfers = Transfer::from_arguments(&transfer(root.path()).to_arguments());
        let report = copy_within(&transfers, 100, &mut |_| Ok(())).unwrap();
        assert!(matches!(
            Report::parse(&report.to_string()),
            Report::TooLarge { free: 100, .. }
        ));
        assert!(!root.path().join("copies").exists());
    }
}
