//! Compares a container with the one that a release would make, by contents and not by paths.
//!
//! Compose alone would replace every service that has a mount if the release is in another directory, and none if only
//! its mounted code has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use banquet_helper::copy_protocol::digest_file;
use banquet_sdk::releases::MOUNTED_CODE;
use banquet_sdk::{Context, Result};
use banquet_stack::release::Mapping;
use serde_json::{Value, json};

use crate::compose::isolation::{container_name, entries, escape, unescape};
use crate::compose::mounts::rewrite::FILE_KINDS;
use crate::compose::resolved::Resolved;
use crate::compose::settings::{Settings, no_service};
use crate::containers::find;
use crate::engine::client::Engine;

const LABEL: &str = "org.banquet.fingerprint";
/// These begin the part of a named volume, and that of a mounted path.
const VOLUME: &str = "the volume ";
const PATH: &str = "the path ";
/// These keys do not change the container. The image is compared by its content.
const IGNORED_KEYS: [&str; 7] = [
    "build",
    "depends_on",
    "develop",
    "image",
    "profiles",
    "pull_policy",
    "scale",
];

/// The hash of each part of a service, by the name of that part in a report.
type Fingerprint = BTreeMap<String, String>;

/// Labels the definition of `member`. Compose then replaces its container whenever a part has changed.
pub async fn add_label(
    cx: &Context,
    resolved: &Resolved,
    member: &str,
    service: &mut Value,
) -> Result<()> {
    let fingerprint = take(cx, resolved, member).await?;
    service["labels"][LABEL] = escape(&json!(fingerprint).to_string()).into();
    Ok(())
}

/// The parts in which `resolved` and its `image` differ from the container of `member`. Empty if it has none.
pub async fn list_changes(
    cx: &Context,
    engine: &Engine,
    resolved: &Resolved,
    member: &str,
    image: &str,
) -> Result<Vec<String>> {
    let Some(found) = find::inspect(engine, &container_name(&cx.identity, member)).await? else {
        return Ok(Vec::new());
    };
    let mut changes = Vec::new();
    let old_image = hash_image(engine, found.image.as_deref().unwrap_or_default()).await;
    if old_image.is_none() || old_image != hash_image(engine, &unescape(image)).await {
        changes.push("image".into());
    }
    let label = find::labels_of(&found).and_then(|labels| labels.get(LABEL));
    let Some(old) = label.and_then(|text| serde_json::from_str::<Fingerprint>(text).ok()) else {
        changes.push("definition".into());
        return Ok(changes);
    };
    let new = take(cx, resolved, member).await?;
    let parts: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    for part in parts {
        let is_mount = part.starts_with(VOLUME) || part.starts_with(PATH);
        match (old.get(part), new.get(part)) {
            (old, new) if old == new => {}
            (None, _) if is_mount => changes.push(format!("gains {part}")),
            (_, None) if is_mount => changes.push(format!("loses {part}")),
            _ => changes.push(part.clone()),
        }
    }
    Ok(changes)
}

/// Two builds of the same files have other labels, and so other ids. None if the engine lacks the image.
pub async fn hash_image(engine: &Engine, image: &str) -> Option<String> {
    let found = engine.asked.inspect_image(image).await.ok()?;
    let mut settings = found.config.unwrap_or_default();
    settings.labels = None;
    for set in [&mut settings.exposed_ports, &mut settings.volumes]
        .into_iter()
        .flatten()
    {
        set.sort();
    }
    let mut content = json!([found.root_fs, settings]);
    content.sort_all_objects();
    Some(hash(&content.to_string()))
}

pub fn hash(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..12].into()
}

async fn take(cx: &Context, resolved: &Resolved, member: &str) -> Result<Fingerprint> {
    let service = resolved.outline.service_of(member);
    let service = service.ok_or_else(|| no_service(&resolved.origin.project, member))?;
    let mapping = Mapping::new(&resolved.origin.release, &cx.root);
    let mut definition = resolved.model["services"][&service.name].clone();
    if let Some(deploy) = definition.get_mut("deploy").and_then(Value::as_object_mut) {
        deploy.remove("replicas");
        deploy.retain(|_, value| *value != json!({}));
    }
    describe_files(&mut definition, &resolved.model, &mapping);
    let mut volumes = Vec::new();
    let mut binds = Vec::new();
    if let Some(mounts) = definition.get_mut("volumes").and_then(Value::as_array_mut) {
        volumes.extend(mounts.extract_if(.., |mount| {
            mount["type"] == "volume" && mount["source"].is_string()
        }));
        binds.extend(mounts.extract_if(.., |mount| mount["type"] == "bind"));
    }
    // `${PWD}` can be in any text.
    let [own, current] =
        [&mapping.release_top, &mapping.working_top].map(|top| top.to_string_lossy());
    let hash_value = |value: &Value| hash(&value.to_string().replace(&*own, &current));
    let mut fingerprint: Fingerprint = entries(&definition)
        .filter(|(key, value)| {
            !IGNORED_KEYS.contains(&key.as_str()) && **value != json!({}) && **value != json!([])
        })
        .map(|(key, value)| (key.clone(), hash_value(value)))
        .collect();
    for mount in volumes {
        let key = mount["source"].as_str().unwrap_or_default();
        let name = resolved.model["volumes"][key]["name"]
            .as_str()
            .unwrap_or(key);
        let target = mount["target"].as_str().unwrap_or_default();
        fingerprint.insert(
            format!("{VOLUME}{name} at {target}"),
            hash(&mount.to_string()),
        );
    }
    let policy = cx.config::<Settings>()?.policy(cx)?;
    for mount in &binds {
        let [source, target] =
            ["source", "target"].map(|key| unescape(mount[key].as_str().unwrap_or_default()));
        let name = name_path(&source.replace(&*own, &current), &cx.root);
        fingerprint.insert(format!("{PATH}{name} at {target}"), hash_value(mount));
        let path = policy.resolve(Path::new(&source));
        let is_shared = mount["read_only"] != true
            && policy.find_private_source(mount, &resolved.model).is_none();
        let manifest = resolved.read_manifest(cx, &path).await?;
        // A service can write to the user's own directory, so only the files of git count there.
        let mut digests: Vec<_> = manifest.digests.iter().collect();
        digests.retain(|(name, _)| !is_shared || manifest.tracked.contains(*name));
        if !digests.is_empty() {
            fingerprint.insert(
                format!("{MOUNTED_CODE}{target}"),
                hash(&json!(digests).to_string()),
            );
        }
    }
    Ok(fingerprint)
}

fn name_path(path: &str, root: &Path) -> String {
    match Path::new(path).strip_prefix(root) {
        Ok(inner) => format!("./{}", inner.display()),
        Err(_) => path.into(),
    }
}

/// Replaces each use of a secret or a config by its target and its content.
fn describe_files(definition: &mut Value, model: &Value, mapping: &Mapping) {
    for (kind, directory) in FILE_KINDS {
        for used in definition
            .get_mut(kind)
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten()
        {
            let key = used["source"].as_str().unwrap_or_default().to_owned();
            let source = &model[kind][&key];
            let file = source["file"].as_str().map(unescape);
            let digest = file.and_then(|file| {
                let path = Path::new(&file);
                digest_file(&mapping.to_release(path)).or_else(|| digest_file(path))
            });
            let target = used["target"]
                .as_str()
                .map_or_else(|| format!("{directory}/{key}"), String::from);
            *used = json!([
                target,
                used["uid"],
                used["gid"],
                used["mode"],
                digest,
                source["content"]
            ]);
        }
    }
}
