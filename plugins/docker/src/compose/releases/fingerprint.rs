//! Compares a container with the one that a release would make, by contents and not by paths.
//!
//! Compose alone would replace every service that has a mount if the release is in another directory, and none if only
//! its mounted code has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use banquet_helper::copy_protocol::digest_file;
use banquet_sdk::releases::{FILE_CONTENT, IMAGE, MOUNTED_CODE};
use banquet_sdk::{Context, Result};
use banquet_stack::compose::model::{Definition, FileKind};
use banquet_stack::release::Mapping;
use bollard::models::ContainerInspectResponse;
use serde_json::{Value, json};

use crate::compose::isolation::container_name;
use crate::compose::resolved::Resolved;
use crate::compose::settings::{Settings, no_service};
use crate::containers::find;
use crate::engine::client::Engine;

const LABEL: &str = "org.banquet.fingerprint";
/// These begin the names of parts.
const VOLUME: &str = "the volume ";
const PATH: &str = "the path ";
const NETWORK: &str = "the network ";
/// These keys do not change the container.
const IGNORED_KEYS: [&str; 5] = ["build", "depends_on", "develop", "profiles", "pull_policy"];
/// Two builds of the same files differ in the labels that begin so.
const LABELS_OF_TOOLS: [&str; 2] = ["com.docker.compose.", "org.banquet."];

/// The hash of each part of a service, by the name of that part in a report.
type Fingerprint = BTreeMap<String, String>;

/// Labels `service`, so that Compose replaces the container of its `stored` definition whenever a part has changed.
pub fn add_label(service: &mut Definition, new: &Fingerprint, stored: Option<&Definition>) {
    let mut label = json!(new).to_string();
    if let Some(stored) = stored
        && let Some(old) = stored.labels.get(LABEL)
    {
        // Compose connects a container to a changed network by itself.
        let without_networks = |mut parts: Fingerprint| {
            parts.retain(|part, _| !part.starts_with(NETWORK));
            parts
        };
        let current = parse(stored.fingerprint.as_ref().unwrap_or(old));
        if current.map(without_networks) == Some(without_networks(new.clone())) {
            service.fingerprint = Some(std::mem::replace(&mut label, old.clone()));
        } else if label == *old {
            // The container has got other files since it was labelled. Any other text replaces it.
            label.push(' ');
        }
    }
    service.labels.insert(LABEL.into(), label);
}

/// The fingerprint of a container with this definition.
pub fn read_text(service: &Definition) -> Option<String> {
    service
        .fingerprint
        .as_ref()
        .or(service.labels.get(LABEL))
        .cloned()
}

/// Whether `found` was made from `service`, apart from its image.
pub fn is_made_from(found: &ContainerInspectResponse, service: &Definition) -> bool {
    read_label(found) == service.labels.get(LABEL)
}

fn read_label(found: &ContainerInspectResponse) -> Option<&String> {
    find::labels_of(found)?.get(LABEL)
}

fn parse(text: &str) -> Option<Fingerprint> {
    serde_json::from_str(text).ok()
}

/// The parts in which `resolved` and its `image` differ from the container of `member`.
pub async fn list_changes(
    cx: &Context,
    engine: &Engine,
    resolved: &Resolved,
    member: &str,
    (stored, image): (&Definition, &str),
) -> Result<Vec<String>> {
    let Some(found) = find::inspect(engine, &container_name(&cx.identity, member)).await? else {
        return Ok(vec!["container".into()]);
    };
    let mut changes = Vec::new();
    let old_image = hash_image(engine, found.image.as_deref().unwrap_or_default()).await;
    if old_image.is_none() || old_image != hash_image(engine, image).await {
        changes.push(IMAGE.into());
    }
    let text = if is_made_from(&found, stored) {
        read_text(stored)
    } else {
        read_label(&found).cloned()
    };
    let Some(old) = text.as_deref().and_then(parse) else {
        changes.push("definition".into());
        return Ok(changes);
    };
    let new = take(cx, resolved, member).await?;
    let parts: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    for part in parts {
        let is_mount = part.starts_with(VOLUME) || part.starts_with(PATH);
        // Another part says that the service has gained or lost these.
        let is_detail =
            part == IMAGE || part.starts_with(NETWORK) || part.starts_with(FILE_CONTENT);
        match (old.get(part), new.get(part)) {
            (old, new) if old == new || changes.contains(part) => {}
            (None, _) | (_, None) if is_detail => {}
            (None, _) if is_mount => changes.push(format!("gains {part}")),
            (_, None) if is_mount => changes.push(format!("loses {part}")),
            _ => changes.push(part.clone()),
        }
    }
    Ok(changes)
}

