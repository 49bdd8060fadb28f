//! Finds the image, the flavor and the networks that the settings name.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_sdk_tools::provider::cloud::platform::{Family, Platform};
use banquet_system::encoding::url_component;
use serde_json::Value;

use crate::api::{Api, GLANCE, NEUTRON, NOVA, Service, items, text};
use crate::resource::SECURITY_GROUP;

/// So many names are listed in an error.
const SHOWN: usize = 15;

/// A list that the run asks for once.
async fn list(api: &Api<'_>, service: Service, path: &str, key: &str) -> Result<Arc<Value>> {
    let query = if service == GLANCE { "limit=1000" } else { "" };
    api.shared(path, None, async {
        Ok(api.list(service, path, query, key).await?.into())
    })
    .await
}

/// The image, in any status. A server that boots from a volume or a snapshot uses it only for the
/// user and the flavor, so the result is null if none fits its platform.
pub async fn image(api: &Api<'_>) -> Result<Value> {
    // Community images and hidden ones are not in the list.
    if let Some(id) = &api.settings.image_id {
        let path = format!("/images/{}", url_component(&id.0));
        return Ok(Value::clone(
            &*api.shared(&path, None, api.get(GLANCE, &path)).await?,
        ));
    }
    let images = list(api, GLANCE, "/images", "images").await?;
    let platform = &api.cx.identity.platform;
    match &api.settings.image_ref {
        Some(name) => choose(items(&images), &name.0, "image", "/image_ref"),
        None if !api.settings.boots_image() => Ok(image_for(items(&images), platform)
            .cloned()
            .unwrap_or_default()),
        None => image_for(items(&images), platform).cloned().ok_or_else(|| {
            not_one(
                "/image_ref",
                format!("no image fits the platform {platform:?}"),
                items(&images),
            )
        }),
    }
}

fn image_for<'a>(images: &'a [Value], platform: &str) -> Option<&'a Value> {
    let wanted = Platform::of_name(platform);
    // A snapshot is somebody's configured machine.
    let usable = images
        .iter()
        .filter(|it| it["status"] == "active" && it["image_type"] != "snapshot");
    let fitting = usable.filter_map(|image| {
        let name = text(&image["name"]);
        let found = Platform::of_image(name, None);
        let is_arm = ["arm64", "aarch64"]
            .iter()
            .any(|it| name.contains(it) || image["architecture"] == *it);
        let fits = wanted
            .as_ref()
            .zip(found.as_ref())
            .is_some_and(|(wanted, found)| {
                wanted.family == found.family
                    && found.numbers().starts_with(&wanted.numbers())
                    && is_arm == (wanted.architecture.as_deref() == Some("arm64"))
            });
        let rank = (
            name == platform,
            found.map(|it| it.numbers()),
            text(&image["created_at"]),
        );
        (fits || rank.0).then_some((rank, image))
    });
    fitting.max_by(|a, b| a.0.cmp(&b.0)).map(|it| it.1)
}

/// Waits until the image `id` can be used.
pub async fn await_image(api: &Api<'_>, id: &str) -> Result<()> {
    let what = format!("waiting for the image {id} to be active");
    api.cx.note(&what).await;
    let active = || async {
        let path = format!("/images/{}", url_component(id));
        match text(&api.get(GLANCE, &path).await?["status"]) {
            "active" => Ok(Some(())),
            "queued" | "saving" | "uploading" | "importing" => Ok(None),
            status => Err(Error::machine(format!("the image {id} is {status}"))),
        }
    };
    let waited = api
        .cx
        .poll(
            &what,
            Duration::from_secs(1),
            api.settings.patience(),
            active,
        )
        .await;
    waited.map_err(|error| {
        error.hint(
            "Look at it with `openstack image show`. `glance_cache_wait_timeout` sets the limit.",
        )
    })
}

/// The user for whom the image installs the key. Without an image, the platform's name decides.
pub fn username<'a>(image: &'a Value, platform: &str) -> Option<&'a str> {
    let stated = ["os_admin_user", "default_user"]
        .iter()
        .find_map(|key| image[key].as_str());
    stated.or_else(|| {
        let platform = match image {
            Value::Null => Platform::of_name(platform)?,
            image => Platform::of_image(text(&image["name"]), None)?,
        };
        Some(match platform.family {
            Family::Alma => "almalinux",
            Family::Centos if platform.numbers() < vec![9] => "centos",
            Family::Centos | Family::Rhel => "cloud-user",
            Family::Debian => "debian",
            Family::Fedora => "fedora",
            Family::Freebsd => "freebsd",
            Family::Rocky => "rocky",
            Family::Ubuntu => "ubuntu",
            Family::Windows => "Admin",
            Family::Amazon | Family::Amazon2 | Family::Amazon2023 | Family::Macos => "ec2-user",
        })
    })
}

/// The smallest disk that holds the image, in GiB; none if glance does not know its size.
pub fn disk_size(image: &Value) -> Option<u64> {
    let contents = image["virtual_size"]
        .as_u64()
        .map(|it| it.div_ceil(1 << 30));
    image["min_disk"]
        .as_u64()
        .max(contents)
        .filter(|it| *it > 0)
}

