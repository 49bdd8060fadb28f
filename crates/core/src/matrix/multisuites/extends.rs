//! `extends` of a multisuite: which multisuite it names, and what is inherited from that one.

use std::collections::{HashMap, HashSet};

use super::platforms;
use crate::config::file_keys::MULTISUITE;
use crate::config::{Map, Node, Problem, Problems, Sources, Span, merge_entry};
use crate::matrix::model::cluster::Cluster;
use crate::matrix::model::settings::append;
use crate::matrix::model::step::{StepNode, each};
use crate::matrix::model::weak_pass::ACCEPT_KEY;
use crate::matrix::values::fields::Fields;

const KEY: &str = "extends";

/// The most multisuites that one can inherit from. Each of them repeats the steps of those before.
const MAX_ANCESTORS: usize = 32;

#[derive(Clone, Copy)]
enum Parent {
    None,
    At(usize),
    /// The error has been reported.
    Invalid,
}

/// The index of each multisuite in `list`, with that of the one it extends. Parents come before
/// their children. A multisuite whose chain has an error is left out.
pub(in crate::matrix) fn parents_first(
    list: &[Node],
    sources: &Sources,
    problems: &mut Problems,
) -> Vec<(usize, Option<usize>)> {
    let parents = find_parents(list, sources, problems);
    let mut order = Vec::new();
    for (index, node) in list.iter().enumerate() {
        let (mut chain, mut next) = (vec![index], parents[index]);
        while let Parent::At(parent) = next
            && !chain.contains(&parent)
            && chain.len() <= MAX_ANCESTORS
        {
            chain.push(parent);
            next = parents[parent];
        }
        let problem = match next {
            Parent::None => {
                order.push((chain.len(), index, chain.get(1).copied()));
                continue;
            }
            // The first multisuite of a cycle reports it.
            Parent::At(parent) if parent == index && chain.iter().all(|it| *it >= index) => {
                let names = chain.iter().chain([&index]).map(|it| name(&list[*it]));
                let names = Vec::from_iter(names).join(" -> ");
                Problem::error(format!("`extends` forms a cycle: {names}"))
                    .help("Remove `extends` from the multisuite whose steps come first.")
            }
            Parent::At(parent) if !chain.contains(&parent) => Problem::error(format!(
                "`{}` inherits from more than {MAX_ANCESTORS} multisuites",
                name(node)
            ))
            .help("Let it extend a multisuite nearer to the start of the chain."),
            _ => continue,
        };
        problems.push(problem.at(sources, span(node), "here"));
    }
    order.sort_unstable();
    let order = order.into_iter();
    order.map(|(_, index, parent)| (index, parent)).collect()
}

fn find_parents(list: &[Node], sources: &Sources, problems: &mut Problems) -> Vec<Parent> {
    let indexes = list.iter().map(name).enumerate().rev();
    let indexes: HashMap<&str, usize> = indexes.map(|(index, name)| (name, index)).collect();
    let find_parent = |node: &Node| {
        let is_set = node.get(KEY).is_some_and(|value| !value.is_null());
        let Some(map) = node.as_map().filter(|_| is_set) else {
            return Parent::None;
        };
        let Some(parent) = Fields::new(map, MULTISUITE, sources, problems).text(KEY) else {
            return Parent::Invalid;
        };
        if let Some(index) = indexes.get(parent.as_str()) {
            return Parent::At(*index);
        }
        let others = list.iter().map(name).filter(|it| *it != name(node));
        problems.push(
            Problem::error(format!("`extends` names no multisuite: `{parent}`"))
                .at(sources, span(node), "here")
                .help("Write the name of another multisuite of this file.")
                .suggest(&parent, others.filter(|it| !it.is_empty())),
        );
        Parent::Invalid
    };
    list.iter().map(find_parent).collect()
}

fn name(node: &Node) -> &str {
    node.get("name").and_then(Node::as_str).unwrap_or_default()
}

fn span(node: &Node) -> Span {
    node.get(KEY).map_or(node.span, |value| value.span)
}

/// The keys of a multisuite that are settings of its clusters, merged into those of its parent.
/// The lists of accepted warnings add up, because the inherited steps still cause those warnings.
pub(in crate::matrix) fn merge_settings(mut inherited: Map, own: &Map, sources: &Sources) -> Map {
    for (key, entry) in own {
        match key.as_str() {
            "name" | "includes" | "excludes" | "suites" | "steps" => {}
            platforms::KEY | platforms::COMBINATIONS_KEY => {}
            ACCEPT_KEY if inherited.contains_key(key) => append(&mut inherited, key, entry),
            _ => {
                // A value that is not a map replaces a map.
                if merge_entry(&mut inherited, key, entry, sources).is_err() {
                    inherited.insert(key.clone(), entry.clone());
                }
            }
        }
    }
    inherited
}

/// The steps of `parent`, without its last `destroy` steps if those leave no member to work on.
pub(in crate::matrix) fn inherited_steps(parent: &Cluster) -> &[StepNode] {
    let mut destroyed = HashSet::new();
    for node in &parent.steps {
        each(node, &mut |step| match &step.suite {
            Some(suite) if step.form().removes_member => drop(destroyed.insert(suite.clone())),
            Some(suite) if step.form().adds_member => drop(destroyed.remove(suite)),
            _ => {}
        });
    }
    if destroyed.len() < parent.members.len() {
        return &parent.steps;
    }
    let does_more = |node: &StepNode| node.has(&|step| !step.form().removes_member);
    let last = parent.steps.iter().rposition(does_more);
    &parent.steps[..last.map_or(0, |index| index + 1)]
}