/// None if the engine lacks the image.
pub async fn hash_image(engine: &Engine, image: &str) -> Option<String> {
    let found = engine.asked.inspect_image(image).await.ok()?;
    let mut settings = found.config.unwrap_or_default();
    let labels = settings.labels.get_or_insert_default();
    labels.retain(|name, _| !LABELS_OF_TOOLS.iter().any(|start| name.starts_with(start)));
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

fn hash(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..12].into()
}

pub async fn take(cx: &Context, resolved: &Resolved, member: &str) -> Result<Fingerprint> {
    let model = &resolved.model;
    let service = resolved.outline.service_of(member);
    let service = service.ok_or_else(|| no_service(&resolved.origin.project, member))?;
    let mapping = Mapping::new(&resolved.origin.release, &cx.root);
    // `${PWD}` can be in any text.
    let [own, current] =
        [&mapping.release_top, &mapping.working_top].map(|top| top.to_string_lossy());
    let hash_value = |value: &Value| hash(&value.to_string().replace(&*own, &current));
    let mut definition = model.services[&service.name].clone();
    let mut fingerprint = Fingerprint::new();
    for key in definition.networks.keys() {
        fingerprint.insert(
            format!("{NETWORK}{key}"),
            hash_value(&json!(model.networks.get(key))),
        );
    }
    for kind in FileKind::ALL {
        for used in definition.files(kind) {
            let source = model
                .files(kind)
                .get(&used.source)
                .cloned()
                .unwrap_or_default();
            let path = source.file.as_ref().map(Path::new);
            let digest = path.and_then(|path| {
                digest_file(&mapping.to_release(path)).or_else(|| digest_file(path))
            });
            let part = format!("{FILE_CONTENT}the {} {}", kind.word(), used.source);
            fingerprint.insert(
                part,
                hash_value(&json!([digest, source.content, source.value])),
            );
        }
    }
    let policy = cx.config::<Settings>()?.policy(cx)?;
    for mount in std::mem::take(&mut definition.volumes) {
        let target = &mount.target;
        let part = if let Some(key) = mount.volume_key() {
            let name = model
                .volumes
                .get(key)
                .map_or(key, |volume| volume.engine_name(key));
            format!("{VOLUME}{name} at {target}")
        } else if let Some(path) = mount.host_path() {
            let is_shared = !mount.read_only && policy.find_private_source(&mount, model).is_none();
            let manifest = resolved.read_manifest(cx, &policy.resolve(path)).await?;
            // A service can write to the user's own directory, so only the files of git count there.
            let mut digests: Vec<_> = manifest.digests.iter().collect();
            digests.retain(|(name, _)| !is_shared || manifest.tracked.contains(*name));
            if !digests.is_empty() {
                fingerprint.insert(
                    format!("{MOUNTED_CODE}{target}"),
                    hash_value(&json!(digests)),
                );
            }
            let name = name_path(&mount.source.replace(&*own, &current), &cx.root);
            format!("{PATH}{name} at {target}")
        } else {
            definition.volumes.push(mount);
            continue;
        };
        fingerprint.insert(part, hash_value(&json!(mount)));
    }
    definition.remove_replicas();
    definition
        .deploy
        .other
        .retain(|_, value| *value != json!({}));
    // A new name for a built image hides that both releases have the same sources.
    definition
        .image
        .take_if(|image| model.find_builder(image).is_some());
    for (key, value) in json!(definition).as_object().into_iter().flatten() {
        if !IGNORED_KEYS.contains(&key.as_str())
            && !key.starts_with("x-")
            && *value != json!({})
            && *value != json!([])
        {
            fingerprint.insert(key.clone(), hash_value(value));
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
