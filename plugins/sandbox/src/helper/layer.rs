//! The snapshot of an instance: its layer, which has only what the instance changed, as one file.
//!
//! A layer has marks of the overlay (devices and extended attributes) that archives of untrusted origin
//! lose. So the file is a sequence of frames, and the helper works with the layer as its root directory:
//! no link leads out of it.

use std::collections::HashMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chroot, lchown, symlink};
use std::path::Path;

use banquet_system::files::walk;
use rustix::fs::{Access, AtFlags, CWD, FileType, Mode, Timespec, Timestamps, XattrFlags, access};
use rustix::io::Errno;
use rustix::thread::ThreadNameSpaceType;
use serde::{Deserialize, Serialize};

use super::failure::{Doing, Failure, Result, answer};
use super::sys;
use crate::store::LAYERS;
use crate::wire::{self, Answer, FailureCause, Transfer};

/// These attributes tie a layer to one mount.
const OF_THE_MOUNT: [&str; 3] = [".overlay.origin", ".overlay.impure", ".overlay.uuid"];

#[derive(Serialize, Deserialize)]
struct Entry {
    path: OsString,
    content: Content,
    mode: u32,
    owner: (u32, u32),
    modified: (i64, i64),
    attributes: Vec<(String, Vec<u8>)>,
}

#[derive(Serialize, Deserialize)]
enum Content {
    Directory,
    /// The size, and the ranges that are no holes. Their bytes follow the frame.
    File(u64, Vec<(u64, u64)>),
    Symlink(OsString),
    HardLink(OsString),
    /// A pipe, a socket, or the device 0:0 that marks a removed file.
    Node,
}

pub fn save(socket: &OwnedFd, transfer: &Transfer) -> Result<()> {
    let file = banquet_system::private::create(&transfer.file).doing(transfer.file.display())?;
    enter(transfer)?;
    write_all(BufWriter::new(&file), transfer.keeper.own_users).doing("save the disk")?;
    answer(socket, &Answer::Done)
}

pub fn load(socket: &OwnedFd, transfer: &Transfer) -> Result<()> {
    let mut file = BufReader::new(File::open(&transfer.file).doing(transfer.file.display())?);
    if next::<bool>(&mut file).doing("read the disk")? != transfer.keeper.own_users {
        return Err(Failure::new(
            "root and ordinary users cannot restore each other's sandboxes",
        ));
    }
    enter(transfer)?;
    let loaded = read_all(file).doing("read the disk");
    loaded.map_err(|failure| match failure.errno {
        Some(libc::EINVAL) => failure.with_cause(FailureCause::UnmappedOwner),
        _ => failure,
    })?;
    for part in fs::read_dir("/").doing("list the layer")? {
        // The boot opens these from outside.
        if part.doing("list the layer")?.path().is_symlink() {
            return Err(Failure::new("the disk is no layer of a sandbox"));
        }
    }
    answer(socket, &Answer::Done)
}

fn enter(transfer: &Transfer) -> Result<()> {
    if !transfer
        .layer
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric())
    {
        return Err(Failure::new("the state names no layer"));
    }
    sys::join_target(transfer.keeper, ThreadNameSpaceType::MOUNT)?;
    let path = Path::new(LAYERS).join(&transfer.layer);
    fs::create_dir_all(&path)
        .and_then(|()| chroot(&path))
        .and_then(|()| std::env::set_current_dir("/"))
        .doing("enter the layer")
}

fn write_all(mut out: impl Write, own_users: bool) -> io::Result<()> {
    out.write_all(&wire::frame(&own_users)?)?;
    let mut linked = HashMap::new();
    let is_work = |path: &Path| path.to_string_lossy().starts_with("/work-");
    for found in walk(Path::new("/"), |it| !is_work(it.path())) {
        let path = found?.into_path();
        let entry = Entry::of(&path, &mut linked)?;
        out.write_all(&wire::frame(&entry)?)?;
        if let Content::File(_, ranges) = entry.content {
            let mut file = File::open(path)?;
            for (start, length) in ranges {
                file.seek(SeekFrom::Start(start))?;
                copy(&mut file, &mut out, length)?;
            }
        }
    }
    out.write_all(&wire::frame(&None::<Entry>)?)?;
    out.flush()
}

fn read_all(mut from: impl Read) -> io::Result<()> {
    let mut directories = Vec::new();
    while let Some(entry) = next::<Option<Entry>>(&mut from)? {
        entry.create(&mut from)?;
        match entry.content {
            Content::Directory => directories.push(entry),
            Content::HardLink(_) => {}
            _ => entry.finish()?,
        }
    }
    // Each new file has changed the time of its directory.
    directories.iter().try_for_each(Entry::finish)
}

