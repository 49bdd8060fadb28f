//! The storage of a service that exists outside of its project. A new project name does not separate it.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::model::{Definition, Model, Mount, Resource};

/// The source of a mount. `key` is the name of a volume in the Compose file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Storage {
    Bind(PathBuf),
    /// A volume whose `driver_opts` name a directory of the engine's host.
    DirectoryVolume {
        key: String,
        path: PathBuf,
    },
    /// A volume whose `driver_opts` name another device, such as an NFS export.
    DeviceVolume {
        key: String,
    },
    ExternalVolume {
        key: String,
        name: String,
    },
    /// All volumes of a container of another project.
    Container(String),
}

impl Storage {
    /// For an entry of a service's `volumes`. None if only the project has it.
    pub fn of_mount(mount: &Mount, model: &Model) -> Option<Self> {
        if let Some(path) = mount.host_path() {
            return Some(Self::Bind(path.into()));
        }
        let key = mount.volume_key()?;
        Self::of_volume(key, model.volumes.get(key)?)
    }

    /// For an entry of the project's `volumes`. None if only the project has it.
    pub fn of_volume(key: &str, volume: &Resource) -> Option<Self> {
        let name = volume.engine_name(key).into();
        let key = key.into();
        if volume.external {
            return Some(Self::ExternalVolume { key, name });
        }
        let option = |name: &str| volume.driver_opts.get(name).map(String::as_str);
        if !volume.has_local_driver() {
            // This is the option of the plugin local-persist.
            let path = option("mountpoint")?.into();
            return Some(Self::DirectoryVolume { key, path });
        }
        let path = option("device")?.into();
        let mut flags = option("o").unwrap_or_default().split(',');
        if flags.any(|flag| ["bind", "rbind"].contains(&flag.trim())) {
            return Some(Self::DirectoryVolume { key, path });
        }
        let is_in_memory = matches!(option("type"), Some("tmpfs" | "ramfs"));
        (!is_in_memory).then_some(Self::DeviceVolume { key })
    }
}

fn list_writable_mounts(service: &Definition) -> impl Iterator<Item = &Mount> {
    service.volumes.iter().filter(|mount| !mount.read_only)
}

pub(super) fn has_writable_mount(service: &Definition) -> bool {
    list_writable_mounts(service).any(|mount| mount.kind != "tmpfs")
}

pub(super) fn read_writable_storage(service: &Definition, model: &Model) -> Vec<Storage> {
    let containers = service
        .volumes_from
        .iter()
        .filter_map(|source| Some(source.strip_prefix("container:")?.trim_end_matches(":rw")))
        .filter(|name| !name.ends_with(":ro") && model.find_service_of_container(name).is_none())
        .map(|name| Storage::Container(name.into()));
    list_writable_mounts(service)
        .filter_map(|mount| Storage::of_mount(mount, model))
        .chain(containers)
        .collect()
}

pub(super) fn list_plain_volume_paths(service: &Definition, model: &Model) -> Vec<String> {
    list_writable_mounts(service)
        .filter(|mount| find_named_volume(mount, model).is_some_and(Resource::is_plain_volume))
        .map(|mount| mount.target.clone())
        .collect()
}

fn find_named_volume<'a>(mount: &Mount, model: &'a Model) -> Option<&'a Resource> {
    model.volumes.get(mount.volume_key()?)
}

pub(super) fn list_other_file_systems(service: &Definition, model: &Model) -> Vec<String> {
    let mut capabilities = service.cap_add.iter().map(|name| name.to_uppercase());
    let can_mount = service.privileged
        || capabilities.any(|name| ["SYS_ADMIN", "CAP_SYS_ADMIN", "ALL"].contains(&name.as_str()));
    if can_mount || !service.volumes_from.is_empty() {
        return vec!["/".into()];
    }
    let is_on_engine_disk = |mount: &Mount| {
        mount.kind == "volume"
            && find_named_volume(mount, model).is_none_or(Resource::is_plain_volume)
    };
    let mounts = service
        .volumes
        .iter()
        .filter(|mount| !is_on_engine_disk(mount));
    let in_memory = service
        .tmpfs
        .iter()
        .filter_map(|entry| entry.split(':').next());
    let paths = mounts
        .map(|mount| mount.target.as_str())
        .chain(in_memory)
        .chain(["/dev"]);
    paths.map(String::from).collect()
}
