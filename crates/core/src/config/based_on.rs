//! The key `based_on`: a file that continues one cluster of another file. The matrix then drops the
//! other clusters, and the steps that the key leaves out.

use banquet_stack::compose::NAME as COMPOSE;

use super::files::{self, Files};
use super::layers::Layers;
use super::node::{Map, Node, Value};
use super::options::LoadOptions;
use super::problem::{Problem, Problems};
use super::tree::{MULTISUITES, maps_in};

pub(crate) const KEY: &str = "based_on";

/// Reads `files`. If the project's file is based on another one, it becomes the top layer of that.
pub(super) fn read_layers(
    files: &Files,
    options: &LoadOptions,
    problems: &mut Problems,
) -> (Layers, Vec<Problem>) {
    let known_problems = problems.list.len();
    let (layers, failures) = Layers::read(files, options, problems);
    let own = layers.raw.iter().find(|it| *it.0.path == files.project);
    let named = own
        .and_then(|it| it.1.get(KEY)?.get("file"))
        .filter(|_| failures.is_empty());
    let Some((span, path)) = named.and_then(|it| Some((it.span, it.as_str()?))) else {
        return (layers, failures);
    };
    let options = &LoadOptions {
        project: Some(path.into()),
        ..options.clone()
    };
    let refuse = |problem: Problem| vec![problem.at(&layers.sources, span, "named here")];
    let failures = match files::find(options) {
        Err(problem) => refuse(problem),
        Ok(base_files) => {
            problems.list.truncate(known_problems);
            let (mut base, mut failures) = Layers::read(&base_files, options, problems);
            if base.raw.iter().all(|it| it.1.get(KEY).is_none()) {
                failures.extend(
                    base.read_file(&files.project, options, &mut problems.list)
                        .err(),
                );
                return (base, failures);
            }
            refuse(
                Problem::error(format!("{path} has `{KEY}` too"))
                    .help("Name the file that has the cluster."),
            )
        }
    };
    (layers, failures)
}

/// Puts `based_on.compose` over each `compose` of the tree.
pub(super) fn change_compose(tree: &mut Map) {
    let Some(changes) = setting(tree, COMPOSE).and_then(Node::as_map).cloned() else {
        return;
    };
    let change = |level: &mut Map| {
        let Some(entry) = level.get_mut(COMPOSE) else {
            return;
        };
        if entry.node.as_map().is_none() {
            entry.node = entry.node.clone().under("files");
        }
        if let Value::Map(keys) = &mut entry.node.value {
            keys.extend(changes.clone());
        }
    };
    change(tree);
    maps_in(tree, "platforms").for_each(change);
}

/// Adds `based_on.steps` to the steps of its multisuite.
pub(super) fn append_steps(tree: &mut Map) {
    let [Some(name), Some(steps)] = ["multisuite", "steps"].map(|it| setting(tree, it).cloned())
    else {
        return;
    };
    for key in MULTISUITES {
        let Some(multisuite) =
            maps_in(tree, key).find(|it| it.get("name").is_some_and(|it| it.node == name))
        else {
            continue;
        };
        let own = &mut multisuite.entry("steps".into()).or_default().node;
        let added = steps.as_list().unwrap_or_default().iter().cloned();
        own.value = Value::List(
            own.as_list()
                .unwrap_or_default()
                .iter()
                .cloned()
                .chain(added)
                .collect(),
        );
        keep_lineage(tree, key, &name);
    }
}

/// Removes the multisuites that `name` does not extend. Its heirs would inherit the new steps.
fn keep_lineage(tree: &mut Map, key: &str, name: &Node) {
    let Value::List(list) = &mut tree[key].node.value else {
        return;
    };
    let parent = |name: &&Node| {
        list.iter()
            .find(|it| it.get("name") == Some(name))?
            .get("extends")
    };
    let lineage = Vec::from_iter(
        std::iter::successors(Some(name), parent)
            .take(list.len())
            .cloned(),
    );
    list.retain(|it| it.get("name").is_some_and(|name| lineage.contains(name)));
}

pub(super) fn setting<'a>(tree: &'a Map, key: &str) -> Option<&'a Node> {
    tree.get(KEY)?.node.get(key)
}
