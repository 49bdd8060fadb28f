//! Volumes: parts of a layer that are mounted into the instance, and stay when the layer is emptied.

use std::path::Path;
use std::{fs, io};

use banquet_system::encoding::escape;
use banquet_system::files::if_exists;
use rustix::fs::CWD;
use rustix::process::fchdir;

use super::failure::{Doing, Result};
use super::inside::Root;
use super::layer::copy_working_directory;
use super::mounts;

/// The name of a volume's part is this, and its escaped path.
pub const PREFIX: &str = "volume-";
/// A volume that is being filled. Snapshots leave out the parts that begin with `work-`.
const UNFINISHED: &str = "work-volume";

/// Mounts the volume for `path`. A new one starts with the files that `root` has there.
pub fn mount(layer: &Path, root: &Root, path: &str) -> Result<()> {
    let part = layer.join(format!("{PREFIX}{}", escape(path, '%', &[])));
    let target = root.dir(path.trim_start_matches('/'))?;
    let fill = || -> io::Result<()> {
        let unfinished = layer.join(UNFINISHED);
        if_exists(fs::remove_dir_all(&unfinished))?;
        fchdir(&target)?;
        copy_working_directory(&unfinished)?;
        fs::rename(unfinished, &part)
    };
    if !part.exists() {
        fill().doing(format_args!("fill the volume {path}"))?;
    }
    mounts::copy(CWD, &part.display().to_string(), false)
        .and_then(|volume| mounts::attach(volume, &target))
        .doing(format_args!("mount the volume {path}"))
}

pub fn remove_other_parts(layer: &Path) -> io::Result<()> {
    for part in fs::read_dir(layer)? {
        let part = part?;
        if !part.file_name().to_string_lossy().starts_with(PREFIX) {
            fs::remove_dir_all(part.path())?;
        }
    }
    Ok(())
}
