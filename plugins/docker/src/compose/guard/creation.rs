//! The rules for new containers and volumes. They keep a second stack away from the user's data.

use std::collections::HashMap;
use std::path::Path;

use banquet_sdk::Result;
use banquet_stack::compose::model::Resource;
use banquet_stack::compose::{Storage, has_engine_socket};
use banquet_system::os::{IS_WINDOWS, split_drive};
use bollard::models::VolumeCreateRequest;
use serde_json::Value;

use super::ownership::BUILDER_PREFIX;
use super::route::Kind;
use super::rules::{Denial, Rules, WAY_TO_COPY};
use crate::compose::explain::PROJECT_LABEL;

use crate::compose::mounts::policy::{Policy, Source, Treatment, names_of};
use crate::compose::mounts::sharing::describe_source;
use crate::compose::mounts::workstation;
use crate::compose::shared_originals::read_cluster_policy;
use crate::compose::ways_out::HOST_NETWORK;
use crate::containers::labels;
use crate::engine::client_config::{field, text};

/// Every engine has these, and they connect a container to no project.
const BUILT_IN_NETWORKS: [&str; 6] = ["bridge", "default", "host", "nat", "none", "podman"];
const VOLUME_KEY_LABEL: &str = "com.docker.compose.volume";
const USUAL_SOCKET: &str = "/var/run/docker.sock";

/// An entry of `Binds` or `Mounts`.
struct Mount {
    /// A path, or the name of a volume. It is empty for an anonymous volume.
    source: String,
    target: String,
    is_path: bool,
    is_writable: bool,
    /// The `DriverConfig` and the labels with which the engine would create a missing volume.
    driver: Value,
    labels: Value,
}