/// Copies with owners, modes and times to the new directory `to`. It follows no link, and leaves
/// out the workstation's private files.
pub fn copy_working_directory(to: &Path) -> io::Result<()> {
    let describe = |path: &Path| Entry::of(path, &mut HashMap::new());
    fs::create_dir(to)?;
    let mut directories = vec![Entry {
        path: to.into(),
        ..describe(Path::new("."))?
    }];
    let is_readable = |path: &Path| access(path, Access::READ_OK) != Err(Errno::ACCESS);
    for found in walk(Path::new("."), |entry| {
        entry.path_is_symlink() || is_readable(entry.path())
    }) {
        let source = found?.into_path();
        let entry = Entry {
            path: to.join(&source).into(),
            ..describe(&source)?
        };
        match entry.content {
            Content::File(..) => fs::copy(&source, &entry.path).map(drop)?,
            _ => entry.create(&mut io::empty())?,
        }
        match entry.content {
            Content::Directory => directories.push(entry),
            _ => entry.finish()?,
        }
    }
    directories.iter().try_for_each(Entry::finish)
}

impl Entry {
    /// `linked` has the first path of each file with several names.
    fn of(path: &Path, linked: &mut HashMap<u64, OsString>) -> io::Result<Self> {
        let meta = path.symlink_metadata()?;
        let content = match linked.get(&meta.ino()) {
            Some(first) => Content::HardLink(first.clone()),
            None if meta.is_dir() => Content::Directory,
            None if meta.is_symlink() => Content::Symlink(path.read_link()?.into()),
            None if meta.is_file() => Content::File(meta.len(), ranges(&File::open(path)?)?),
            None => Content::Node,
        };
        if meta.is_file() && meta.nlink() > 1 {
            linked.entry(meta.ino()).or_insert(path.into());
        }
        Ok(Self {
            path: path.into(),
            content,
            mode: meta.mode(),
            owner: (meta.uid(), meta.gid()),
            modified: (meta.mtime(), meta.mtime_nsec()),
            attributes: attributes(path)?,
        })
    }

    fn create(&self, from: &mut impl Read) -> io::Result<()> {
        match &self.content {
            Content::Directory => fs::create_dir(&self.path),
            Content::Symlink(target) => symlink(target, &self.path),
            Content::HardLink(first) => fs::hard_link(first, &self.path),
            Content::Node => Ok(rustix::fs::mknodat(
                CWD,
                &self.path,
                FileType::from_raw_mode(self.mode),
                Mode::empty(),
                0,
            )?),
            Content::File(size, ranges) => {
                let mut file = File::create_new(&self.path)?;
                for &(start, length) in ranges {
                    file.seek(SeekFrom::Start(start))?;
                    copy(from, &mut file, length)?;
                }
                file.set_len(*size)
            }
        }
    }

    /// The owner comes first: changing it clears set-user bits and capabilities.
    fn finish(&self) -> io::Result<()> {
        lchown(&self.path, Some(self.owner.0), Some(self.owner.1))?;
        if !matches!(self.content, Content::Symlink(_)) {
            fs::set_permissions(&self.path, fs::Permissions::from_mode(self.mode))?;
        }
        for (name, value) in &self.attributes {
            rustix::fs::lsetxattr(&self.path, name, value, XattrFlags::empty())?;
        }
        let time = Timespec {
            tv_sec: self.modified.0,
            tv_nsec: self.modified.1,
        };
        let times = Timestamps {
            last_access: time,
            last_modification: time,
        };
        Ok(rustix::fs::utimensat(
            CWD,
            &self.path,
            &times,
            AtFlags::SYMLINK_NOFOLLOW,
        )?)
    }
}

fn ranges(file: &File) -> io::Result<Vec<(u64, u64)>> {
    use rustix::fs::{
        SeekFrom::{Data, Hole},
        seek,
    };
    let (mut ranges, mut end) = (Vec::new(), 0);
    loop {
        let start = match seek(file, Data(end)) {
            Err(Errno::NXIO) => return Ok(ranges),
            start => start?,
        };
        end = seek(file, Hole(start))?;
        ranges.push((start, end - start));
    }
}

fn attributes(path: &Path) -> io::Result<Vec<(String, Vec<u8>)>> {
    let mut buffer = [0; 1 << 16];
    let length = rustix::fs::llistxattr(path, &mut buffer)?;
    let names = String::from_utf8_lossy(&buffer[..length]).into_owned();
    let kept = names.split_terminator('\0').filter(|name| {
        *name != "security.selinux" && !OF_THE_MOUNT.iter().any(|it| name.ends_with(it))
    });
    kept.map(|name| {
        let length = rustix::fs::lgetxattr(path, name, &mut buffer)?;
        Ok((name.into(), buffer[..length].into()))
    })
    .collect()
}

fn next<T: serde::de::DeserializeOwned>(from: &mut impl Read) -> io::Result<T> {
    wire::receive(from)?.ok_or(io::ErrorKind::UnexpectedEof.into())
}

fn copy(from: &mut impl Read, to: &mut impl Write, length: u64) -> io::Result<()> {
    if io::copy(&mut from.take(length), to)? == length {
        Ok(())
    } else {
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}
