//! The files of a service: its `volumes`, `secrets` and `configs`.

use std::path::{Path, PathBuf};

use super::Named;
use super::project::Model;
use super::service::Definition;

keys! {
    /// One entry of a service's `volumes`.
    Mount {
        #[serde(rename = "type")]
        kind: String,
        /// A path, the key of a volume, or an image. It is empty for an anonymous volume.
        source: String,
        target: String,
        read_only: bool,
        bind: Option<BindOptions>,
        volume: Option<VolumeOptions>,
    }
}

keys! {
    /// The key `bind` of a mount.
    BindOptions {
        propagation: Option<String>,
        create_host_path: Option<bool>,
    }
}

keys! {
    /// The key `volume` of a mount.
    VolumeOptions {
        nocopy: bool,
        subpath: String,
    }
}

keys! {
    /// One entry of the project's `secrets` or `configs`.
    FileSource {
        file: Option<String>,
        /// The name of the variable that has its content.
        environment: Option<String>,
        content: Option<String>,
        /// The value of that variable, which the kitchen passes to each call of Compose.
        #[serde(rename = "x-kitchen-value")]
        value: Option<String>,
    }
}

keys! {
    /// One entry of a service's `secrets` or `configs`.
    FileUse {
        source: String,
        target: Option<String>,
    }
}

/// The kinds of files that Compose puts into a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Secret,
    Config,
}

impl FileKind {
    pub const ALL: [Self; 2] = [Self::Secret, Self::Config];

    /// Its name, for a sentence.
    pub fn word(self) -> &'static str {
        match self {
            Self::Secret => "secret",
            Self::Config => "config",
        }
    }

    /// The path of `used` in the container.
    pub fn locate(self, used: &FileUse) -> String {
        let target = used.target.as_ref().unwrap_or(&used.source);
        match self {
            _ if target.starts_with('/') => target.clone(),
            Self::Secret => format!("/run/secrets/{target}"),
            Self::Config => format!("/{target}"),
        }
    }
}

impl Mount {
    /// A bind of `source`. `creates` says whether the engine makes a directory if that is missing.
    pub fn new_bind(source: &str, target: String, read_only: bool, creates: bool) -> Self {
        Self {
            kind: "bind".into(),
            source: source.into(),
            target,
            read_only,
            bind: Some(BindOptions {
                create_host_path: Some(creates),
                ..BindOptions::default()
            }),
            ..Self::default()
        }
    }

    /// The path of a bind.
    pub fn host_path(&self) -> Option<&Path> {
        (self.kind == "bind").then(|| Path::new(&self.source))
    }

    /// The key of a named volume.
    pub fn volume_key(&self) -> Option<&str> {
        (self.kind == "volume" && !self.source.is_empty()).then_some(&self.source)
    }
}

impl Definition {
    /// Its `secrets` or `configs`.
    pub fn files(&self, kind: FileKind) -> &[FileUse] {
        match kind {
            FileKind::Secret => &self.secrets,
            FileKind::Config => &self.configs,
        }
    }

    /// Like [`Self::files`].
    pub fn files_mut(&mut self, kind: FileKind) -> &mut Vec<FileUse> {
        match kind {
            FileKind::Secret => &mut self.secrets,
            FileKind::Config => &mut self.configs,
        }
    }
}

impl Model {
    /// Its `secrets` or `configs`.
    pub fn files(&self, kind: FileKind) -> &Named<FileSource> {
        match kind {
            FileKind::Secret => &self.secrets,
            FileKind::Config => &self.configs,
        }
    }

    /// Like [`Self::files`].
    pub fn files_mut(&mut self, kind: FileKind) -> &mut Named<FileSource> {
        match kind {
            FileKind::Secret => &mut self.secrets,
            FileKind::Config => &mut self.configs,
        }
    }

    /// All secrets and configs.
    pub fn all_files(&self) -> impl Iterator<Item = &FileSource> {
        self.secrets.values().chain(self.configs.values())
    }

    /// The paths of the host that services can only read.
    pub fn list_read_only_paths(&self) -> Vec<&Path> {
        let mounts = self.services.values().flat_map(|service| &service.volumes);
        let binds = mounts
            .filter(|mount| mount.read_only)
            .filter_map(Mount::host_path);
        let files = self.all_files().filter_map(|source| source.file.as_ref());
        binds.chain(files.map(Path::new)).collect()
    }

    /// Replaces the paths of the host that services mount. `change` also gets whether the mount is read-only.
    pub fn change_paths(&mut self, change: impl Fn(&Path, bool) -> Option<PathBuf>) {
        let apply = |path: Option<&mut String>, is_read_only: bool| {
            if let Some(path) = path
                && let Some(changed) = change(Path::new(path), is_read_only)
            {
                *path = changed.to_string_lossy().into();
            }
        };
        for service in self.services.values_mut() {
            for mount in &mut service.volumes {
                let is_bind = mount.host_path().is_some();
                apply(is_bind.then_some(&mut mount.source), mount.read_only);
            }
        }
        for volume in self.volumes.values_mut() {
            apply(volume.driver_opts.get_mut("device"), false);
        }
        for source in self.secrets.values_mut().chain(self.configs.values_mut()) {
            apply(source.file.as_mut(), true);
        }
    }

    /// Takes the service `name` from `other`, with the secrets and configs that it uses.
    pub fn take_service(&mut self, other: &Self, name: &str) {
        let Some(service) = other.services.get(name) else {
            return;
        };
        let of_build = service.build.iter().flat_map(|build| &build.secrets);
        let uses = FileKind::ALL
            .into_iter()
            .flat_map(|kind| service.files(kind).iter().map(move |used| (kind, used)))
            .chain(of_build.map(|used| (FileKind::Secret, used)));
        for (kind, used) in uses {
            if let Some(source) = other.files(kind).get(&used.source) {
                self.files_mut(kind)
                    .insert(used.source.clone(), source.clone());
            }
        }
        self.services.insert(name.into(), service.clone());
    }
}
