//! Decides which storage a cluster copies, and which it shares.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Component, Path, PathBuf};

use banquet_stack::compose::model::{Model, Mount};
use banquet_stack::compose::{CopyOptions, Outline, Storage};
use banquet_system::files::{locate, normalize};
use banquet_system::os;
use serde::{Deserialize, Serialize};

/// A copy of these would be useless, or would contain itself.
const SYSTEM_DIRECTORIES: [&str; 5] = ["/", "/run", "/var", "/var/lib", "/var/run"];
const SYSTEM_TREES: [&str; 5] = [
    "/dev",
    "/proc",
    "/sys",
    "/var/lib/docker",
    "/var/lib/containers",
];

/// The origin of a copy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// Without symbolic links.
    Path(PathBuf),
    /// The engine's name of a volume.
    Volume(String),
    /// The file's name of a volume with a device.
    Device(String),
}

impl Source {
    /// The name of its copy within the cluster.
    pub fn copy_name(&self) -> String {
        let text = match self {
            Self::Path(path) => path.to_string_lossy().into_owned(),
            Self::Volume(name) => format!("volume {name}"),
            Self::Device(key) => format!("device {key}"),
        };
        format!(
            "kitchen-copy-{}",
            &blake3::hash(text.as_bytes()).to_hex()[..12]
        )
    }

    /// The path of `other` within this source, as Linux writes it. It is empty for the source itself.
    pub fn find_part(&self, other: &Self) -> Option<String> {
        if self == other {
            return Some(String::new());
        }
        let inner = other.path()?.strip_prefix(self.path()?).ok()?;
        Some(join("", inner).trim_start_matches('/').into())
    }

    pub fn path(&self) -> Option<&Path> {
        match self {
            Self::Path(path) => Some(path),
            _ => None,
        }
    }

