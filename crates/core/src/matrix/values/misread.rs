//! Warnings about numbers that YAML 1.1 reads differently than people do: `0:30` is 1800, `1,5` is 15
//! and `010` is 8. Only places that expect a number are checked, never free data such as attributes.

use std::collections::HashSet;
use std::sync::Arc;

use banquet_sdk::lenient::QUANTITY;
use serde_json::Value as Json;

use super::notation::{Quantity, surprise, warning};
use crate::config::tree::multisuites;
use crate::config::{Config, Map, Node, Problem, Problems, Sources, Value, items};
use crate::matrix::{Instance, Kind, Plugins};

/// Schemas may refer to themselves.
const MAX_ALTERNATIVES: usize = 256;

/// Adds the warnings about all numbers that [`Fields`](super::fields::Fields) does not read.
pub(in crate::matrix) fn check(
    config: &Config,
    instances: &[Arc<Instance>],
    plugins: &dyn Plugins,
    problems: &mut Problems,
) {
    let (tree, sources) = (&config.tree, &config.sources);
    let creates = multisuites(tree).filter_map(|it| it.get("create"));
    let counts = creates.chain(tree.get("report").map(|it| &it.node));
    for (key, entry) in counts.filter_map(Node::as_map).flatten() {
        problems
            .list
            .extend(warning(key, &entry.node, Quantity::Number, sources));
    }
    // Each of the suites that a `count` has made has that key.
    let mut counts: Vec<&Node> = items(tree, "suites")
        .iter()
        .filter_map(|suite| suite.get("count"))
        .collect();
    counts.dedup_by_key(|count| count.span);
    for count in counts {
        problems
            .list
            .extend(warning("count", count, Quantity::Number, sources));
    }
    problems
        .list
        .extend(of_instances(instances, plugins, sources));
}

/// Warnings about the settings of the plugins of `instances`.
fn of_instances(
    instances: &[Arc<Instance>],
    plugins: &dyn Plugins,
    sources: &Sources,
) -> Vec<Problem> {
    let mut seen = HashSet::new();
    let mut found = Vec::new();
    for (_, kind, used) in crate::matrix::plugin_uses(instances) {
        for level in used.section.levels() {
            if seen.insert((Arc::as_ptr(level), used.name.as_str())) {
                found.extend(of_settings(level, kind, &used.name, plugins, sources));
            }
        }
    }
    found
}

/// Warnings about `settings` of a plugin, whose schema says where it expects numbers.
pub(in crate::matrix) fn of_settings(
    settings: &Map,
    kind: Kind,
    name: &str,
    plugins: &dyn Plugins,
    sources: &Sources,
) -> Vec<Problem> {
    // Asking for a schema may start a process, so that is only done if there is a suspect.
    let suspects = settings.iter();
    let mut suspects = suspects
        .filter(|(_, entry)| has_surprise(&entry.node, sources))
        .peekable();
    let schema = suspects
        .peek()
        .and_then(|_| plugins.settings_schema(kind, name));
    let Some(schema) = schema else {
        return Vec::new();
    };
    let root: &Json = &schema;
    let mut walker = SchemaWalker {
        root,
        sources,
        found: Vec::new(),
    };
    for (key, entry) in suspects {
        walker.visit(key, &entry.node, properties(&[root], key), None);
    }
    walker.found
}

fn has_surprise(node: &Node, sources: &Sources) -> bool {
    match &node.value {
        Value::Scalar(_) => surprise(node, sources).is_some(),
        Value::List(list) => list.iter().any(|item| has_surprise(item, sources)),
        Value::Map(map) => map.values().any(|it| has_surprise(&it.node, sources)),
    }
}

/// Follows the values of a setting and their schemas together.
struct SchemaWalker<'a> {
    root: &'a Json,
    sources: &'a Sources,
    found: Vec<Problem>,
}

impl<'a> SchemaWalker<'a> {
    fn visit(&mut self, key: &str, node: &Node, schemas: Vec<&'a Json>, outer: Option<Quantity>) {
        let schemas = self.alternatives(schemas);
        let declared = schemas
            .iter()
            .copied()
            .find_map(declared_quantity)
            .or(outer);
        match &node.value {
            Value::Scalar(_) if is_file_mode(key) => {}
            Value::Scalar(_) => {
                let is_numeric = schemas.iter().copied().any(is_numeric);
                let quantity = declared.or(is_numeric.then_some(Quantity::Number));
                let problem = quantity.and_then(|it| warning(key, node, it, self.sources));
                self.found.extend(problem);
            }
            Value::List(list) => {
                let items: Vec<_> = schemas.iter().filter_map(|it| it.get("items")).collect();
                for item in list {
                    self.visit(key, item, items.clone(), declared);
                }
            }
            Value::Map(map) => {
                for (key, entry) in map {
                    self.visit(key, &entry.node, properties(&schemas, key), declared);
                }
            }
        }
    }

    /// `schemas`, and those that they refer to or are made of.
    fn alternatives(&self, mut schemas: Vec<&'a Json>) -> Vec<&'a Json> {
        for index in 0..MAX_ALTERNATIVES {
            let Some(schema) = schemas.get(index).copied() else {
                break;
            };
            let target = schema["$ref"].as_str();
            schemas.extend(target.and_then(|it| self.root.pointer(it.trim_start_matches('#'))));
            let lists = ["anyOf", "oneOf", "allOf"].map(|key| schema[key].as_array());
            schemas.extend(lists.into_iter().flatten().flatten());
        }
        schemas
    }
}

/// The schemas of the value at `key` in a map that has one of `schemas`.
fn properties<'a>(schemas: &[&'a Json], key: &str) -> Vec<&'a Json> {
    let property = |schema: &'a Json| {
        (schema["properties"].get(key)).or_else(|| schema.get("additionalProperties"))
    };
    schemas.iter().copied().filter_map(property).collect()
}

fn declared_quantity(schema: &Json) -> Option<Quantity> {
    Some(match schema[QUANTITY].as_str()? {
        "duration" => Quantity::Duration,
        "size" => Quantity::Size,
        "port" => Quantity::Port,
        _ => Quantity::Number,
    })
}

/// Whether the type is a number, and not any scalar that is taken as text.
fn is_numeric(schema: &Json) -> bool {
    let types = &schema["type"];
    let types = types
        .as_array()
        .map_or(std::slice::from_ref(types), Vec::as_slice);
    let has = |name: &str| types.iter().any(|it| it == name);
    has("integer") || (has("number") && !has("string"))
}

/// Octal is the usual notation of these.
fn is_file_mode(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    let endings = ["mode", "mask", "perm", "perms", "permission", "permissions"];
    endings.iter().any(|it| key.ends_with(it))
}
