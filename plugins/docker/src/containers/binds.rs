//! Bind mounts of files that the workstation has and the engine may not have: it runs on another
//! host, or the kitchen runs in a container. For `SOURCE:TARGET`, an engine creates an empty
//! directory in place of a missing source, and the test would run without the files.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use crate::config::expand::paths::split_source;
use banquet_sdk::{Context, Result};
use bollard::models::{HostConfig, Mount, MountType};
use bollard::query_parameters::ContainerArchiveInfoOptionsBuilder;

use crate::config::flags;
use crate::config::settings::Settings;
use crate::engine::client::Engine;
use crate::engine::errors;
use crate::engine::errors::{Cause, cause};

/// The number of files of a directory that are looked for in the container.
const SAMPLES: usize = 3;
/// The number of directories in which these files are searched.
const SEARCHED_DIRECTORIES: usize = 50;
/// The bit for a directory in the file modes of the API.
const DIRECTORY_MODE: u32 = 1 << 31;

/// Turns binds into mounts, which an engine refuses if the source is missing. A bind whose source is
/// missing or empty on the workstation too stays as it is, so the engine still creates it.
pub fn require_sources(host: &mut HostConfig) {
    let (Some(binds), mounts) = (&mut host.binds, &mut host.mounts) else {
        return;
    };
    binds.retain(|bind| match as_mount(bind) {
        Some(mount) => {
            mounts.get_or_insert_default().push(mount);
            false
        }
        None => true,
    });
}

fn as_mount(bind: &str) -> Option<Mount> {
    let (source, target, options) = split(bind)?;
    // Podman joins the fields of a mount with commas.
    if !has_content(Path::new(source)) || [source, target].concat().contains(',') {
        return None;
    }
    let mut mount = Mount {
        typ: Some(MountType::BIND),
        source: Some(source.into()),
        target: Some(target.into()),
        ..Mount::default()
    };
    for option in options.split(',') {
        match option {
            "" | "rw" => {}
            "ro" => mount.read_only = Some(true),
            "cached" | "delegated" | "consistent" => mount.consistency = Some(option.into()),
            // Some options, such as the labels of SELinux, exist only for binds.
            _ => {
                mount.bind_options.get_or_insert_default().propagation = Some(option.parse().ok()?);
            }
        }
    }
    Some(mount)
}

/// Source, target and options; none for a volume.
fn split(bind: &str) -> Option<(&str, &str, &str)> {
    let (source, rest) = split_source(bind).filter(|it| Path::new(it.0).has_root())?;
    let (target, options) = rest.split_once(':').unwrap_or((rest, ""));
    Some((source, target, options))
}

fn has_content(path: &Path) -> bool {
    path.is_file() || std::fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_some())
}

/// Fails if the container does not see the files of the project that are mounted into it. This finds
/// a source that exists on the engine's host only because an earlier container had it created.
pub async fn check_project_files(
    engine: &Engine,
    cx: &Context,
    settings: &Settings,
    container: &str,
) -> Result<()> {
    let mounts = flags::mounts(settings).unwrap_or_default();
    let mounts = mounts.iter();
    let mounts = mounts.filter_map(|it| it.source.as_deref().zip(it.target.as_deref()));
    let binds = [&settings.volume, &settings.volumes, &settings.binds];
    let binds = binds.into_iter().flat_map(|list| &list.0);
    let binds = binds.filter_map(|bind| split(bind).map(|(source, target, _)| (source, target)));
    let pairs: Vec<(&str, &str)> = binds.chain(mounts).collect();
    for (source, target) in pairs {
        if !Path::new(source).starts_with(&cx.root) {
            continue;
        }
        let samples = sample_files(Path::new(source), target);
        if !samples.is_empty() && lacks_all(engine, container, &samples).await {
            let host = &engine.endpoint.host;
            return Err(errors::missing_mount_source(format!(
                "mount {source} at {target}: the engine at {host} does not have these files"
            )));
        }
    }
    Ok(())
}

/// The paths in the container of some regular files of `source`.
fn sample_files(source: &Path, target: &str) -> Vec<String> {
    if source.is_file() {
        return vec![target.to_owned()];
    }
    let mut samples = Vec::new();
    let mut queue: VecDeque<(PathBuf, String)> = [(source.into(), target.into())].into();
    for _ in 0..SEARCHED_DIRECTORIES {
        let Some((directory, target)) = queue.pop_front().filter(|_| samples.len() < SAMPLES)
        else {
            break;
        };
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            let (Ok(kind), Ok(name)) = (entry.file_type(), entry.file_name().into_string()) else {
                continue;
            };
            let inside = format!("{}/{name}", target.trim_end_matches('/'));
            // A synchronized copy of the project may leave these out.
            if kind.is_dir() && ![".git", ".kitchen"].contains(&name.as_str()) {
                queue.push_back((entry.path(), inside));
            } else if kind.is_file() && samples.len() < SAMPLES {
                samples.push(inside);
            }
        }
    }
    samples
}

/// False if the engine cannot tell.
async fn lacks_all(engine: &Engine, container: &str, files: &[String]) -> bool {
    for file in files {
        let options = ContainerArchiveInfoOptionsBuilder::default().path(file);
        let asking = engine
            .asked
            .get_container_archive_info(container, Some(options.build()));
        match asking.await {
            Ok(found) if found.file_mode & DIRECTORY_MODE != 0 => {}
            Err(error) if cause(&error) == Cause::Absent => {}
            _ => return false,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_sources_with_content_are_required() {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("empty")).unwrap();
        let root = root.path().display();
        let kept = [
            format!("{root}/empty:/a"),
            format!("{root}/missing:/b"),
            format!("{root}:/c:ro,Z"),
            "volume:/d".into(),
        ];
        let mut host = HostConfig {
            binds: Some([&kept[..], &[format!("{root}:/e:ro,rslave")]].concat()),
            ..HostConfig::default()
        };
        require_sources(&mut host);
        assert_eq!(host.binds.unwrap(), kept);
        let expected = json!([{
            "Type": "bind", "Source": root.to_string(), "Target": "/e", "ReadOnly": true,
            "BindOptions": {"Propagation": "rslave"},
        }]);
        assert_eq!(json!(host.mounts), expected);
    }
}
