//! Where scripts and data are found on the workstation.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result, Shell};
use banquet_sdk_tools::tool::{self, lookup};
use walkdir::WalkDir;

pub fn default_script(cx: &Context) -> &'static str {
    match cx.shell() {
        Shell::Posix => "bootstrap.sh",
        Shell::PowerShell => "bootstrap.ps1",
    }
}

/// The script: the one that is configured, which must be there; else the default where one is
/// found.
pub fn script(cx: &Context, configured: Option<&str>) -> Result<Option<PathBuf>> {
    let Some(configured) = configured else {
        return Ok(tool::lookup(cx, None, default_script(cx), Path::is_file));
    };
    let path = cx.root.join(configured);
    if path.is_file() {
        return Ok(Some(path));
    }
    Err(Error::missing(
        "/script",
        format!("script {}: no such file", path.display()),
    )
    .hint(
        "Relative paths count from the directory of the configuration; a command line goes \
             into the key `command`.",
    ))
}

/// The directory with data: the one that is configured, else `data` where one is found.
pub fn data(cx: &Context, configured: Option<&str>) -> Option<PathBuf> {
    match configured {
        Some(configured) => Some(cx.root.join(configured)),
        None => tool::lookup(cx, None, "data", Path::is_dir),
    }
}

/// What is in a directory of data, without names that begin with a dot, as in Test Kitchen
/// (util.rb, `list_directory`); sorted.
pub fn entries(directory: &Path) -> Result<Vec<PathBuf>> {
    let failed = |error| Error::config("/data_path", format!("{}: {error}", directory.display()));
    let mut paths = tool::list_directory(directory).map_err(failed)?;
    paths.retain(|path| path.file_name().is_none_or(lookup::is_visible));
    Ok(paths)
}

/// Whether a link below `directory`, relative to its place, leads out of `root`, a real path: it would
/// lead nowhere on the instance.
pub fn leads_out(directory: &Path, root: &Path) -> std::io::Result<bool> {
    for entry in WalkDir::new(directory).min_depth(1) {
        let path = entry?.into_path();
        if path.read_link().is_ok_and(|target| target.is_relative())
            && path.canonicalize().is_ok_and(|it| !it.starts_with(root))
        {
            return Ok(true);
        }
    }
    Ok(false)
}