    pub fn contains(&self, other: &Self) -> bool {
        self.find_part(other).is_some()
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Path(path) => path.display().fmt(f),
            Self::Volume(name) | Self::Device(name) => write!(f, "the volume {name}"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Treatment {
    Copied,
    /// It is in `shared`.
    Listed,
    /// A socket or a device.
    Special,
    /// A directory of the system.
    System,
    Shared,
}

pub struct Policy {
    pub options: CopyOptions,
    /// That of the Compose files.
    pub directory: PathBuf,
}

impl Policy {
    /// Resolves the links in the part of `path` that exists on the workstation.
    pub fn resolve(&self, path: &Path) -> PathBuf {
        let path = normalize(&if path.has_root() {
            path.into()
        } else {
            self.directory.join(path)
        });
        let real = path.ancestors().find_map(|ancestor| {
            let mut real = os::real_path(ancestor).ok()?;
            real.extend(path.strip_prefix(ancestor).ok()?);
            Some(real)
        });
        real.unwrap_or(path)
    }

    pub fn source(&self, storage: &Storage) -> Option<Source> {
        match storage {
            Storage::Bind(path) | Storage::DirectoryVolume { path, .. } => {
                Some(Source::Path(self.resolve(path)))
            }
            Storage::ExternalVolume { name, .. } => Some(Source::Volume(name.clone())),
            Storage::DeviceVolume { key } => Some(Source::Device(key.clone())),
            Storage::Container(_) => None,
        }
    }

    /// Resolves an entry of `shared` or `empty`. Returns None for the name of a volume, network or container.
    pub fn path_of_entry(&self, entry: &str) -> Option<PathBuf> {
        let is_path = entry.starts_with(['.', '~']) || entry.contains(['/', '\\']);
        is_path.then(|| self.resolve(&locate(entry, &self.directory)))
    }

    pub fn listed_paths(&self) -> impl Iterator<Item = PathBuf> {
        self.options
            .shared
            .iter()
            .filter_map(|it| self.path_of_entry(it))
    }

    pub fn lists(&self, names: &[&str]) -> bool {
        self.options
            .shared
            .iter()
            .any(|it| names.contains(&it.as_str()))
    }

    pub fn lists_path(&self, path: &Path) -> bool {
        let path = self.resolve(path);
        self.listed_paths().any(|listed| path.starts_with(listed))
    }

    /// `name` is that on the engine. `shared` may have the one in the Compose file.
    pub fn lists_volume(&self, name: &str, outline: &Outline) -> bool {
        self.lists_name_or_key(name, &outline.volumes)
    }

    /// Like [`Self::lists_volume`].
    pub fn lists_network(&self, name: &str, outline: &Outline) -> bool {
        self.lists_name_or_key(name, &outline.external_networks)
    }

    fn lists_name_or_key(&self, name: &str, names: &BTreeMap<String, String>) -> bool {
        let mut same = names.iter().filter(|(_, other)| *other == name);
        self.lists(&[name]) || same.any(|(key, _)| self.lists(&[key]))
    }

    /// The sources that an `entry` of `shared` or `empty` means.
    pub fn resolve_entry(&self, entry: &str, outline: &Outline) -> Vec<Source> {
        if let Some(path) = self.path_of_entry(entry) {
            return vec![Source::Path(path)];
        }
        let all = outline
            .services
            .iter()
            .flat_map(|service| &service.writable_storage);
        all.filter(|storage| names_of(storage).contains(&entry))
            .filter_map(|storage| self.source(storage))
            .collect()
    }

    /// The source of `mount`, unless that must stay as it is.
    pub fn find_private_source(&self, mount: &Mount, model: &Model) -> Option<Source> {
        let storage = Storage::of_mount(mount, model)?;
        if self.treatment(&storage) != Treatment::Copied {
            return None;
        }
        self.source(&storage)
    }

    pub fn treatment(&self, storage: &Storage) -> Treatment {
        let source = self.source(storage);
        match (storage, source.as_ref().and_then(Source::path)) {
            _ if self.lists(&names_of(storage)) => Treatment::Listed,
            (_, Some(path)) if self.listed_paths().any(|it| path.starts_with(it)) => {
                Treatment::Listed
            }
            (_, Some(path)) if is_special(path) => Treatment::Special,
            (Storage::Bind(path), _) if is_system(path) => Treatment::System,
            (_, Some(path)) if is_system(path) => Treatment::System,
            (Storage::DirectoryVolume { .. } | Storage::DeviceVolume { .. }, _) => {
                Treatment::Copied
            }
            _ if self.options.has_private_mounts && source.is_some() => Treatment::Copied,
            _ => Treatment::Shared,
        }
    }

    /// No source contains another.
    pub fn sources_to_copy(&self, outline: &Outline) -> Vec<Source> {
        let storage = outline.members().flat_map(|(it, _)| &it.writable_storage);
        let copied = storage.filter(|it| self.treatment(it) == Treatment::Copied);
        let mut sources =
            Vec::from_iter(BTreeSet::from_iter(copied.filter_map(|it| self.source(it))));
        sources.dedup_by(|later, earlier| earlier.contains(later));
        sources
    }
}

/// The names by which `shared` can list it.
pub fn names_of(storage: &Storage) -> Vec<&str> {
    match storage {
        Storage::Bind(_) => Vec::new(),
        Storage::ExternalVolume { key, name } => vec![key, name],
        Storage::DirectoryVolume { key, .. }
        | Storage::DeviceVolume { key }
        | Storage::Container(key) => vec![key],
    }
}

/// Appends a path of the workstation to one of Linux.
pub fn join(directory: &str, path: &Path) -> String {
    let parts = path.components().filter_map(|it| match it {
        Component::Normal(name) => Some(name.to_string_lossy().into_owned()),
        Component::Prefix(drive) => {
            Some(drive.as_os_str().to_string_lossy().replace([':', '\\'], ""))
        }
        _ => None,
    });
    parts.fold(directory.trim_end_matches('/').into(), |path, part| {
        format!("{path}/{part}")
    })
}

/// Docker Desktop provides the engine's socket even if the workstation has no such file.
fn is_special(path: &Path) -> bool {
    path.metadata().map_or_else(
        |_| path.ends_with("docker.sock"),
        |it| !it.is_dir() && !it.is_file(),
    )
}

pub fn is_system(path: &Path) -> bool {
    // On a Mac, /var is a link to /private/var.
    if let Ok(rest) = path.strip_prefix("/private/var") {
        return is_system(&Path::new("/var").join(rest));
    }
    let is_data = path
        .parent()
        .is_some_and(|it| it.starts_with("/dev/shm") || it.starts_with("/var/lib/docker/volumes"));
    SYSTEM_DIRECTORIES.iter().any(|it| path == Path::new(it))
        || (!is_data && SYSTEM_TREES.iter().any(|it| path.starts_with(it)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_of_the_system_are_known_by_their_real_paths_on_a_mac() {
        assert!(is_system(Path::new("/private/var/run")));
        assert!(is_system(Path::new("/private/var/lib/docker/containers")));
        assert!(!is_system(Path::new("/private/var/folders/project")));
    }
}