impl Rules<'_> {
    pub async fn review_container(&self, container: &mut Value) -> Result<(), Denial> {
        let policy = self.read_policy()?;
        // Testcontainers' reaper removes only what has the labels of its session, and must outlive the guard.
        let is_reaper = text(container, "Image").is_some_and(|image| image.contains("/ryuk"));
        if is_reaper {
            self.give_engine_socket(container)?;
        }
        let host = field(container, "HostConfig");
        let mounts = list_mounts(host);
        if !mounts
            .iter()
            .any(|mount| mount.source.starts_with(BUILDER_PREFIX))
        {
            self.review_networks(container, &policy).await?;
        }
        for source in items(field(host, "VolumesFrom")).filter_map(Value::as_str) {
            let (name, mode) = source.split_once(':').unwrap_or((source, "rw"));
            if mode != "ro" {
                self.require_own(Kind::Container, name, "write to the volumes of")
                    .await?;
            }
        }
        for mount in &mounts {
            if !mount.is_path {
                self.review_volume_mount(mount, &policy).await?;
            } else if Path::new(&mount.source) != self.cluster.socket && !is_reaper {
                self.review_bind(mount, &policy).await?;
            }
        }
        self.review_ports(container)?;
        for mount in mounts.iter().filter(|mount| !mount.is_path) {
            self.create_missing_volume(mount, text(host, "VolumeDriver"))
                .await?;
        }
        Ok(())
    }

    /// A volume can stand for a directory or a device.
    pub fn review_volume(&self, volume: &Value) -> Result<(), Denial> {
        let key = field(volume, "Labels")[VOLUME_KEY_LABEL].as_str();
        let (driver, options) = (field(volume, "Driver"), field(volume, "DriverOpts"));
        match find_storage(key.unwrap_or_default(), driver, options) {
            Some(storage) => self.protect_data(&storage, &self.read_policy()?),
            None => Ok(()),
        }
    }

    pub fn read_policy(&self) -> Result<Policy> {
        read_cluster_policy(
            &self.cluster.cx,
            &self.cluster.settings,
            &self.cluster.outline,
        )
    }

    async fn review_networks(&self, container: &Value, policy: &Policy) -> Result<(), Denial> {
        let host = field(container, "HostConfig");
        for key in ["NetworkMode", "PidMode", "IpcMode"] {
            if let Some(name) = text(host, key).and_then(|mode| mode.strip_prefix("container:")) {
                self.require_own(Kind::Container, name, "join").await?;
            }
        }
        let mode = text(host, "NetworkMode");
        let endpoints = field(field(container, "NetworkingConfig"), "EndpointsConfig");
        let external = &self.cluster.outline.external_networks;
        for name in entries(endpoints)
            .map(|(name, _)| name.as_str())
            .chain(mode)
        {
            let is_shared =
                !policy.options.has_private_mounts && external.values().any(|own| own == name);
            if !BUILT_IN_NETWORKS.contains(&name) && !name.contains(':') && !is_shared {
                self.require_own(Kind::Network, name, "join").await?;
            }
        }
        let mut hosts = items(field(host, "ExtraHosts")).filter_map(Value::as_str);
        let gateway = hosts.find_map(|entry| entry.strip_suffix(":host-gateway"));
        let way = mode.filter(|mode| *mode == HOST_NETWORK).or(gateway);
        match way {
            Some(way) if self.cluster.has_redirected_ports && !policy.lists(&[way]) => Err(Denial::Refused {
                deed: "start a container that uses the ports of the host, because your own project or another run has them".into(),
                advice: format!(
                    "Stop that, or write `shared: [{way}]` in `compose` of kitchen.yml if the container needs none of them."
                ),
            }),
            _ => Ok(()),
        }
    }

    /// The engine would only say that the address is in use.
    fn review_ports(&self, container: &Value) -> Result<(), Denial> {
        let is_of_copy = field(container, "Labels")[PROJECT_LABEL] == *self.copy_name;
        if is_of_copy || self.engine.endpoint.remote_host().is_some() {
            return Ok(());
        }
        let taken = entries(field(field(container, "HostConfig"), "PortBindings"))
            .filter(|(port, _)| !port.ends_with("/udp"))
            .flat_map(|(_, bindings)| items(bindings))
            .filter_map(|binding| text(binding, "HostPort")?.parse().ok())
            .find(|port| self.cluster.host_ports.contains(port));
        match taken {
            Some(port) => Err(Denial::Refused {
                deed: format!("publish host port {port}, which leads to the copy"),
                advice: format!(
                    "{WAY_TO_COPY} To leave the host ports to the test, write `ports: none` in `compose` of kitchen.yml."
                ),
            }),
            None => Ok(()),
        }
    }

    async fn review_bind(&self, mount: &Mount, policy: &Policy) -> Result<(), Denial> {
        let Mount { source, target, .. } = mount;
        if has_engine_socket(source, target) && !policy.lists_path(Path::new(source)) {
            let inventory = self.cluster.project.take_inventory(self.engine).await?;
            if let Some(project) = inventory.find_existing() {
                let deed = format!(
                    "give a container the engine's socket, with which it could change your own project {project}"
                );
                return Err(Denial::unless_shared(deed, source));
            }
        }
        if mount.is_writable {
            self.protect_data(&Storage::Bind(source.into()), policy)?;
        }
        Ok(())
    }

    async fn review_volume_mount(&self, mount: &Mount, policy: &Policy) -> Result<(), Denial> {
        if !mount.is_writable {
            return Ok(());
        }
        let (driver, options) = (
            field(&mount.driver, "Name"),
            field(&mount.driver, "Options"),
        );
        if let Some(storage) = find_storage("", driver, options) {
            self.protect_data(&storage, policy)?;
        }
        let name = &mount.source;
        let services = self.cluster.outline.services.iter();
        let mut storages = services.flat_map(|service| &service.writable_storage);
        let is_shared = storages.any(|storage| {
            names_of(storage).contains(&name.as_str())
                && policy.treatment(storage) == Treatment::Shared
        });
        if name.is_empty() || name.starts_with(BUILDER_PREFIX) || is_shared {
            return Ok(());
        }
        self.require_own(Kind::Volume, name, "let a container write to")
            .await
    }

    /// Refuses `storage` if it overlaps with an original of which the cluster has a copy.
    fn protect_data(&self, storage: &Storage, policy: &Policy) -> Result<(), Denial> {
        let Some(source) = policy.source(storage) else {
            return Ok(());
        };
        let own_directories =
            workstation::find_root()
                .into_iter()
                .chain([self.cluster.cx.kitchen_dir.clone()]);
        let is_of_kitchen = own_directories
            .map(|path| Source::Path(policy.resolve(&path)))
            .any(|directory| directory.contains(&source));
        if is_of_kitchen
            || [Treatment::Listed, Treatment::Special].contains(&policy.treatment(storage))
        {
            return Ok(());
        }
        let written = describe_source(policy, &source);
        for original in policy.sources_to_copy(&self.cluster.outline) {
            if original.contains(&source) {
                let deed = format!(
                    "let a container write to {written}, which belongs to your own project"
                );
                let entry = source
                    .path()
                    .map_or(names_of(storage).concat(), |_| written);
                return Err(Denial::for_original(deed, &entry));
            } else if source.contains(&original) {
                let inner = describe_source(policy, &original);
                return Err(Denial::Refused {
                    deed: format!(
                        "let a container write to {written}, which has {inner} of your own project"
                    ),
                    advice: format!(
                        "Mount it with `:ro`, or mount a directory beside {inner}. To let the test change the original, write `shared: [{inner}]` in `compose` of kitchen.yml."
                    ),
                });
            }
        }
        Ok(())
    }

    /// The engine would create the volume by itself, but without the test's label.
    async fn create_missing_volume(&self, mount: &Mount, driver: Option<&str>) -> Result<()> {
        if mount.source.is_empty() || self.inspect_volume(&mount.source).await?.is_some() {
            return Ok(());
        }
        let mut labels: HashMap<String, String> =
            serde_json::from_value(mount.labels.clone()).unwrap_or_default();
        labels.insert(labels::TEST.into(), self.copy_name.clone());
        let request = VolumeCreateRequest {
            name: Some(mount.source.clone()),
            driver: text(&mount.driver, "Name").or(driver).map(String::from),
            driver_opts: serde_json::from_value(field(&mount.driver, "Options").clone()).ok(),
            labels: Some(labels),
            ..VolumeCreateRequest::default()
        };
        let created = self.engine.docker.create_volume(request).await;
        created
            .map(drop)
            .map_err(self.engine.doing("create the volume"))
    }

    /// Replaces the guard's socket in the mounts of `container`.
    fn give_engine_socket(&self, container: &mut Value) -> Result<()> {
        let socket = self.engine.endpoint.host.strip_prefix("unix://");
        let guard = self.cluster.socket.to_string_lossy();
        let changed = container
            .to_string()
            .replace(&*guard, socket.unwrap_or(USUAL_SOCKET));
        *container = serde_json::from_str(&changed).map_err(std::io::Error::from)?;
        Ok(())
    }
}

