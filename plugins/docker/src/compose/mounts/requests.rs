//! Lists the copies that a model needs, and the parts of them that its services mount.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use banquet_stack::compose::{Model, Outline};

use super::copies::{Copies, Place};
use super::policy::{Policy, Source};

/// The paths are relative to the source.
#[derive(Clone, Debug)]
pub struct Request {
    pub source: Source,
    /// Whether the copy exists already, and only gets new parts.
    pub exists: bool,
    /// The first is the source itself, as an empty text.
    pub parts: BTreeSet<String>,
    /// The parts that Compose does not create, each with a service that mounts it.
    pub required: BTreeMap<String, String>,
    pub excluded: Vec<PathBuf>,
    pub emptied: Vec<PathBuf>,
    pub services: BTreeSet<String>,
    /// The user as whom all of those run, if that is known and not root.
    pub user: Option<u32>,
}

/// `own_directories` are those of the kitchen, which no copy includes.
pub fn list_requests(
    model: &Model,
    outline: &Outline,
    policy: &Policy,
    copies: &Copies,
    own_directories: &[PathBuf],
) -> Vec<Request> {
    let earlier = copies.complete.iter().map(|copy| copy.source.clone());
    let own = own_directories.iter().map(|path| policy.resolve(path));
    let excluded: Vec<Source> = policy
        .listed_paths()
        .chain(own)
        .map(Source::Path)
        .chain(earlier.clone())
        .collect();
    let empty_entries = policy.options.empty.iter();
    let emptied: Vec<Source> = empty_entries
        .flat_map(|entry| policy.resolve_entry(entry, outline))
        .collect();

    let mut new = policy.sources_to_copy(outline);
    new.retain(|source| copies.locate(source).is_none() && !copies.special.contains(source));
    let describe = |source: Source| Request {
        exists: copies.locate(&source).is_some(),
        parts: [String::new()].into(),
        required: BTreeMap::new(),
        excluded: list_inner_paths(&source, &excluded),
        emptied: if emptied.iter().any(|outer| outer.contains(&source)) {
            vec![PathBuf::new()]
        } else {
            list_inner_paths(&source, &emptied)
        },
        services: BTreeSet::new(),
        user: None,
        source,
    };
    let mut requests: Vec<Request> = earlier.chain(new).map(describe).collect();
    add_mounts(&mut requests, model, policy);
    requests.retain(|request| !is_fulfilled(request, copies));
    requests
}

fn list_inner_paths(source: &Source, others: &[Source]) -> Vec<PathBuf> {
    let parts = others.iter().filter_map(|other| source.find_part(other));
    parts.map(PathBuf::from).collect()
}

fn add_mounts(requests: &mut [Request], model: &Model, policy: &Policy) {
    for (name, service) in &model.services {
        for mount in &service.volumes {
            let Some(source) = policy.find_private_source(mount, model) else {
                continue;
            };
            let around = requests
                .iter_mut()
                .filter(|request| request.source.contains(&source));
            let Some(request) = around.max_by(|one, other| one.source.cmp(&other.source)) else {
                continue;
            };
            let part = request.source.find_part(&source).unwrap_or_default();
            let creates = mount.bind.as_ref().and_then(|bind| bind.create_host_path);
            if creates == Some(false) && !request.exists {
                request.required.insert(part.clone(), name.clone());
            }
            request.parts.insert(part);
            request.services.insert(name.clone());
        }
    }
}

/// The engine creates the missing source of a bind, but not a missing `subpath`.
fn is_fulfilled(request: &Request, copies: &Copies) -> bool {
    copies.complete.iter().any(|copy| {
        copy.source == request.source
            && (matches!(copy.place, Place::Path(_)) || copy.parts.is_superset(&request.parts))
    })
}
