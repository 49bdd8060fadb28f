//! Leads the mounts and the external networks of a model to the cluster's own.

use std::path::Path;

use serde_json::{Map, Value, json};

use super::copies::{Copies, Place};
use super::policy::{Policy, Source, join};
use crate::compose::isolation::{entries, escape, items, unescape};

/// The kinds of files that Compose mounts, each with the directory of its default target.
pub const FILE_KINDS: [(&str, &str); 2] = [("secrets", "/run/secrets"), ("configs", "")];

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
        model["networks"][&key] = json!({"name": model["networks"][&key]["name"]});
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

/// Compose mounts the `file` of a secret or a config. If a service can write to that file, this makes it
/// an ordinary mount, which gets the copy.
pub fn convert_file_mounts(model: &mut Value, policy: &Policy, copied: &[Source]) {
    for (kind, directory) in FILE_KINDS {
        let definitions = model[kind].clone();
        let convert = |used: &Value| {
            let key = used["source"].as_str()?;
            let file = definitions[key]["file"].as_str()?;
            let source = Source::Path(policy.resolve(Path::new(&unescape(file))));
            copied.iter().find(|outer| outer.contains(&source))?;
            let mut target = used["target"].as_str().unwrap_or(key).to_owned();
            if !target.starts_with('/') {
                target = format!("{directory}/{target}");
            }
            Some(json!({
                "type": "bind", "source": file, "target": target,
                "read_only": true, "bind": {"create_host_path": false},
            }))
        };
        for (_, service) in model["services"].as_object_mut().into_iter().flatten() {
            let mut mounts: Vec<Value> = items(&service[kind]).filter_map(convert).collect();
            if mounts.is_empty() {
                continue;
            }
            service[kind] = items(&service[kind])
                .filter(|used| convert(used).is_none())
                .cloned()
                .collect();
            mounts.retain(|mount| {
                items(&service["volumes"]).all(|other| other["target"] != mount["target"])
            });
            service["volumes"] = items(&service["volumes"]).cloned().chain(mounts).collect();
        }
    }
}

/// Read-only mounts get the copies too, so that a service sees what another one writes.
pub fn redirect_mounts(original: &Value, policy: &Policy, copies: &Copies) -> Value {
    let mut model = original.clone();
    for (name, service) in entries(&original["services"]) {
        let mut mounts: Vec<Value> = items(&service["volumes"]).cloned().collect();
        for (index, mount) in items(&service["volumes"]).enumerate() {
            let Some(source) = policy.find_private_source(mount, original) else {
                continue;
            };
            match copies.locate(&source) {
                Some(place) if mount["type"] == "volume" => {
                    redirect_volume(&mut mounts[index], &place, &mut model);
                }
                Some(place) => redirect_bind(&mut mounts[index], &place, &mut model),
                None => {}
            }
            for (part, place) in list_exceptions(&source, policy, copies) {
                if let Some(mut inner) = plan_inner_mount(&mounts, mount, &part) {
                    redirect_bind(&mut inner, &place, &mut model);
                    mounts.push(inner);
                }
            }
        }
        if !mounts.is_empty() {
            model["services"][name]["volumes"] = mounts.into();
        }
    }
    model
}

/// The volume keeps its key, so that `compose run -v KEY:PATH` gets the copy too.
fn redirect_volume(mount: &mut Value, place: &Place, model: &mut Value) {
    let key = mount["source"].as_str().unwrap_or_default();
    model["volumes"][key] = match place {
        Place::Path(path) => {
            json!({"driver_opts": {"type": "none", "o": "bind", "device": escape(path)}})
        }
        Place::Volume { name, .. } => json!({"name": name, "external": true}),
    };
    let written = unescape(mount["volume"]["subpath"].as_str().unwrap_or_default());
    set_subpath(mount, &place.join(&written));
}

