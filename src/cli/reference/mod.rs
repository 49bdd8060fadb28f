//! The reference of plugins and steps, made from their schemas: `kitchen help docker`,
//! `kitchen help steps`, and the same as pages of the documentation (`kitchen help --markdown .`).

mod common_keys;
mod example;
mod excerpts;
pub mod file_keys;
mod key;
mod key_list;
mod markdown;
mod steps;
mod text;

use std::collections::BTreeSet;

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;
use key::Key;

pub use excerpts::Excerpts;
pub use markdown::write;
pub use steps::forms;
pub use text::{faults, plugin as page, step, steps, warning};

/// A plugin of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Section {
    kind: Kind,
    summary: String,
    example: Option<String>,
    keys: Vec<Key>,
}

/// The names of all plugins, each once.
pub fn names(registry: &Registry) -> Vec<String> {
    let names = Kind::ALL.into_iter().flat_map(|kind| registry.names(kind));
    Vec::from_iter(BTreeSet::from_iter(names))
}

/// The plugins of this name, one of a kind.
fn sections(registry: &Registry, name: &str) -> Vec<Section> {
    let found = Kind::ALL.into_iter();
    found
        .filter_map(|kind| section(registry, kind, name))
        .collect()
}

fn section(registry: &Registry, kind: Kind, name: &str) -> Option<Section> {
    let info = registry.info(kind, name)?;
    Some(Section {
        kind,
        summary: info.summary.to_string(),
        example: example::example(kind, name),
        keys: key::keys(&info.schema().to_value()),
    })
}

#[cfg(test)]
mod tests;
