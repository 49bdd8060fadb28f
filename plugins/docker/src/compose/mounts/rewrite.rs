//! Leads the mounts and the external networks of a model to the cluster's own.

use std::path::Path;

use banquet_stack::compose::model::{FileKind, FileUse, Model, Mount, Resource, VolumeOptions};

use super::copies::{Copies, Place};
use super::policy::{Policy, Source, join};

/// Makes the external networks ordinary ones, unless they stay shared.
pub fn replace_networks(model: &mut Model, policy: &Policy) {
    for (key, network) in &mut model.networks {
        if !policy.options.has_private_mounts
            || !network.external
            || policy.lists(&[key, &network.name])
        {
            continue;
        }
        *network = Resource {
            name: network.name.clone(),
            ..Resource::default()
        };
        // The original still has its subnet.
        for service in model.services.values_mut() {
            if let Some(Some(attachment)) = service.networks.get_mut(key) {
                attachment.ipv4_address = None;
                attachment.ipv6_address = None;
            }
        }
    }
}

/// Compose mounts the `file` of a secret or a config. If that file is copied, this makes it an ordinary mount, which
/// gets the copy.
pub fn convert_file_mounts(model: &mut Model, policy: &Policy, copied: &[Source]) {
    for kind in FileKind::ALL {
        let sources = model.files(kind).clone();
        let convert = |used: &FileUse| {
            let file = sources.get(&used.source)?.file.as_ref()?;
            let source = Source::Path(policy.resolve(Path::new(file)));
            copied.iter().find(|outer| outer.contains(&source))?;
            Some(Mount::new_bind(file, kind.locate(used), true, false))
        };
        for service in model.services.values_mut() {
            for used in std::mem::take(service.files_mut(kind)) {
                match convert(&used) {
                    Some(mount)
                        if service
                            .volumes
                            .iter()
                            .any(|other| other.target == mount.target) => {}
                    Some(mount) => service.volumes.push(mount),
                    None => service.files_mut(kind).push(used),
                }
            }
        }
    }
}

/// Read-only mounts get the copies too, so that a service sees what another one writes.
pub fn redirect_mounts(original: &Model, policy: &Policy, copies: &Copies) -> Model {
    let mut model = original.clone();
    for (name, service) in &original.services {
        let mut mounts = service.volumes.clone();
        for (index, mount) in service.volumes.iter().enumerate() {
            let Some(source) = policy.find_private_source(mount, original) else {
                continue;
            };
            match copies.locate(&source) {
                Some(place) if mount.volume_key().is_some() => {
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
        model.services[name].volumes = mounts;
    }
    model
}

/// The volume keeps its key, so that `compose run -v KEY:PATH` gets the copy too.
fn redirect_volume(mount: &mut Mount, place: &Place, model: &mut Model) {
    let volume = match place {
        Place::Path(path) => {
            let options = [("type", "none"), ("o", "bind"), ("device", path)];
            Resource {
                driver_opts: options
                    .map(|(key, value)| (key.into(), value.into()))
                    .into(),
                ..Resource::default()
            }
        }
        Place::Volume { name, subpath } => {
            let written = &mut mount.volume.get_or_insert_default().subpath;
            *written = format!("{subpath}/{written}").trim_matches('/').into();
            Resource::existing(name)
        }
    };
    model.volumes.insert(mount.source.clone(), volume);
}

fn redirect_bind(mount: &mut Mount, place: &Place, model: &mut Model) {
    match place {
        Place::Path(path) => {
            mount.source.clone_from(path);
            // The engine refuses most kinds of propagation below its own directory.
            if let Some(options) = &mut mount.bind {
                options.propagation = None;
            }
        }
        Place::Volume { name, subpath } => {
            model.volumes.insert(name.clone(), Resource::existing(name));
            // Without `nocopy`, the engine fills an empty volume from the image.
            let options = VolumeOptions {
                nocopy: true,
                subpath: subpath.clone(),
                ..VolumeOptions::default()
            };
            *mount = Mount {
                kind: "volume".into(),
                source: name.clone(),
                target: mount.target.clone(),
                read_only: mount.read_only,
                volume: Some(options),
                ..Mount::default()
            };
        }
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
fn plan_inner_mount(mounts: &[Mount], outer: &Mount, part: &str) -> Option<Mount> {
    let target = join(&outer.target, Path::new(part));
    let covers = |other: &Mount| {
        Path::new(&target).starts_with(&other.target)
            && !Path::new(&outer.target).starts_with(&other.target)
    };
    (!mounts.iter().any(covers)).then(|| Mount::new_bind("", target.clone(), outer.read_only, true))
}

#[cfg(all(test, unix))]
mod tests {
    use banquet_stack::compose::{CopyOptions, Outline};
    use serde_json::json;

    use super::*;
    use crate::compose::mounts::copies::PrivateCopy;

    #[test]
    fn nested_paths_share_one_copy_and_listed_ones_stay() {
        let bind = |source: &str, target: &str| json!({"type": "bind", "source": source, "target": target});
        let model = json!({"services": {"a": {"volumes": [
            bind("/shop/app", "/app"), bind("/shop/app/$$x", "/x"), bind("/sys/fs", "/fs"), bind("/dev/null", "/n"),
        ]}}});
        let model = Model::from_json(model).unwrap();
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
        let mounts = &redirect_mounts(&model, &policy, &copies).services["a"].volumes;
        let found: Vec<&str> = mounts.iter().map(|mount| mount.source.as_str()).collect();
        assert_eq!(
            found,
            ["copy", "copy", "/sys/fs", "/dev/null", "/shop/app/reports"]
        );
        assert_eq!(mounts[1].volume.as_ref().unwrap().subpath, "$x");
        assert_eq!(mounts[4].target, "/app/reports");
    }
}