fn redirect_bind(mount: &mut Value, place: &Place, model: &mut Value) {
    match place {
        Place::Path(path) => {
            mount["source"] = escape(path).into();
            // The engine refuses most kinds of propagation below its own directory.
            if let Some(options) = mount.get_mut("bind").and_then(Value::as_object_mut) {
                options.remove("propagation");
            }
        }
        Place::Volume { name, .. } => {
            model["volumes"][name] = json!({"name": name, "external": true});
            // Without `nocopy`, the engine fills an empty volume from the image.
            *mount = json!({
                "type": "volume", "source": name, "target": mount["target"],
                "read_only": mount["read_only"] == true, "volume": {"nocopy": true},
            });
            set_subpath(mount, place);
        }
    }
}

fn set_subpath(mount: &mut Value, place: &Place) {
    if let Place::Volume { subpath, .. } = place
        && !subpath.is_empty()
    {
        mount["volume"]["subpath"] = escape(subpath).into();
    }
}

/// The parts of `source` that are treated otherwise, each with what to mount for it.
fn list_exceptions(source: &Source, policy: &Policy, copies: &Copies) -> Vec<(String, Place)> {
    let shared = policy.listed_paths().map(|path| {
        let place = Place::Path(path.to_string_lossy().into());
        (Source::Path(path), place)
    });
    let shared = shared.filter(|(inner, _)| copies.locate(inner).is_some());
    let copied = copies
        .complete
        .iter()
        .map(|copy| (copy.source.clone(), copy.place.clone()));
    let is_copied = copies.locate(source).is_some();
    copied
        .chain(shared)
        // A read-only mount cannot get new mount points.
        .filter(|(inner, _)| {
            inner != source && (is_copied || inner.path().is_some_and(Path::exists))
        })
        .filter_map(|(inner, place)| Some((source.find_part(&inner)?, place)))
        .collect()
}

/// A mount for `part` of `outer`, still without its source. None if another mount covers that place.
fn plan_inner_mount(mounts: &[Value], outer: &Value, part: &str) -> Option<Value> {
    let target_of = |mount: &Value| unescape(mount["target"].as_str().unwrap_or_default());
    let target = join(&target_of(outer), Path::new(part));
    let covers = |other: String| {
        Path::new(&target).starts_with(&other) && !Path::new(&target_of(outer)).starts_with(&other)
    };
    if mounts.iter().map(target_of).any(covers) {
        return None;
    }
    Some(json!({
        "type": "bind", "target": escape(&target),
        "read_only": outer["read_only"] == true, "bind": {"create_host_path": true},
    }))
}

#[cfg(all(test, unix))]
mod tests {
    use banquet_stack::compose::{CopyOptions, Outline};

    use super::*;
    use crate::compose::mounts::copies::PrivateCopy;

    #[test]
    fn nested_paths_share_one_copy_and_listed_ones_stay() {
        let bind = |source: &str, target: &str| json!({"type": "bind", "source": source, "target": target});
        let model = json!({"services": {"a": {"volumes": [
            bind("/shop/app", "/app"), bind("/shop/app/$$x", "/x"), bind("/sys/fs", "/fs"), bind("/dev/null", "/n"),
        ]}}});
        let options = CopyOptions {
            has_private_mounts: true,
            shared: vec!["./app/reports".into()],
            ..CopyOptions::default()
        };
        let policy = Policy {
            options,
            directory: "/shop".into(),
        };
        let sources = policy.sources_to_copy(&Outline::from_model(&model).unwrap());
        assert_eq!(sources, [Source::Path("/shop/app".into())]);
        let mut copies = Copies::default();
        copies.complete.push(PrivateCopy {
            source: sources[0].clone(),
            place: Place::Volume {
                name: "copy".into(),
                subpath: String::new(),
            },
            parts: [].into(),
            copied_at: None,
        });
        let mounts = &redirect_mounts(&model, &policy, &copies)["services"]["a"]["volumes"];
        let found: Vec<&Value> = items(mounts).map(|mount| &mount["source"]).collect();
        assert_eq!(
            found,
            ["copy", "copy", "/sys/fs", "/dev/null", "/shop/app/reports"]
        );
        assert_eq!(mounts[1]["volume"]["subpath"], "$$x");
        assert_eq!(mounts[4]["target"], "/app/reports");
    }
}
