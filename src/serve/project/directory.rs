//! Finds the directories of the projects, and locks them against other servers.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banquet_system::{os, private};

use crate::serve::error::StartError;
use crate::serve::settings::{ProjectSettings, Settings};

/// The names under which Test Kitchen and this program look for a configuration.
const CONFIGURATIONS: [&str; 2] = ["kitchen.yml", ".kitchen.yml"];

const LOCK_PAUSE: Duration = Duration::from_millis(500);

/// The roots of the projects by their names. Nothing is written, and no configuration is read.
pub fn locate(
    directories: &[PathBuf],
    settings: &Settings,
    has_sites: bool,
) -> Result<BTreeMap<String, PathBuf>, StartError> {
    let here = PathBuf::from(".");
    let has_only_sites = has_sites && settings.projects.is_empty() && !has_configuration(&here);
    let default = (directories.is_empty() && !has_only_sites).then_some(&here);
    let mut roots = BTreeMap::new();
    for directory in directories.iter().chain(default) {
        let root = os::real_path(directory).ok().filter(|it| it.is_dir());
        let root = root.ok_or_else(|| {
            StartError::Settings(format!("{} is not a directory", directory.display()))
        })?;
        // A link has the name that the user has written.
        let written = std::path::absolute(directory).unwrap_or_default();
        let name = written
            .file_name()
            .or(root.file_name())
            .map_or("root".into(), |it| it.to_string_lossy().into_owned());
        check_configuration(&root, settings.projects.get(&name))?;
        if let Some(other) = roots
            .insert(name.clone(), root.clone())
            .filter(|it| *it != root)
        {
            let (other, root) = (other.display(), root.display());
            return Err(StartError::Settings(format!(
                "two projects have the name {name}: {other} and {root}"
            )));
        }
    }
    if let Some(name) = settings.projects.keys().find(|it| !roots.contains_key(*it)) {
        return Err(StartError::Settings(format!(
            "--config has the project {name}, and no directory has this name"
        )));
    }
    Ok(roots)
}

pub fn has_configuration(root: &Path) -> bool {
    CONFIGURATIONS.iter().any(|it| root.join(it).exists())
        || std::env::var_os("KITCHEN_YAML").is_some()
}

/// Catches a wrong directory before anything is written to it. A webhook brings its own files.
fn check_configuration(root: &Path, settings: Option<&ProjectSettings>) -> Result<(), StartError> {
    if has_configuration(root) || settings.is_some() {
        return Ok(());
    }
    Err(StartError::Settings(format!(
        "{} has no kitchen.yml",
        root.display()
    )))
}

/// Locks `.kitchen/serve`. If another server has it, calls `on_wait` and waits for `patience`.
pub async fn lock(root: &Path, patience: Duration, on_wait: impl FnOnce()) -> io::Result<File> {
    let directory = root.join(".kitchen/serve");
    private::directory(&directory)?;
    let file = private::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(directory.join("lock"))?;
    let (started, mut on_wait) = (Instant::now(), Some(on_wait));
    loop {
        if os::try_lock(&file)? {
            return Ok(file);
        }
        if started.elapsed() >= patience {
            return Err(io::Error::other("another server has this project"));
        }
        if let Some(on_wait) = on_wait.take() {
            on_wait();
        }
        tokio::time::sleep(LOCK_PAUSE).await;
    }
}
