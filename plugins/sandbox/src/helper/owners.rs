//! Gives the users of an ordinary user's instance their files: the directories of services, the
//! files of an unpacked archive, and the shadow files that `su` and `useradd` need.

use std::fs::{self, File};
use std::io::{self, BufReader, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use banquet_system::text;
use rustix::fs::{AtFlags, FileType, Gid, OFlags, Uid, chownat, fstat};
use rustix::io::Errno;

use super::failure::{Doing, Result};
use super::inside::{self, Root};
use crate::store::HOST;
use crate::wire::Owned;

/// Packages put the default page of their web server here.
const WEB_ROOT: &str = "var/www/html";
const DEFAULT_PAGES: [&str; 3] = [
    "index.html",
    "index.nginx-debian.html",
    "index.lighttpd.html",
];

/// Makes the directories that the workstation's services expect, and copies their default pages.
pub fn make_service_directories(root: &Root, directories: &[(Owned, u32)]) -> Result<()> {
    for (directory, mode) in directories {
        root.dir_with_mode(&directory.path, *mode)?;
        set_owner(root, directory)?;
    }
    for name in DEFAULT_PAGES {
        let path = format!("{WEB_ROOT}/{name}");
        let source = Path::new(HOST).join(&path);
        if source.symlink_metadata().is_ok_and(|it| it.is_file())
            && let Ok(page) = fs::read(source)
        {
            root.replace(&path, &page)?;
        }
    }
    Ok(())
}

/// Sets the owners that the workstation's file `list` names.
pub fn restore(root: &Root, list: &Path) -> Result<()> {
    let path = list.display().to_string();
    let file = Root::open(Path::new(HOST))?.find(path.trim_start_matches('/'), OFlags::RDONLY);
    let file = File::from(file.doing(format_args!("open {path}"))?);
    let files: Vec<Owned> =
        serde_json::from_reader(BufReader::new(file)).doing(format_args!("read {path}"))?;
    files.iter().try_for_each(|file| set_owner(root, file))
}

fn set_owner(root: &Root, file: &Owned) -> Result<()> {
    let change = || {
        let found = root.find(&file.path, OFlags::PATH | OFlags::NOFOLLOW)?;
        let mode = fstat(&found)?.st_mode;
        let (user, group) = (Uid::from_raw(file.user), Gid::from_raw(file.group));
        chownat(&found, "", Some(user), Some(group), AtFlags::EMPTY_PATH)?;
        // The change has cleared the set-uid and set-gid bits.
        if FileType::from_raw_mode(mode) == FileType::RegularFile && mode & 0o6000 != 0 {
            inside::set_mode(root.find(&file.path, OFlags::NOFOLLOW)?, mode & 0o7777)?;
        }
        Ok(())
    };
    match change() {
        // Devices are not unpacked, and root keeps the files of ids that are not mapped.
        Err(Errno::NOENT | Errno::INVAL) => Ok(()),
        other => other.doing(format_args!("set the owner of /{}", file.path)),
    }
}

/// The names and texts of `shadow` and `gshadow` without passwords, for the accounts in `etc`. PAM
/// refuses an account that has no entry.
pub fn shadow_files(etc: &Path) -> Vec<(&'static str, String)> {
    let mut files = Vec::new();
    for (source, name, rest) in [
        ("passwd", "shadow", ":*:::::::"),
        ("group", "gshadow", ":*::"),
    ] {
        let Ok(table) = fs::read(etc.join(source)).map(text::from_bytes) else {
            continue;
        };
        let names = table.lines().filter_map(|it| Some(it.split_once(':')?.0));
        files.push((name, names.flat_map(|name| [name, rest, "\n"]).collect()));
    }
    files
}

/// Writes them into the copy of `/etc`. An ordinary user cannot read those of the workstation.
pub fn write_shadow_files(etc: &Path) -> Result<()> {
    for (name, text) in shadow_files(etc) {
        let mut options = File::options();
        let file = options.write(true).create_new(true).mode(0o600);
        match file.open(etc.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            file => file
                .and_then(|mut it| it.write_all(text.as_bytes()))
                .doing(format_args!("write /etc/{name}"))?,
        }
    }
    Ok(())
}
