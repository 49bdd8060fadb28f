//! Finds and changes the files that the services of a project use.

use std::path::{Path, PathBuf};

use super::Named;
use super::mounts::{FileKind, FileSource, FileUse, Mount};
use super::project::Model;
use super::service::Definition;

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
