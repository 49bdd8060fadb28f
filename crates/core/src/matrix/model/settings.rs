//! The merged settings of a plugin, in the form that plugins read once somebody asks for them:
//! `list` and its like only want names, and a project may have thousands of instances.

use std::collections::HashSet;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use banquet_sdk::{Origin, Section};
use serde::Serialize;

use super::kind::{Kind, kitchen_keys};
use crate::config::{self, Entry, Map, Node, Problem, Sources, Value};

/// What the levels of a configuration say of a plugin, the weakest first. As in Test Kitchen
/// (data_munger.rb, MergeResolver), levels that name another plugin than the one chosen count as
/// well.
pub(in crate::matrix) struct Layered {
    pub kind: Kind,
    /// Name of the plugin that is chosen.
    pub name: String,
    pub levels: Vec<Arc<Map>>,
}

/// The key that is joined and not replaced.
const RUN_LIST: &str = "run_list";
/// Test Kitchen moves this key from the driver to any provisioner, and only those for Chef read it.
const CHEF_KEY_OF_DRIVER: &str = "require_chef_omnibus";

impl Layered {
    /// All levels as one.
    fn merged(&self, sources: &Sources) -> Result<Merged, Problem> {
        let mut merged = Merged::default();
        for level in &self.levels {
            let another = name_of(level).is_some_and(|other| other != self.name);
            for (key, entry) in level.iter() {
                match key.as_str() {
                    key if self.is_ours(key) => continue,
                    RUN_LIST if self.kind == Kind::Provisioner => {
                        append(&mut merged.map, key, entry);
                    }
                    _ => config::merge_entry(&mut merged.map, key, entry, sources)?,
                }
                if another || key == CHEF_KEY_OF_DRIVER {
                    merged.foreign.insert(key.clone())
                } else {
                    merged.foreign.remove(key)
                };
            }
        }
        Ok(merged)
    }

    fn is_ours(&self, key: &str) -> bool {
        key == "name" || kitchen_keys(self.kind).contains(&key)
    }

    /// The place at which a file names the transport. Plugins see it as the origin of `/name`.
    fn transport_name_origin(&self, sources: &Sources) -> Option<Origin> {
        let mut naming = self.levels.iter().filter(|it| name_of(it).is_some());
        let level = naming
            .next_back()
            .filter(|_| self.kind == Kind::Transport)?;
        sources.origin(level.get("name")?.node.span)
    }

    /// Whether the levels may be at odds: only where something is put over a map.
    fn may_fail(&self) -> bool {
        let mut levels = self.levels.as_slice();
        while let [level, above @ ..] = levels {
            levels = above;
            let is_map = |entry: &Entry| matches!(entry.node.value, Value::Map(_));
            let mut maps = level.iter().filter(|(_, entry)| is_map(entry));
            if maps.any(|(key, _)| above.iter().any(|it| it.contains_key(key))) {
                return true;
            }
        }
        false
    }
}

/// The plugin that a level names.
pub(in crate::matrix) fn name_of(level: &Map) -> Option<&str> {
    level.get("name")?.node.as_str()
}

/// Settings in the form of the configuration.
#[derive(Default)]
struct Merged {
    map: Map,
    foreign: HashSet<String>,
}

/// A section that is made when it is first read. Clones share it.
#[derive(Clone)]
pub struct Settings(Arc<Lazy>);

struct Lazy {
    section: OnceLock<Arc<Section>>,
    merged: OnceLock<Merged>,
    layered: Layered,
    sources: Sources,
    /// For the result of [`Settings::adapted`]: the settings that it was made from.
    original: Option<Settings>,
    adaptation: Adaptation,
}

type Defaults = serde_json::Map<String, serde_json::Value>;

/// The facts about the project and the platform that belong to the settings of a driver.
#[derive(Default, PartialEq, Serialize)]
pub(in crate::matrix) struct Adaptation {
    /// Values for keys that the files do not set.
    pub defaults: Defaults,
    /// Values that the name of the platform selects. They are only shown.
    pub platform_defaults: Defaults,
    pub has_multisuites: bool,
    pub has_outputs: bool,
}

impl Settings {
    /// The section that `layered` makes. Levels that are at odds are reported now, all else is left for
    /// later.
    pub(in crate::matrix) fn new(layered: Layered, sources: &Sources) -> Result<Self, Problem> {
        let merged = if layered.may_fail() {
            OnceLock::from(layered.merged(sources)?)
        } else {
            OnceLock::new()
        };
        Ok(Self(Arc::new(Lazy {
            section: OnceLock::new(),
            merged,
            layered,
            sources: sources.clone(),
            original: None,
            adaptation: Adaptation::default(),
        })))
    }

