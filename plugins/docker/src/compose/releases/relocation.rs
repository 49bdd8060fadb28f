//! Makes the model of another release fit into the same cluster as that of the working tree.
//!
//! Paths become those of the working tree, so that both releases share one copy of `./data`. A volume is known by the
//! name that the engine would give it, so a renamed one starts empty, as it would in production.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_stack::release::Mapping;
use serde_json::{Map, Value};

use crate::compose::isolation::{entries, escape, unescape};
use crate::compose::mounts::rewrite::FILE_KINDS;

/// `volumes` has the engine's name of each volume of the working tree.
pub fn relocate(model: &mut Value, mapping: &Mapping, volumes: &BTreeMap<String, String>) {
    change_paths(model, |path, _| {
        let counterpart = mapping.to_working_tree(path);
        // A missing path would become a directory.
        (counterpart.exists() || !path.is_file()).then_some(counterpart)
    });
    rename_volumes(model, volumes);
}

/// Replaces the paths of the workstation that services mount. `change` also gets whether the mount is read-only.
pub fn change_paths(model: &mut Value, change: impl Fn(&Path, bool) -> Option<PathBuf>) {
    let apply = |value: Option<&mut Value>, is_read_only: bool| {
        if let Some(value) = value
            && let Some(path) = value.as_str().map(unescape)
            && let Some(changed) = change(Path::new(&path), is_read_only)
        {
            *value = escape(&changed.to_string_lossy()).into();
        }
    };
    for mount in list_uses(model, "/volumes").filter(|mount| mount["type"] == "bind") {
        let is_read_only = mount["read_only"] == true;
        apply(mount.get_mut("source"), is_read_only);
    }
    for volume in values_mut(model, "volumes") {
        apply(volume.pointer_mut("/driver_opts/device"), false);
    }
    for (kind, _) in FILE_KINDS {
        for definition in values_mut(model, kind) {
            apply(definition.get_mut("file"), true);
        }
    }
}

fn rename_volumes(model: &mut Value, current: &BTreeMap<String, String>) {
    let choose_key = |key: &String, name: &str| {
        if current.get(key).is_some_and(|same| same == name) {
            return key.clone();
        }
        let same = current.iter().find(|(_, other)| *other == name);
        same.map_or_else(|| add_suffix(key, name), |(other, _)| other.clone())
    };
    let keys: BTreeMap<String, String> = entries(&model["volumes"])
        .map(|(key, volume)| {
            (
                key.clone(),
                choose_key(key, volume["name"].as_str().unwrap_or(key)),
            )
        })
        .collect();
    rename_definitions(model, "volumes", &keys);
    for mount in list_uses(model, "/volumes").filter(|mount| mount["type"] == "volume") {
        if let Some(key) = mount["source"].as_str().and_then(|source| keys.get(source)) {
            mount["source"] = key.clone().into();
        }
    }
}

/// Gives the secrets and configs keys of their own, because members of both releases run side by side. `values` has
/// those of some secrets, by their keys.
pub fn rename_files(model: &mut Value, release: &str, values: &mut BTreeMap<String, String>) {
    for (kind, directory) in FILE_KINDS {
        let keys: BTreeMap<String, String> = entries(&model[kind])
            .map(|(key, _)| (key.clone(), add_suffix(key, release)))
            .collect();
        rename_definitions(model, kind, &keys);
        for (pointer, directory) in [
            (format!("/{kind}"), format!("{directory}/")),
            (format!("/build/{kind}"), String::new()),
        ] {
            for used in list_uses(model, &pointer) {
                let Some((old, new)) = used["source"]
                    .as_str()
                    .and_then(|key| keys.get_key_value(key))
                else {
                    continue;
                };
                if used["target"].is_null() {
                    used["target"] = format!("{directory}{old}").into();
                }
                used["source"] = new.clone().into();
            }
        }
    }
    let renamed = std::mem::take(values).into_iter();
    values.extend(renamed.map(|(key, value)| (add_suffix(&key, release), value)));
}

fn add_suffix(key: &str, distinction: &str) -> String {
    format!(
        "{key}-{}",
        &blake3::hash(distinction.as_bytes()).to_hex()[..8]
    )
}

fn rename_definitions(model: &mut Value, kind: &str, keys: &BTreeMap<String, String>) {
    if let Some(definitions) = model.get_mut(kind).and_then(Value::as_object_mut) {
        let old = std::mem::take(definitions).into_iter();
        definitions.extend(old.map(|(key, definition)| (keys[&key].clone(), definition)));
    }
}

fn values_mut<'a>(
    model: &'a mut Value,
    kind: &str,
) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    let map = model.get_mut(kind).and_then(Value::as_object_mut);
    map.into_iter().flat_map(Map::values_mut)
}

/// The items of the list at `pointer`, in all services.
fn list_uses<'a>(model: &'a mut Value, pointer: &'a str) -> impl Iterator<Item = &'a mut Value> {
    values_mut(model, "services")
        .filter_map(|service| service.pointer_mut(pointer)?.as_array_mut())
        .flatten()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn volume_follows_its_name_and_not_its_key() {
        let mount = |key: &str| json!({"type": "volume", "source": key});
        let mut model = json!({
            "services": {"db": {"volumes": [mount("same"), mount("old-key"), mount("renamed")]}},
            "volumes": {"same": {"name": "a"}, "old-key": {"name": "b"}, "renamed": {"name": "c"}},
        });
        let current = [("same", "a"), ("new-key", "b"), ("renamed", "d")];
        rename_volumes(
            &mut model,
            &current.map(|(key, name)| (key.into(), name.into())).into(),
        );
        let sources: Vec<String> = list_uses(&mut model, "/volumes")
            .map(|mount| mount["source"].as_str().unwrap().into())
            .collect();
        assert_eq!(sources[..2], ["same", "new-key"]);
        assert_ne!(sources[2], "renamed");
        assert_eq!(model["volumes"][&sources[2]]["name"], "c");
    }

    #[test]
    fn renamed_secret_keeps_its_place_in_the_container() {
        let mut model =
            json!({"services": {"db": {"secrets": [{"source": "key"}]}}, "secrets": {"key": {}}});
        let mut values = BTreeMap::from([("key".into(), "value".into())]);
        rename_files(&mut model, "v1", &mut values);
        let used = &model["services"]["db"]["secrets"][0];
        let source = used["source"].as_str().unwrap();
        assert_eq!(used["target"], "/run/secrets/key");
        assert!(
            source != "key" && model["secrets"][source].is_object() && values.contains_key(source)
        );
    }
}