/// The directory or device of a volume with this driver and these options.
fn find_storage(key: &str, driver: &Value, options: &Value) -> Option<Storage> {
    let volume = Resource {
        driver: driver.as_str().unwrap_or_default().into(),
        driver_opts: serde_json::from_value(options.clone()).unwrap_or_default(),
        ..Resource::default()
    };
    Storage::of_volume(key, &volume)
}

fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn list_mounts(host: &Value) -> Vec<Mount> {
    let binds = items(field(host, "Binds")).filter_map(|bind| parse_bind(bind.as_str()?));
    let mounts = items(field(host, "Mounts")).filter_map(|mount| {
        let kind = text(mount, "Type").filter(|kind| ["bind", "npipe", "volume"].contains(kind))?;
        let options = field(mount, "VolumeOptions");
        Some(Mount {
            source: text(mount, "Source").unwrap_or_default().into(),
            target: text(mount, "Target").unwrap_or_default().into(),
            is_path: kind != "volume",
            is_writable: *field(mount, "ReadOnly") != true,
            driver: field(options, "DriverConfig").clone(),
            labels: field(options, "Labels").clone(),
        })
    });
    binds.chain(mounts).collect()
}

/// Reads `SOURCE:TARGET[:OPTIONS]`. None for a target alone, which is an anonymous volume.
fn parse_bind(bind: &str) -> Option<Mount> {
    let (drive, rest) = if IS_WINDOWS {
        split_drive(bind)
    } else {
        ("", bind)
    };
    let (source, rest) = rest.split_once(':')?;
    let (target, options) = rest.split_once(':').unwrap_or((rest, ""));
    Some(Mount {
        source: format!("{drive}{source}"),
        target: target.into(),
        is_path: source.contains(['/', '\\']),
        is_writable: !options.split(',').any(|option| option == "ro"),
        driver: Value::Null,
        labels: Value::Null,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn binds_and_mounts_are_read_with_keys_in_any_case() {
        let host = json!({
            "binds": ["/a:/x:z,ro", "v:/y", "/anonymous"],
            "Mounts": [{"type": "bind", "source": "/b", "readonly": false}, {"Type": "tmpfs"}],
        });
        let mounts = list_mounts(&host);
        let found: Vec<_> = mounts
            .iter()
            .map(|mount| (mount.source.as_str(), mount.is_path, mount.is_writable))
            .collect();
        assert_eq!(
            found,
            [("/a", true, false), ("v", false, true), ("/b", true, true)]
        );
    }
}
