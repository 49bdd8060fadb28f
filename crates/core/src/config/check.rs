//! Shapes and keys: what can be said to be wrong before anything is merged.

use std::collections::{HashMap, HashSet};

use banquet_sdk::names::is_harmful;
use banquet_sdk::{Origin, Section};

use super::file_keys::{CHEF_DATA, CHEF_PATHS, MULTISUITE, PLATFORM, SECTIONS, SUITE, TOP};
use super::key::Key;
use super::node::{Map, Node, named_map};
use super::problem::{Problem, Problems};
use super::source::{Sources, Span};

/// Sections that name a plugin.
const PLUGINS: [&str; 4] = ["driver", "provisioner", "verifier", "transport"];

/// Which keys a level knows.
#[derive(Clone, Copy)]
pub enum Keys {
    /// The top of a file.
    Top,
    Platform,
    Suite,
    Multisuite,
}

impl Keys {
    fn level(self) -> &'static str {
        match self {
            Self::Top => "at the top level",
            Self::Platform => "of a platform",
            Self::Suite => "of a suite",
            Self::Multisuite => "of a multisuite",
        }
    }

    /// The names of the keys.
    pub fn known(self) -> Vec<&'static str> {
        self.declared().iter().map(|key| key.name).collect()
    }

    pub(crate) fn declared(self) -> Vec<Key> {
        match self {
            Self::Top => [TOP, SECTIONS].concat(),
            Self::Platform => [PLATFORM, SECTIONS, CHEF_DATA].concat(),
            Self::Suite => [SUITE, SECTIONS, CHEF_DATA, CHEF_PATHS].concat(),
            Self::Multisuite => MULTISUITE.to_vec(),
        }
    }
}

/// Reports the keys of `map` that nothing reads: on a multisuite, which is no file of Test Kitchen,
/// an error. Keys that begin with `x-`, `_` or `.` hold anchors and are left alone.
pub fn keys_of(map: &Map, level: Keys, sources: &Sources, problems: &mut Problems) {
    keys_of_all([map], level, sources, problems);
}

fn keys_of_all<'a>(
    maps: impl IntoIterator<Item = &'a Map>,
    level: Keys,
    sources: &Sources,
    problems: &mut Problems,
) {
    let known = level.known();
    // A template repeats a misspelt key, and the search for a suggestion is slow.
    let mut described = HashMap::new();
    for (key, entry) in maps.into_iter().flatten() {
        let anchors = key.starts_with("x-") || key.starts_with(['_', '.']);
        if !anchors && !known.contains(&key.as_str()) {
            let problem = described.entry(key).or_insert_with(|| {
                let message = format!("unknown key `{key}` {}", level.level());
                let problem = match level {
                    Keys::Multisuite => Problem::error(message),
                    _ => Problem::warning(message),
                };
                problem.suggest_key(key, known.iter().copied())
            });
            problems.push(problem.clone().at(sources, entry.key, "nothing reads this"));
        }
    }
}

/// Warns of unknown keys at the top and on platforms and suites.
pub fn keys(tree: &Map, sources: &Sources, problems: &mut Problems) {
    keys_of(tree, Keys::Top, sources, problems);
    for (list, level) in [("platforms", Keys::Platform), ("suites", Keys::Suite)] {
        let maps = items(tree, list).iter().filter_map(Node::as_map);
        keys_of_all(maps, level, sources, problems);
    }
}

/// Checks that lists are lists, that maps are maps and that all have names.
pub fn shapes(tree: &Map, sources: &Sources, problems: &mut Problems) {
    sections(tree, sources, problems);
    for (list, one) in [("platforms", "platform"), ("suites", "suite")] {
        let Some(entry) = tree.get(list) else {
            continue;
        };
        if entry.node.as_list().is_none() {
            let message = format!("`{list}` must be a list, and is {}", entry.node.described());
            problems.push(
                Problem::error(message)
                    .at(sources, place_of(&entry.node, entry.key), "not a list")
                    .help(format!("Write each {one} as an item: `- name: …`.")),
            );
            continue;
        }
        for item in items(tree, list) {
            named_item(item, one, sources, problems);
            if let Some(map) = item.as_map() {
                sections(map, sources, problems);
            }
        }
    }
}

