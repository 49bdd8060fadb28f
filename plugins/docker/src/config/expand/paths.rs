//! Files of the workstation that the `docker` command resolves or reads before it calls the engine.

use std::path::Path;

use banquet_sdk::{Error, Result};
use banquet_system::files::{locate, normalize};
use banquet_system::os;

use crate::config::settings::Settings;

/// Makes the sources of mounts absolute if they begin with `.` or `~`.
pub fn resolve_mounts(settings: &mut Settings, root: &Path) {
    let lists = [
        &mut settings.volume,
        &mut settings.volumes,
        &mut settings.binds,
    ];
    for volume in lists.into_iter().flat_map(|list| &mut list.0) {
        if let Some((source, rest)) = split_source(volume) {
            *volume = format!("{}:{rest}", absolute(source, root));
        }
    }
    for mount in &mut settings.mount.0 {
        let fields = mount.split(',').map(|field| match field.split_once('=') {
            Some((name @ ("source" | "src"), source)) => {
                format!("{name}={}", absolute(source, root))
            }
            _ => field.to_owned(),
        });
        *mount = fields.collect::<Vec<_>>().join(",");
    }
}

/// Splits `SOURCE:REST`. On Windows, the source may begin with a drive, such as `C:\data`.
pub fn split_source(bind: &str) -> Option<(&str, &str)> {
    match os::split_paths(bind)[..] {
        [source, _, ..] => Some((source, &bind[source.len() + 1..])),
        // Without a further colon, a letter is the name of a volume.
        _ => bind.split_once(':'),
    }
}

/// Any other source is an absolute path or the name of a volume, and is returned as it is.
fn absolute(source: &str, root: &Path) -> String {
    if !source.starts_with(['.', '~']) {
        return source.to_owned();
    }
    normalize(&locate(source, root)).display().to_string()
}

fn read(key: &str, path: &str, root: &Path) -> Result<String> {
    let path = locate(path, root);
    std::fs::read_to_string(&path)
        .map_err(|error| Error::missing(key, format!("{}: {error}", path.display())))
}

/// Replaces the file in `seccomp=FILE` by its content, which is what the engine expects.
pub fn inline_seccomp_profiles(settings: &mut Settings, root: &Path) -> Result<()> {
    for option in &mut settings.security_opt.0 {
        if let Some(("seccomp", profile)) = option.split_once(['=', ':'])
            && !["unconfined", "builtin"].contains(&profile)
            && !profile.trim_start().starts_with('{')
        {
            *option = format!("seccomp={}", read("/security_opt", profile, root)?);
        }
    }
    Ok(())
}

/// Adds the variables of `files`. Those of the section win, and then those of later files.
pub fn add_env_files(settings: &mut Settings, files: &[String], root: &Path) -> Result<()> {
    for file in files.iter().rev() {
        let text = read("/env_file", file, root)?;
        let lines = text.lines().rev().map(str::trim_start);
        for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let (name, value) = match line.split_once('=') {
                Some((name, value)) => (name, Some(value.to_owned())),
                None => (line, std::env::var(line).ok()),
            };
            if let Some(value) = value {
                settings.env_variables.0.entry(name.into()).or_insert(value);
            }
        }
    }
    Ok(())
}
