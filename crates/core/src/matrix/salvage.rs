//! Reads a configuration whose steps are wrong, for commands that only remove machines.

use std::collections::HashSet;

use super::plugins::Plugins;
use crate::config::tree::{MULTISUITES, maps_in};
use crate::config::{self, Config, LoadOptions, Node, Problem, Span, Value};
use crate::matrix::model::cluster::Matrix;

/// The configuration with one `destroy` step for each suite that the steps of a multisuite name.
/// `None` if there are errors outside of multisuites, faults and Compose files.
pub(crate) fn load_without_steps(
    options: &LoadOptions,
    plugins: &dyn Plugins,
) -> Option<(Config, Matrix)> {
    let (config, mut problems) = config::survey(options);
    let mut config = config?;
    let mut ignored = HashSet::new();
    for key in MULTISUITES.into_iter().chain(["faults", "compose"]) {
        for (_, file) in &config.raw {
            if let Some(node) = file.get(key) {
                node.collect_spans(&mut ignored);
            }
        }
    }
    let platforms = config::items(&config.tree, "platforms").iter();
    for node in platforms.filter_map(|it| it.get("compose")) {
        node.collect_spans(&mut ignored);
    }
    replace_steps(&mut config);
    let (mut matrix, matrix_problems) = Matrix::survey(&config, plugins);
    problems.extend(matrix_problems.list);
    let is_fatal = |problem: &Problem| {
        let span: Option<Span> = problem.place().map(|place| place.span);
        problem.is_error() && span.is_none_or(|span| !ignored.contains(&span))
    };
    if problems.iter().any(is_fatal) {
        return None;
    }
    matrix.refusals.clear();
    Some((config, matrix))
}

fn replace_steps(config: &mut Config) {
    let suites = config::items(&config.tree, "suites").iter();
    let suites: Vec<String> = suites
        .filter_map(|it| Some(it.get("name")?.as_str()?.into()))
        .collect();
    for key in MULTISUITES {
        for multisuite in maps_in(&mut config.tree, key) {
            let Some(steps) = multisuite.get_mut("steps").map(|entry| &mut entry.node) else {
                continue;
            };
            let mut words = HashSet::new();
            collect_named_words(steps, &mut words);
            let destroy_step = |suite: &String| Node {
                value: Value::Scalar(format!("destroy {suite}").into()),
                span: steps.span,
            };
            let named = suites.iter().filter(|suite| words.contains(*suite));
            steps.value = Value::List(named.map(destroy_step).collect());
        }
    }
}

/// The words in the places of a step that can name a suite.
fn collect_named_words(node: &Node, words: &mut HashSet<String>) {
    const NAMING_KEYS: [&str; 14] = [
        "step",
        "steps",
        "concurrent",
        "during",
        "rolling",
        "over",
        "before",
        "after",
        "back",
        "heartbeat",
        "workload",
        "chaos",
        "from",
        "members",
    ];
    match &node.value {
        Value::Scalar(_) => {
            let text = node.as_str().unwrap_or_default();
            words.extend(text.split([' ', ',', '|', '>']).map(str::to_owned));
        }
        Value::List(list) => list
            .iter()
            .for_each(|item| collect_named_words(item, words)),
        Value::Map(map) => {
            for entry in NAMING_KEYS.iter().filter_map(|key| map.get(*key)) {
                collect_named_words(&entry.node, words);
            }
        }
    }
}
