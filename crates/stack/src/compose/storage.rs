//! The storage of a service that exists outside of its project. A new project name does not separate it.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::model::{find_service_of_container, items};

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
    pub fn of_mount(mount: &Value, model: &Value) -> Option<Self> {
        let source = read_text(&mount["source"])?;
        match mount["type"].as_str()? {
            "bind" => Some(Self::Bind(source.into())),
            "volume" => Self::of_volume(source.clone(), &model["volumes"][source]),
            _ => None,
        }
    }

    fn of_volume(key: String, volume: &Value) -> Option<Self> {
        if volume["external"] == true {
            let name = read_text(&volume["name"]).unwrap_or_else(|| key.clone());
            return Some(Self::ExternalVolume { key, name });
        }
        let options = &volume["driver_opts"];
        if volume["driver"].as_str().is_some_and(|it| it != "local") {
            // This is the option of the plugin local-persist.
            let path = read_text(&options["mountpoint"])?.into();
            return Some(Self::DirectoryVolume { key, path });
        }
        let path = read_text(&options["device"])?.into();
        let mut flags = options["o"].as_str().unwrap_or_default().split(',');
        if flags.any(|it| ["bind", "rbind"].contains(&it.trim())) {
            return Some(Self::DirectoryVolume { key, path });
        }
        (options["type"] != "tmpfs" && options["type"] != "ramfs")
            .then_some(Self::DeviceVolume { key })
    }
}

pub(super) fn has_writable_mount(service: &Value) -> bool {
    items(&service["volumes"]).any(|mount| mount["read_only"] != true && mount["type"] != "tmpfs")
}

pub(super) fn read_writable_storage(service: &Value, model: &Value) -> Vec<Storage> {
    let mounts = items(&service["volumes"]).filter(|it| it["read_only"] != true);
    let is_own = |name: &str| find_service_of_container(model, name).is_some();
    let containers = items(&service["volumes_from"])
        .filter_map(|it| {
            Some(
                it.as_str()?
                    .strip_prefix("container:")?
                    .trim_end_matches(":rw"),
            )
        })
        .filter(|name| !name.ends_with(":ro") && !is_own(name))
        .map(|name| Storage::Container(name.into()));
    mounts
        .filter_map(|it| Storage::of_mount(it, model))
        .chain(containers)
        .collect()
}

fn read_text(value: &Value) -> Option<String> {
    Some(value.as_str()?.replace("$$", "$"))
}

/// Whether Compose creates the volume with this definition on the engine's own disk.
pub fn is_plain_volume(volume: &Value) -> bool {
    volume["external"] != true
        && volume["driver_opts"].is_null()
        && volume["driver"]
            .as_str()
            .is_none_or(|driver| driver == "local")
}

pub(super) fn has_plain_volume(service: &Value, model: &Value) -> bool {
    !list_plain_volume_paths(service, model).is_empty()
}

pub(super) fn list_plain_volume_paths(service: &Value, model: &Value) -> Vec<String> {
    items(&service["volumes"])
        .filter(|mount| mount["read_only"] != true)
        .filter(|mount| find_named_volume(mount, model).is_some_and(is_plain_volume))
        .filter_map(|mount| read_text(&mount["target"]))
        .collect()
}

fn find_named_volume<'a>(mount: &Value, model: &'a Value) -> Option<&'a Value> {
    let volume = model["volumes"].get(mount["source"].as_str()?);
    volume.filter(|_| mount["type"] == "volume")
}

pub(super) fn list_other_file_systems(service: &Value, model: &Value) -> Vec<String> {
    let can_mount = service["privileged"] == true
        || items(&service["cap_add"])
            .filter_map(Value::as_str)
            .any(|name| ["SYS_ADMIN", "CAP_SYS_ADMIN", "ALL"].contains(&&*name.to_uppercase()));
    if can_mount || !service["volumes_from"][0].is_null() {
        return vec!["/".into()];
    }
    let is_on_engine_disk = |mount: &Value| {
        mount["type"] == "volume" && find_named_volume(mount, model).is_none_or(is_plain_volume)
    };
    let mounts = items(&service["volumes"])
        .filter(|mount| !is_on_engine_disk(mount))
        .filter_map(|mount| read_text(&mount["target"]));
    let in_memory = items(&service["tmpfs"])
        .chain([&service["tmpfs"]])
        .filter_map(|entry| Some(read_text(entry)?.split(':').next()?.to_owned()));
    mounts.chain(in_memory).chain(["/dev".into()]).collect()
}
