//! Leads the mounts and the external networks of a model to the cluster's own.

use std::path::{Path, PathBuf};

use banquet_sdk_tools::compose::Storage;
use serde_json::{Map, Value, json};

use super::copies::Copies;
use super::policy::{Policy, Source, Treatment, join, names_of};
use crate::compose::isolation::{entries, escape, items, unescape};

/// Makes the external networks ordinary ones, unless they stay shared.
pub fn replace_networks(model: &mut Value, policy: &Policy) {
    let is_replaced = |(key, network): &(&String, &Value)| {
        let names = [key, network["name"].as_str().unwrap_or(key)];
        policy.options.has_private_mounts && network["external"] == true && !policy.lists(&names)
    };
    for key in Vec::from_iter(
        entries(&model["networks"])
            .filter(is_replaced)
            .map(|it| it.0.clone()),
    ) {
        model["networks"][&key] = json!({});
        let services = model["services"]
            .as_object_mut()
            .into_iter()
            .flat_map(Map::values_mut);
        // The original still has its subnet.
        for attachment in
            services.filter_map(|it| it.get_mut("networks")?.get_mut(&key)?.as_object_mut())
        {
            attachment.retain(|key, _| !["ipv4_address", "ipv6_address"].contains(&key.as_str()));
        }
    }
}

/// Read-only mounts get the copies too, so that a service sees what another one writes.
pub fn redirect_mounts(original: &Value, policy: &Policy, copies: &Copies) -> Value {
    let mut model = original.clone();
    for (name, service) in entries(&original["services"]).filter(|(_, it)| it["volumes"].is_array())
    {
        let mut mounts = Vec::from_iter(items(&service["volumes"]).cloned());
        for (index, mount) in items(&service["volumes"]).enumerate() {
            let storage = Storage::of_mount(mount, original)
                .filter(|it| policy.treatment(it) == Treatment::Copied);
            let Some((source, storage)) = storage.and_then(|it| Some((policy.source(&it)?, it)))
            else {
                continue;
            };
            match (copies.locate(&source), names_of(&storage).first()) {
                (Some(copy), Some(key)) => {
                    model["volumes"][key] = json!({"driver_opts": {"type": "none", "o": "bind", "device": escape(&copy)}});
                }
                (Some(copy), None) => redirect_bind(&mut mounts[index], &copy),
                (None, _) => {}
            }
            for (path, replacement) in list_exceptions(&source, policy, copies) {
                let inner = source.path().and_then(|it| path.strip_prefix(it).ok());
                add_inner_mount(&mut mounts, mount, inner, &replacement);
            }
        }
        model["services"][name]["volumes"] = mounts.into();
    }
    model
}

fn redirect_bind(mount: &mut Value, copy: &str) {
    mount["source"] = escape(copy).into();
    // The engine refuses most kinds of propagation below its own directory.
    if let Some(options) = mount.get_mut("bind").and_then(Value::as_object_mut) {
        options.remove("propagation");
    }
}

/// The paths that are treated otherwise than `source`, each with what to mount for it.
fn list_exceptions(source: &Source, policy: &Policy, copies: &Copies) -> Vec<(PathBuf, String)> {
    let shared = policy
        .listed_paths()
        .filter(|it| copies.locate(&Source::Path(it.clone())).is_some());
    let shared = shared.map(|it| (it.clone(), it.to_string_lossy().into_owned()));
    if copies.locate(source).is_some() {
        return shared.collect();
    }
    // A read-only mount cannot get new mount points.
    let copied = copies
        .copied
        .iter()
        .filter_map(|it| Some((it.path()?.to_owned(), copies.locate(it)?)));
    copied
        .chain(shared)
        .filter(|(path, _)| path.exists())
        .collect()
}

/// Mounts `source` at the path `inner` of `outer`, unless another mount covers that place.
fn add_inner_mount(mounts: &mut Vec<Value>, outer: &Value, inner: Option<&Path>, source: &str) {
    let target_of = |mount: &Value| unescape(mount["target"].as_str().unwrap_or_default());
    let Some(target) = inner.map(|it| join(&target_of(outer), it)) else {
        return;
    };
    let covers = |other: String| {
        Path::new(&target).starts_with(&other) && !Path::new(&target_of(outer)).starts_with(&other)
    };
    if !mounts.iter().map(target_of).any(covers) {
        mounts.push(json!({
            "type": "bind", "source": escape(source), "target": escape(&target),
            "read_only": outer["read_only"] == true, "bind": {"create_host_path": true},
        }));
    }
}

#[cfg(all(test, unix))]
mod tests {
    use banquet_sdk_tools::compose::{CopyOptions, Outline};

    use super::*;

    #[test]
    fn nested_paths_share_one_copy_and_listed_ones_stay() {
        let bind = |source: &str, target: &str| json!({"type": "bind", "source": source, "target": target});
        let model = json!({"services": {"a": {"volumes": [
            bind("/shop/app", "/app"), bind("/shop/app/$$x", "/x"), bind("/sys/fs", "/fs"), bind("/dev/null", "/n"),
        ]}}});
        let mut options = CopyOptions::default();
        (options.has_private_mounts, options.shared) = (true, vec!["./app/reports".into()]);
        let policy = Policy {
            options,
            directory: "/shop".into(),
        };
        let sources = policy.sources_to_copy(&Outline::from_model(&model).unwrap());
        assert_eq!(sources, [Source::Path("/shop/app".into())]);
        let copies = Copies {
            directory: "/v".into(),
            copied: sources.into_iter().collect(),
            ..Copies::default()
        };
        let mounts = &redirect_mounts(&model, &policy, &copies)["services"]["a"]["volumes"];
        let found = Vec::from_iter(items(mounts).map(|it| it["source"].as_str().unwrap()));
        assert_eq!(
            found,
            [
                "/v/paths/shop/app",
                "/v/paths/shop/app/$$x",
                "/sys/fs",
                "/dev/null",
                "/shop/app/reports"
            ]
        );
        assert_eq!(mounts[4]["target"], "/app/reports");
    }
}
