//! Describes the storage that a cluster shares with the user.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use banquet_sdk::project_copy::SharedData;
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_stack::compose::{Outline, Service, Storage, has_engine_socket};
use bollard::models::{ContainerSummary, MountPoint};

use super::policy::{Policy, Source, Treatment, is_system, join, names_of};
use crate::containers::{find, labels};
use crate::engine::client::Engine;

/// The running containers that the kitchen has not created.
pub async fn list_foreign_containers(engine: &Engine) -> Result<Vec<ContainerSummary>> {
    let states = ["running", "paused"].map(String::from).to_vec();
    let mut found = find::list(engine, [("status".into(), states)].into()).await?;
    found.retain(|it| it.labels.as_ref().and_then(labels::identity).is_none());
    Ok(found)
}

pub fn name_of(container: &ContainerSummary) -> &str {
    container
        .names
        .iter()
        .flatten()
        .next()
        .map_or("", |it| it.trim_start_matches('/'))
}

/// The first of `containers` that has mounted `source`, a part of it, or a directory above it.
pub fn find_user<'a>(
    policy: &Policy,
    source: &Source,
    containers: &'a [ContainerSummary],
) -> Option<&'a str> {
    let overlaps = |mount: &MountPoint| {
        let path = mount
            .source
            .as_deref()
            .map(Path::new)
            .filter(|it| it.has_root() && !is_system(it));
        let volume = mount
            .name
            .clone()
            .filter(|it| !it.is_empty())
            .map(Source::Volume);
        let used = volume.or_else(|| Some(Source::Path(policy.resolve(path?))));
        used.is_some_and(|it| it.contains(source) || source.contains(&it))
    };
    containers
        .iter()
        .find(|it| it.mounts.iter().flatten().any(overlaps))
        .map(name_of)
}

/// A path below the project as the Compose file would have it.
pub fn describe_source(policy: &Policy, source: &Source) -> String {
    let relative = source
        .path()
        .and_then(|it| it.strip_prefix(policy.resolve(&policy.directory)).ok());
    relative.map_or_else(|| source.to_string(), |it| join(".", it))
}

pub fn list_shared(
    policy: &Policy,
    outline: &Outline,
    containers: &[ContainerSummary],
) -> Vec<SharedData> {
    let mut writers: BTreeMap<&Storage, BTreeSet<&str>> = BTreeMap::new();
    for (service, _) in outline.members() {
        for storage in &service.writable_storage {
            writers.entry(storage).or_default().insert(&service.name);
        }
    }
    let describe = |(storage, services): (&Storage, BTreeSet<&str>)| {
        let (subject, user, advice) = match (policy.treatment(storage), policy.source(storage)) {
            (Treatment::System, Some(source)) => (
                source.to_string(),
                None,
                "A directory of the system is never copied. Mount it with `:ro`, or list it in `shared` of `compose`.",
            ),
            (Treatment::Shared, Some(source)) => (
                describe_source(policy, &source),
                find_user(policy, &source, containers),
                "Remove `mounts: shared` from `compose` to test on a copy, or list it in `shared` there.",
            ),
            (Treatment::Shared, None) => {
                let name = names_of(storage).concat();
                let user = containers.iter().map(name_of).find(|it| *it == name);
                (
                    format!("the volumes of the container {name}"),
                    user,
                    CONTAINER_ADVICE,
                )
            }
            _ => return None,
        };
        let mut data = SharedData::default();
        let services = Vec::from_iter(services).join(", ");
        data.message =
            format!("{services} can write to {subject}, which is shared with your own project");
        data.message
            .extend(user.map(|it| format!(" and used by the running container {it}")));
        (data.advice, data.is_in_use) = (advice.into(), user.is_some());
        Some(data)
    };
    writers.into_iter().filter_map(describe).collect()
}

const CONTAINER_ADVICE: &str =
    "Mount them as external volumes, add `:ro`, or list the container in `shared` of `compose`.";

/// Fails if `service` has storage that can neither be copied nor is meant to be shared.
pub fn check_service(policy: &Policy, service: &Service) -> Result<()> {
    let shared = service
        .writable_storage
        .iter()
        .find(|it| policy.treatment(it) == Treatment::Shared);
    shared.filter(|_| policy.options.has_private_mounts).map_or(Ok(()), |storage| {
        let (name, container) = (&service.name, names_of(storage).concat());
        let message = format!("the kitchen cannot copy the volumes that {name} takes from the container {container}");
        Err(Error::new(ErrorKind::Config, message).hint(CONTAINER_ADVICE))
    })
}

/// A warning for each entry of `shared` and `empty` that has no effect.
pub fn warn_of_unused_entries(policy: &Policy, outline: &Outline) -> Vec<Error> {
    let mut messages = Vec::new();
    for entry in &policy.options.shared {
        if !is_shareable(entry, policy, outline) {
            messages.push(format!("`{entry}` in `shared` matches no writable path, external volume or external network"));
        }
    }
    for entry in &policy.options.empty {
        let meant = policy.resolve_entry(entry, outline);
        let copied = policy.sources_to_copy(outline);
        let is_copied = meant
            .iter()
            .any(|inner| copied.iter().any(|outer| overlap(inner, outer)));
        if entry.contains('*') {
            messages.push(format!(
                "`{entry}` in `empty` is not read as a pattern; name the directory"
            ));
        } else if !is_copied {
            messages.push(format!(
                "`{entry}` in `empty` matches no writable path or external volume that is copied"
            ));
        }
    }
    let warn = |message| {
        Error::new(ErrorKind::Config, message)
            .hint("Write a path as the Compose file does, such as `./reports`.")
    };
    messages.into_iter().map(warn).collect()
}

fn is_shareable(entry: &str, policy: &Policy, outline: &Outline) -> bool {
    let services = outline.services.iter();
    let mut writable = services
        .clone()
        .flat_map(|service| &service.writable_storage);
    let Some(path) = policy.path_of_entry(entry) else {
        // A local command may use any container, volume or network, so only a slip of the pen is certain.
        let without_dot = Source::Path(policy.resolve(Path::new(entry)));
        let names: Vec<&str> = writable
            .clone()
            .flat_map(names_of)
            .chain(outline.external_networks.keys().map(String::as_str))
            .collect();
        let is_misspelt = names
            .iter()
            .any(|name| strsim::damerau_levenshtein(name, entry) == 1)
            || writable.any(|storage| policy.source(storage).as_ref() == Some(&without_dot));
        return names.contains(&entry) || !is_misspelt;
    };
    let sockets = services.flat_map(|service| &service.engine_sockets);
    has_engine_socket(&path.to_string_lossy(), "")
        || sockets
            .map(|socket| Source::Path(policy.resolve(Path::new(socket))))
            .chain(writable.filter_map(|storage| policy.source(storage)))
            .any(|source| overlap(&source, &Source::Path(path.clone())))
}

fn overlap(one: &Source, other: &Source) -> bool {
    one.contains(other) || other.contains(one)
}
