//! The files of a local container or sandbox, reached through `/proc` without starting a process in it.
//! The machine controls these files, so no link is followed and only regular files are opened.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, OwnedFd};

use banquet_sdk::Shell;
use banquet_system::outside::file::{read_from, regular};
use rustix::fs::{Mode, OFlags, ResolveFlags, chmod, fchmod, mkdirat, openat2};
use rustix::io::Errno;

use crate::shell::Commands;
use crate::shell::peer_files::replace_block;

/// Lists against advertisements make a hosts file some MiB long.
const LARGEST_HOSTS: u64 = 16 << 20;

/// The root directory of a process.
#[derive(Debug)]
pub struct Root(OwnedFd);

impl Root {
    /// Process ids are used again, so check afterwards that `pid` is still the same process.
    pub fn of_process(pid: u32) -> io::Result<Self> {
        let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let root = rustix::fs::open(format!("/proc/{pid}/root"), flags, Mode::empty())?;
        Ok(Self(root))
    }

    /// Does what [`peer_files::script`](crate::shell::peer_files::script) does. It fails on links and
    /// special files, which are left to that script. It can block on a file system that the machine
    /// serves.
    pub fn write_peers(&self, list: &str, entries: Option<&str>) -> io::Result<()> {
        let path = Shell::Posix.peers_file();
        let mut file = match self.open(path, File::options().write(true).truncate(true)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.create(path)?,
            opened => opened?,
        };
        file.write_all(&[list.as_bytes(), b"\n"].concat())?;
        let Some(entries) = entries else {
            return Ok(());
        };
        let hosts = self.open("/etc/hosts", File::options().read(true))?;
        let text = banquet_system::text::from_bytes(read_from(&hosts, LARGEST_HOSTS)?);
        // The file keeps its inode, because it may be mounted.
        self.open("/etc/hosts", File::options().write(true).truncate(true))?
            .write_all(replace_block(&text, entries).as_bytes())
    }

    fn resolve(&self, path: &str, flags: OFlags) -> Result<OwnedFd, Errno> {
        let rules = ResolveFlags::IN_ROOT | ResolveFlags::NO_SYMLINKS;
        openat2(&self.0, path, flags | OFlags::CLOEXEC, Mode::empty(), rules)
    }

    /// Checks the kind of the file first, because merely opening a device can have effects.
    fn open(&self, path: &str, options: &std::fs::OpenOptions) -> io::Result<File> {
        let found = regular(self.resolve(path, OFlags::PATH)?.into())?;
        options.open(own_path(&found))
    }

    /// Creates a file and the directory that it is in, readable for all whatever the umask is.
    fn create(&self, path: &str) -> io::Result<File> {
        let (directory, _) = path.rsplit_once('/').ok_or(Errno::INVAL)?;
        let (above, name) = directory.rsplit_once('/').ok_or(Errno::INVAL)?;
        let flags = OFlags::PATH | OFlags::DIRECTORY;
        match mkdirat(self.resolve(above, flags)?, name, Mode::RWXU) {
            Ok(()) => {
                let made = self.resolve(directory, flags)?;
                chmod(own_path(&made), Mode::from_raw_mode(0o755))?;
            }
            Err(Errno::EXIST) => {}
            Err(error) => return Err(error.into()),
        }
        let file = self.resolve(path, OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL)?;
        fchmod(&file, Mode::from_raw_mode(0o644))?;
        Ok(file.into())
    }
}

/// The path by which this process reaches exactly the file of `descriptor`.
fn own_path(descriptor: &impl AsRawFd) -> String {
    format!("/proc/self/fd/{}", descriptor.as_raw_fd())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, symlink};

    use super::*;

    fn machine() -> (tempfile::TempDir, Root) {
        let directory = tempfile::tempdir().unwrap();
        fs::create_dir(directory.path().join("etc")).unwrap();
        let root = Root(File::open(directory.path()).unwrap().into());
        (directory, root)
    }

    #[test]
    fn peers_are_written_for_all_users_and_the_hosts_file_keeps_its_inode() {
        let (directory, root) = machine();
        let path = |name| directory.path().join(name);
        fs::write(path("etc/hosts"), "127.0.0.1 localhost\n").unwrap();
        let inode = path("etc/hosts").metadata().unwrap().ino();
        root.write_peers("[1, 2]", Some("10.0.0.2 database\n"))
            .unwrap();
        root.write_peers("[]", Some("10.0.0.3 db\n")).unwrap();
        let read = |name| fs::read_to_string(path(name)).unwrap();
        assert_eq!(read("etc/kitchen/peers.json"), "[]\n");
        assert_eq!(
            read("etc/hosts"),
            "127.0.0.1 localhost\n# BEGIN kitchen\n10.0.0.3 db\n# END kitchen\n"
        );
        assert_eq!(path("etc/hosts").metadata().unwrap().ino(), inode);
        let mode = |name| path(name).metadata().unwrap().mode() & 0o7777;
        assert_eq!(mode("etc/kitchen"), 0o755);
        assert_eq!(mode("etc/kitchen/peers.json"), 0o644);
    }

    #[test]
    fn links_are_refused_and_their_targets_stay() {
        for (link, target) in [
            ("etc/hosts", "peers.json"),
            ("etc/kitchen", ""),
            ("etc/kitchen/peers.json", "peers.json"),
        ] {
            let (directory, root) = machine();
            let outside = tempfile::tempdir().unwrap();
            let victim = outside.path().join("peers.json");
            fs::write(&victim, "mine").unwrap();
            let link = directory.path().join(link);
            fs::create_dir_all(link.parent().unwrap()).unwrap();
            symlink(outside.path().join(target), &link).unwrap();
            let error = root.write_peers("[]", Some("")).unwrap_err();
            assert_eq!(Errno::from_io_error(&error), Some(Errno::LOOP), "{link:?}");
            assert_eq!(fs::read_to_string(&victim).unwrap(), "mine");
        }
    }

    #[test]
    fn a_fifo_is_refused_without_waiting() {
        let (directory, root) = machine();
        rustix::fs::mkfifoat(
            rustix::fs::CWD,
            directory.path().join("etc/hosts"),
            Mode::RWXU,
        )
        .unwrap();
        let error = root.write_peers("[]", Some("")).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::InvalidInput);
    }
}
