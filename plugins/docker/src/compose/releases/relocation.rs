//! Makes the model of another release fit into the same cluster as that of the working tree.
//!
//! Paths become those of the working tree, so that both releases share one copy of `./data`. A volume is known by the
//! name that the engine would give it, so a renamed one starts empty, as it would in production.

use std::collections::BTreeMap;
use std::path::Path;

use banquet_stack::compose::{Model, Outline, ProjectRelease, Storage};
use banquet_stack::release::Mapping;

/// `volumes` has the engine's name of each volume of the working tree.
pub fn relocate(model: &mut Model, mapping: &Mapping, volumes: &BTreeMap<String, String>) {
    model.change_paths(|path, _| {
        let counterpart = mapping.to_working_tree(path);
        // A missing path would become a directory.
        (counterpart.exists() || !path.is_file()).then_some(counterpart)
    });
    rename_volumes(model, volumes);
}

/// Adds the read-only paths of `model` that one of `releases` has too to the storage that is copied.
pub fn copy_read_only_code(
    outline: &mut Outline,
    model: &Model,
    releases: &[ProjectRelease],
    root: &Path,
) {
    let mappings: Vec<Mapping> = releases
        .iter()
        .map(|named| Mapping::new(&named.release, root))
        .collect();
    let code = model.list_read_only_paths().into_iter().filter(|path| {
        let mut counterparts = mappings.iter().map(|mapping| mapping.to_release(path));
        counterparts.any(|counterpart| counterpart != *path && counterpart.exists())
    });
    let mut services = outline.services.iter_mut();
    if let Some(service) = services.find(|service| !service.members.is_empty()) {
        service
            .writable_storage
            .extend(code.map(|path| Storage::Bind(path.into())));
    }
}

fn rename_volumes(model: &mut Model, current: &BTreeMap<String, String>) {
    let mut keys = BTreeMap::new();
    for (key, volume) in std::mem::take(&mut model.volumes) {
        let name = volume.engine_name(&key);
        let same = current.iter().filter(|(_, other)| *other == name);
        let new_key = match same.max_by_key(|(other, _)| **other == key) {
            Some((other, _)) => other.clone(),
            None => format!("{key}-{}", &blake3::hash(name.as_bytes()).to_hex()[..8]),
        };
        model.volumes.insert(new_key.clone(), volume);
        keys.insert(key, new_key);
    }
    for service in model.services.values_mut() {
        for mount in &mut service.volumes {
            if let Some(key) = mount.volume_key().and_then(|key| keys.get(key)) {
                mount.source.clone_from(key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn volume_follows_its_name_and_not_its_key() {
        let mount = |key: &str| json!({"type": "volume", "source": key});
        let model = json!({
            "services": {"db": {"volumes": [mount("same"), mount("old-key"), mount("renamed")]}},
            "volumes": {"same": {"name": "a"}, "old-key": {"name": "b"}, "renamed": {"name": "c"}},
        });
        let mut model = Model::from_json(model).unwrap();
        let current = [("same", "a"), ("new-key", "b"), ("renamed", "d")];
        rename_volumes(
            &mut model,
            &current.map(|(key, name)| (key.into(), name.into())).into(),
        );
        let mounts = model.services["db"].volumes.iter();
        let sources: Vec<&str> = mounts.map(|mount| mount.source.as_str()).collect();
        assert_eq!(sources[..2], ["same", "new-key"]);
        assert_ne!(sources[2], "renamed");
        assert_eq!(model.volumes[sources[2]].name, "c");
    }
}