pub async fn flavor(api: &Api<'_>, image: &Value) -> Result<Value> {
    let flavors = list(api, NOVA, "/flavors/detail", "flavors").await?;
    let flavors = items(&flavors);
    match (&api.settings.flavor_id, &api.settings.flavor_ref) {
        (Some(id), _) => choose(flavors, &id.0, "flavor", "/flavor_id"),
        (_, Some(name)) => choose(flavors, &name.0, "flavor", "/flavor_ref"),
        _ => {
            // With a volume as the first disk, nova ignores the disk of the flavor.
            let needs_disk = api.settings.block_device_mapping.0.is_empty();
            let disk = disk_size(image).filter(|_| needs_disk);
            let large_enough = flavors.iter().filter(|it| {
                it["ram"].as_u64() >= image["min_ram"].as_u64() && it["disk"].as_u64() >= disk
            });
            let smallest = large_enough.min_by_key(|it| {
                // By default, only administrators may boot an image with a flavor that has no disk.
                let lacks_disk = needs_disk && it["disk"] == 0;
                (
                    lacks_disk,
                    ["ram", "vcpus", "disk"].map(|key| it[key].as_u64()),
                )
            });
            smallest.cloned().ok_or_else(|| {
                not_one(
                    "/flavor_ref",
                    "no flavor is large enough for the image".into(),
                    flavors,
                )
            })
        }
    }
}

/// The networks of the server: at least one.
pub async fn networks(api: &Api<'_>) -> Result<Vec<Value>> {
    let all = list(api, NEUTRON, "/networks", "networks").await?;
    for (key, names) in [
        ("/network_id", &api.settings.network_id.0),
        ("/network_ref", &api.settings.network_ref.0),
    ] {
        if !names.is_empty() {
            return names
                .iter()
                .map(|name| choose(items(&all), name, "network", key))
                .collect();
        }
    }
    let internal: Vec<_> = items(&all)
        .iter()
        .filter(|it| it["router:external"] != true)
        .cloned()
        .collect();
    match internal.len() {
        1 => Ok(internal),
        count => Err(not_one(
            "/network_ref",
            format!("the project has {count} internal networks"),
            items(&all),
        )),
    }
}

/// The network of `floating_ip_pool`.
pub async fn pool(api: &Api<'_>) -> Result<Option<Value>> {
    let all = list(api, NEUTRON, "/networks", "networks").await?;
    let name = api.settings.floating_ip_pool.as_ref();
    name.map(|name| choose(items(&all), &name.0, "network", "/floating_ip_pool"))
        .transpose()
}

/// The ids of `security_groups`.
pub async fn security_groups(api: &Api<'_>) -> Result<Vec<Value>> {
    let mut ids = Vec::new();
    for name in &api.settings.security_groups.0 {
        let listing = async {
            Ok(SECURITY_GROUP
                .list(api, "fields=id&fields=name")
                .await?
                .into())
        };
        let all = api.shared("security groups", None, listing).await?;
        ids.push(choose(items(&all), name, "security group", "/security_groups")?["id"].clone());
    }
    Ok(ids)
}

/// The item with an id or a name, or the first whose name matches a `/pattern/`.
fn choose(all: &[Value], wanted: &str, noun: &str, key: &str) -> Result<Value> {
    let found: Vec<&Value> = match wanted.strip_prefix('/').and_then(|it| it.strip_suffix('/')) {
        Some(pattern) => {
            let pattern = regex::Regex::new(pattern)
                .map_err(|error| Error::config(key, error.to_string()))?;
            all.iter()
                .filter(|it| pattern.is_match(text(&it["name"])))
                .take(1)
                .collect()
        }
        None => all
            .iter()
            .filter(|it| it["id"] == wanted || it["name"] == wanted)
            .collect(),
    };
    match found[..] {
        [one] => Ok(one.clone()),
        [] => Err(not_one(key, format!("there is no {noun} {wanted:?}"), all)),
        _ => {
            let ids: Vec<_> = found.iter().map(|it| text(&it["id"])).collect();
            Err(Error::config(
                key,
                format!("{} {noun}s have the name {wanted:?}", ids.len()),
            )
            .hint(format!("Write one of their ids: {}.", ids.join(", "))))
        }
    }
}

fn not_one(key: &str, message: String, all: &[Value]) -> Error {
    let names: Vec<_> = all.iter().take(SHOWN).map(|it| text(&it["name"])).collect();
    let end = if all.len() > SHOWN { ", …" } else { "." };
    Error::config(key, message).hint(format!(
        "Set `{}`. The cloud has: {}{end}",
        &key[1..],
        names.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn named(names: &[&str]) -> Vec<Value> {
        names
            .iter()
            .zip(1..)
            .map(|(name, id)| json!({"id": format!("{id}"), "name": name, "status": "active"}))
            .collect()
    }

    #[test]
    fn a_name_of_two_things_is_refused_with_their_ids() {
        let all = named(&["net", "net", "other"]);
        let choose = |wanted| choose(&all, wanted, "network", "/network_ref");
        assert_eq!(
            choose("net").unwrap_err().hints,
            ["Write one of their ids: 1, 2."]
        );
        assert_eq!(choose("2").unwrap(), all[1]);
        assert_eq!(choose("/^o/").unwrap(), all[2]);
        assert!(choose("/(/").is_err());
    }

    #[test]
    fn a_platform_finds_its_image_and_user() {
        let all = named(&[
            "Ubuntu 24.04 LTS",
            "Ubuntu 22.04",
            "Ubuntu 22.04 arm64",
            "Rocky Linux 9.4",
            "own",
        ]);
        for (platform, index) in [
            ("ubuntu", 0),
            ("ubuntu-22.04", 1),
            ("ubuntu-22.04-arm64", 2),
            ("rocky-9", 3),
            ("own", 4),
            ("debian-12", 5),
        ] {
            assert_eq!(image_for(&all, platform), all.get(index), "{platform}");
        }
        assert_eq!(
            [username(&all[3], "any"), username(&all[4], "debian-12")],
            [Some("rocky"), None]
        );
    }
}