/// An item of a list must be a map with a name that is text.
pub fn named_item(item: &Node, one: &str, sources: &Sources, problems: &mut Problems) {
    let mut report = |message: String, span: Span, label: &str, help: &str| {
        problems.push(Problem::error(message).at(sources, span, label).help(help));
    };
    let Some(map) = item.as_map() else {
        let message = format!(
            "a {one} must be a map with a `name`, and is {}",
            item.described()
        );
        return report(message, item.span, "not a map", "Write `- name: …`.");
    };
    let Some(name) = map.get("name") else {
        let message = format!("a {one} without a `name`");
        return report(message, item.span, "no name here", "Add `name: …`.");
    };
    let Some(text) = name.node.as_str() else {
        let (message, span) = (
            name_not_text(one, &name.node),
            place_of(&name.node, name.key),
        );
        return report(message, span, "not text", "Put it in quotes.");
    };
    // Names stand in files, labels, hosts files and on terminals.
    if let Some(harmful) = text.chars().find(|character| is_harmful(*character)) {
        let message = format!(
            "the name of a {one} holds the control character U+{:04X}",
            u32::from(harmful)
        );
        let help = "Write the name anew, without line breaks and invisible characters.";
        report(message, name.node.span, "in this name", help);
    }
}

fn name_not_text(owner: &str, name: &Node) -> String {
    let found = name.described();
    format!("the name of a {owner} must be text, and is {found}")
}

fn sections(map: &Map, sources: &Sources, problems: &mut Problems) {
    for key in PLUGINS.into_iter().chain(["driver_config", "lifecycle"]) {
        let Some(entry) = map.get(key) else {
            continue;
        };
        if named_map(&entry.node, "name").is_none() {
            let message = format!(
                "`{key}` must be a map or a name, and is {}",
                entry.node.described()
            );
            problems.push(
                Problem::error(message)
                    .at(sources, place_of(&entry.node, entry.key), "neither")
                    .help(match key {
                        "lifecycle" => {
                            "Write a map, such as `lifecycle: {post_create: [COMMAND]}`.".into()
                        }
                        _ => format!("Write `{key}: NAME`, or a map with a `name`."),
                    }),
            );
            continue;
        }
        let name = entry.node.get("name").filter(|name| !name.is_null());
        if let Some(name) = name.filter(|name| name.as_str().is_none() && key != "lifecycle") {
            let message = name_not_text(key, name);
            problems.push(Problem::error(message).at(sources, name.span, "not text"));
        }
    }
}

fn place_of(node: &Node, key: Span) -> Span {
    if node.is_null() { key } else { node.span }
}

/// The items of the list `key`, none where it is no list.
pub fn items<'a>(tree: &'a Map, key: &str) -> &'a [Node] {
    tree.get(key)
        .and_then(|entry| entry.node.as_list())
        .unwrap_or_default()
}

/// Warns of the keys of a plugin's `section` that are not in `known`. `what` names the plugin in
/// the message: "driver docker". Keys in `foreign` were written for another plugin. What is in `reported`
/// is not shown again: instances share what the file says once, and the nearest spelling takes long.
pub fn unknown_keys(
    what: &str,
    section: &Section,
    known: &[String],
    foreign: &HashSet<String>,
    sources: &Sources,
    reported: &mut HashSet<(String, Option<Origin>)>,
) -> Vec<Problem> {
    let keys = section.values.keys();
    let unknown = keys.filter(|key| !known.contains(key) && !foreign.contains(*key));
    unknown
        .filter_map(|key| {
            let message = format!("{what} does not know the key `{key}`");
            let origin = section.origin(&format!("/{}", super::node::escaped(key)));
            if !reported.insert((message.clone(), origin.cloned())) {
                return None;
            }
            let problem = Problem::warning(message);
            let problem = match origin {
                Some(origin) => problem.at_origin(sources, origin, "nothing reads this"),
                None => problem,
            };
            Some(problem.suggest_key(key, known.iter().map(String::as_str)))
        })
        .collect()
}
