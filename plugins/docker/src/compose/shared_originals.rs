//! A cluster that was created with shared storage keeps it until it is destroyed. Otherwise a converge would give one
//! service a copy, while the others still work on the original.

use banquet_sdk::{Context, Result};
use banquet_stack::compose::Outline;

use super::mounts::policy::{Policy, Treatment, names_of};
use super::mounts::sharing::describe_source;
use super::settings::Settings;
use super::stored_file::read_file;

/// The policy of the settings, in which `shared` also has the originals that the living cluster uses.
pub fn read_cluster_policy(cx: &Context, settings: &Settings, outline: &Outline) -> Result<Policy> {
    let mut policy = settings.policy(cx)?;
    let originals = list_originals_in_use(cx, &policy, outline)?;
    policy.options.shared.extend(originals);
    Ok(policy)
}

/// The paths, volumes and networks that the living cluster shares although `policy` would not, as entries of `shared`.
pub fn list_originals_in_use(
    cx: &Context,
    policy: &Policy,
    outline: &Outline,
) -> Result<Vec<String>> {
    let Some(model) = read_file(cx)?.filter(|_| policy.options.has_private_mounts) else {
        return Ok(Vec::new());
    };
    let stored = Outline::from_model(&model)?;
    let mut entries = Vec::new();
    for storage in outline
        .services
        .iter()
        .flat_map(|service| &service.writable_storage)
    {
        let is_in_use = stored
            .services
            .iter()
            .any(|service| service.writable_storage.contains(storage));
        if is_in_use && policy.treatment(storage) == Treatment::Copied {
            let name = names_of(storage).first().map(|name| (*name).to_owned());
            entries
                .extend(name.or_else(|| Some(describe_source(policy, &policy.source(storage)?))));
        }
    }
    let networks = stored.external_networks.into_values();
    entries.extend(networks.filter(|name| !policy.lists_network(name, outline)));
    entries.sort();
    entries.dedup();
    Ok(entries)
}