    /// These settings without the keys `ignored`, and with the defaults. A default that is false is
    /// not added to the section, so the hashes of stored snapshots and checkpoints stay valid.
    pub(in crate::matrix) fn adapted(&self, ignored: &[String], adaptation: Adaptation) -> Self {
        if ignored.is_empty() && adaptation == Adaptation::default() {
            return self.clone();
        }
        let mut section = Section::clone(self);
        section.values.retain(|key, _| !ignored.contains(key));
        for (key, value) in adaptation.defaults.iter().filter(|it| *it.1 != false) {
            section.values.insert(key.clone(), value.clone());
            section.origins.remove(&format!("/{key}"));
        }
        Self(Arc::new(Lazy {
            original: Some(self.clone()),
            adaptation,
            ..Lazy::from(section)
        }))
    }

    /// The settings as the files have them, before they were adapted to the plugin.
    pub(in crate::matrix) fn as_written(&self) -> &Self {
        self.0.original.as_ref().unwrap_or(self)
    }

    /// The values that the plugin chose for this project, for keys that the files do not set.
    pub fn defaults(&self) -> &serde_json::Map<String, serde_json::Value> {
        &self.0.adaptation.defaults
    }

    /// The values that the name of the platform selects, such as the image.
    pub(crate) fn platform_defaults(&self) -> &Defaults {
        &self.0.adaptation.platform_defaults
    }

    /// For a built-in driver: whether its file has multisuites.
    pub(crate) fn has_multisuites(&self) -> bool {
        self.0.adaptation.has_multisuites
    }

    /// For a built-in driver: whether it has values for `{{outputs.NAME}}`.
    pub(crate) fn has_outputs(&self) -> bool {
        self.0.adaptation.has_outputs
    }

    /// The section, for a context to keep.
    pub fn shared(&self) -> Arc<Section> {
        Arc::clone(self)
    }

    /// Keys that were last written beside the name of another plugin. They count, as in Test
    /// Kitchen, but nobody expects this plugin to know them.
    pub(crate) fn foreign(&self) -> &HashSet<String> {
        &self.as_written().merged().foreign
    }

    /// The sections of the files that these settings were merged from.
    pub(in crate::matrix) fn levels(&self) -> &[Arc<Map>] {
        &self.as_written().0.layered.levels
    }

    /// The run list, joined, as the configuration has it.
    pub(in crate::matrix) fn run_list(&self) -> Vec<Node> {
        let mut joined = Vec::new();
        for level in &self.0.layered.levels {
            if let Some(entry) = level.get(RUN_LIST) {
                flatten(&entry.node, &mut joined);
            }
        }
        joined
    }

    fn merged(&self) -> &Merged {
        let make = || {
            let merged = self.0.layered.merged(&self.0.sources);
            // What could fail was merged at once.
            merged.unwrap_or_default()
        };
        self.0.merged.get_or_init(make)
    }
}

impl From<Section> for Settings {
    fn from(section: Section) -> Self {
        Self(Arc::new(section.into()))
    }
}

impl From<Section> for Lazy {
    fn from(section: Section) -> Self {
        Self {
            section: OnceLock::from(Arc::new(section)),
            merged: OnceLock::from(Merged::default()),
            layered: Layered {
                kind: Kind::Driver,
                name: String::new(),
                levels: Vec::new(),
            },
            sources: Sources::default(),
            original: None,
            adaptation: Adaptation::default(),
        }
    }
}

impl Deref for Settings {
    type Target = Arc<Section>;

    fn deref(&self) -> &Arc<Section> {
        let make = || {
            let mut section = config::section(&self.merged().map, &self.0.sources);
            let origin = self.0.layered.transport_name_origin(&self.0.sources);
            section
                .origins
                .extend(origin.map(|it| ("/name".into(), it)));
            Arc::new(section)
        };
        self.0.section.get_or_init(make)
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

/// Puts the items of `entry` behind those that `map` has under `key`; nothing adds nothing, and
/// lists in lists are flattened.
pub(in crate::matrix) fn append(map: &mut Map, key: &str, entry: &Entry) {
    let there = map.entry(key.to_owned()).or_insert_with(|| Entry {
        key: entry.key,
        node: Node {
            value: Value::List(Vec::new()),
            span: entry.node.span,
        },
    });
    if let Value::List(list) = &mut there.node.value {
        flatten(&entry.node, list);
    }
}

fn flatten(node: &Node, into: &mut Vec<Node>) {
    match &node.value {
        Value::List(list) => list.iter().for_each(|item| flatten(item, into)),
        _ if node.is_null() => {}
        _ => into.push(node.clone()),
    }
}
