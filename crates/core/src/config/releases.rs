//! The releases that a file names, and the kitchen file that a release has.

use std::path::PathBuf;
use std::sync::Arc;

use banquet_sdk::releases::Release;
use banquet_stack::compose::NAME as COMPOSE;
use serde_json::{Value as Json, json};

use super::based_on;
use super::check::items;
use super::files;
use super::generated::insert;
use super::key::BLOCK_KEYS;
use super::loaded::Config;
use super::node::{Map, Node, Value};
use super::options::LoadOptions;
use super::source::{Sources, Span};
use super::tree::{MULTISUITES, maps_in, multisuites};

/// The key of a multisuite, of `based_on`, and of the steps that run a command of a release.
pub(crate) const KEY: &str = "release";
const STEP: &str = "upgrade";

/// The words of a release, and where they are written.
pub(super) type Named = (Vec<String>, Span);

/// A number stays as it is written: the tag `1.10` is not `1.1`.
fn read_words(node: &Node, sources: &Sources) -> Option<Vec<String>> {
    let read = |item: &Node| match &item.value {
        Value::Scalar(Json::String(text)) => Some(text.clone()),
        Value::Scalar(number @ Json::Number(_)) => Some(sources.spelling(item.span, number)),
        _ => None,
    };
    let words: Option<Vec<String>> = node.one_or_many().iter().map(read).collect();
    words.map(Release::normalize_words)
}

/// The releases at which clusters start, or to which steps move them. Empty if the file has no use for any, and
/// otherwise the working tree is the first. Wrong values are left to the readers of their keys.
pub(super) fn list_named(tree: &Map, sources: &Sources) -> Vec<Named> {
    let has_own_fault = tree
        .get("faults")
        .is_some_and(|entry| entry.node.get(STEP).is_some());
    let based_on = tree.get(based_on::KEY).map(|entry| &entry.node);
    let mut values = Vec::new();
    for level in multisuites(tree).chain(based_on) {
        values.extend(level.get(KEY).map(Some));
        if let Some(steps) = level.get("steps").filter(|_| !has_own_fault) {
            collect_targets(steps, &mut values);
        }
    }
    let mut named: Vec<Named> = Vec::new();
    if !values.is_empty() {
        named.push(Named::default());
    }
    for node in values.into_iter().flatten() {
        let is_new = |words: &Vec<String>| named.iter().all(|(known, _)| known != words);
        if let Some(words) = read_words(node, sources).filter(is_new) {
            named.push((words, node.span));
        }
    }
    named
}

/// Adds the `to` of each step `upgrade` in `node`.
fn collect_targets<'a>(node: &'a Node, targets: &mut Vec<Option<&'a Node>>) {
    let is_upgrade = |line: &Node| {
        let word = line
            .as_str()
            .and_then(|text| text.split_whitespace().next());
        word == Some(STEP)
    };
    if is_upgrade(node.get("step").unwrap_or(node)) {
        targets.push(node.get("to"));
        return;
    }
    let entries = node.as_map().into_iter().flatten();
    let blocks = entries
        .filter(|(key, entry)| entry.node.as_str().is_none() || BLOCK_KEYS.contains(&key.as_str()))
        .map(|(_, entry)| &entry.node);
    for inner in blocks.chain(node.as_list().into_iter().flatten()) {
        collect_targets(inner, targets);
    }
}

/// Lets `based_on.release` replace that of the multisuites, and writes each `release` as a list of words.
pub(super) fn settle_starts(tree: &mut Map, sources: &Sources) {
    let replacement = based_on::setting(tree, KEY).cloned();
    for key in MULTISUITES {
        for multisuite in maps_in(tree, key) {
            let own = multisuite.get(KEY).map(|entry| &entry.node);
            let Some(node) = replacement.as_ref().or(own) else {
                continue;
            };
            let span = node.span;
            let Some(mut words) = read_words(node, sources) else {
                continue;
            };
            if words.is_empty() {
                words.push(banquet_sdk::releases::WORKING_TREE.into());
            }
            let words = json!(words);
            insert(multisuite, KEY, &words, span);
            if let Some(steps) = multisuite
                .get_mut("steps")
                .filter(|_| replacement.is_some())
            {
                take_commands_from(&mut steps.node, &words);
            }
        }
    }
}

/// Gives the release with these `words` to the commands of the workstation in `node`.
fn take_commands_from(node: &mut Node, words: &Json) {
    let is_run = node.get("step").and_then(Node::as_str) == Some("run");
    let is_local_probe = node
        .get("probe")
        .is_some_and(|probe| probe.get("command").is_some() && probe.get("from").is_none());
    let span = node.span;
    match &mut node.value {
        Value::Map(map) if is_run => insert(map, KEY, words, span),
        Value::Map(map) if is_local_probe => {
            if let Value::Map(probe) = &mut map["probe"].node.value {
                insert(probe, KEY, words, span);
            }
        }
        Value::Map(map) => {
            for entry in map.values_mut() {
                take_commands_from(&mut entry.node, words);
            }
        }
        Value::List(list) => {
            for item in list {
                take_commands_from(item, words);
            }
        }
        Value::Scalar(_) => {}
    }
}

/// The files of `release` that match those of `current`. One that it lacks comes from the working tree.
pub(super) fn locate_files(current: &Config, release: &Release) -> LoadOptions {
    let base = based_on::setting(&current.tree, "file").and_then(Node::as_str);
    let project = base.map_or(current.files.project.clone(), |file| {
        current.root.join(file)
    });
    let mut environment = (*current.environment).clone();
    let variables = &mut environment.variables;
    variables.retain(|(name, _)| !release.variables.contains_key(name));
    variables.extend(release.variables.clone());
    variables.sort();
    environment.directory.clone_from(&release.root);
    let mut options = LoadOptions {
        root: current.root.clone(),
        project: Some(project.clone()),
        global: current.files.global.clone(),
        test_base_path: current
            .test_base_path
            .strip_prefix(&current.root)
            .ok()
            .map(PathBuf::from),
        environment: Arc::new(environment),
        ..LoadOptions::default()
    };
    // The local file belongs to the working copy, and not to a release.
    let usual_local = files::find(&options).ok().and_then(|found| found.local);
    options.local = current.files.local.clone().or(usual_local);
    options.root.clone_from(&release.root);
    if let Ok(inner) = project.strip_prefix(&current.root) {
        let usual = ["kitchen.yml", ".kitchen.yml"].map(PathBuf::from);
        let is_usual = usual.iter().any(|name| name == inner);
        let others = usual.into_iter().filter(|_| is_usual);
        let mut names = [inner.to_owned()].into_iter().chain(others);
        let own = names.find(|name| release.root.join(name).is_file());
        options.project = own.or(options.project);
    }
    options
}

/// Leaves only the settings of the suites. The working tree decides about members and steps.
pub(super) fn keep_only_suites(tree: &mut Map, platform: &str) {
    let ignored = [COMPOSE, based_on::KEY, "explore"];
    tree.retain(|key, _| !ignored.contains(&key.as_str()) && !MULTISUITES.contains(&key.as_str()));
    // The suites are members of a cluster, and the key changes their meaning, as that of `count`.
    insert(tree, MULTISUITES[0], &Json::Null, Span::default());
    for level in maps_in(tree, "platforms") {
        level.shift_remove(COMPOSE);
    }
    if items(tree, "platforms").is_empty() {
        insert(
            tree,
            "platforms",
            &json!([{"name": platform}]),
            Span::default(),
        );
    }
}
