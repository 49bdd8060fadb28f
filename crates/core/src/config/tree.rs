//! Finds the multisuites, platforms and suites in the tree of a configuration.

use super::check::items;
use super::node::{Map, Node, Value};

/// The key at the top that holds the multisuites, and its older name.
pub(crate) const MULTISUITES: [&str; 2] = ["multisuites", "supersuites"];

pub(crate) fn has_multisuites(tree: &Map) -> bool {
    MULTISUITES.iter().any(|key| tree.contains_key(*key))
}

pub(crate) fn multisuites(tree: &Map) -> impl Iterator<Item = &Node> {
    MULTISUITES.into_iter().flat_map(|key| items(tree, key))
}

/// The maps that can have the sections of plugins: the top, each platform, then each suite.
pub(crate) fn levels(tree: &Map) -> impl Iterator<Item = &Map> {
    let below = items(tree, "platforms").iter().chain(items(tree, "suites"));
    std::iter::once(tree).chain(below.filter_map(Node::as_map))
}

/// The items of the list `key` that are maps.
pub(crate) fn maps_in<'a>(
    tree: &'a mut Map,
    key: &str,
) -> impl Iterator<Item = &'a mut Map> + use<'a> {
    let list = match tree.get_mut(key).map(|it| &mut it.node.value) {
        Some(Value::List(list)) => &mut list[..],
        _ => &mut [],
    };
    list.iter_mut().filter_map(|it| match &mut it.value {
        Value::Map(map) => Some(map),
        _ => None,
    })
}
