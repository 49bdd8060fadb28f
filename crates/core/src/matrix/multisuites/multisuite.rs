//! Reads one multisuite, independently of the platforms.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::extends::merge_settings;
use crate::config::file_keys::{CREATE, MULTISUITE};
use crate::config::key::key_names;
use crate::config::{
    Keys, Map, Node, Problem, Problems, Sources, Span, keys_of, named_item, releases,
};
use crate::matrix::filter::filter;
use crate::matrix::names::name_span;
use crate::matrix::placement::Placement;
use crate::matrix::steps::{Parsed, Reader};
use crate::matrix::values::acceptance::read_accepted_codes;
use crate::matrix::values::fields::{Fields, unknown};

pub(in crate::matrix) struct Multisuite<'a> {
    pub name: &'a str,
    pub node: &'a Node,
    /// Its index in the list of the file.
    pub position: usize,
    /// The position of the multisuite that it extends.
    pub parent: Option<usize>,
    /// One for each cluster that it may have.
    pub placements: Vec<Arc<Placement>>,
    /// Its settings, including the inherited ones.
    pub settings: Map,
    /// The names, patterns and roles of its own key `suites`.
    pub listed: Vec<(String, Span)>,
    /// Whether it has `suites`, or inherits from a multisuite that does.
    pub has_list: bool,
    /// Its own steps, without the inherited ones.
    pub steps: Vec<Parsed>,
    pub roles: BTreeMap<String, String>,
    pub changes_members: bool,
    /// Whether a filter in it names platforms that there are not.
    pub strange: bool,
}

impl Multisuite<'_> {
    pub(crate) fn takes_members_from_steps(&self) -> bool {
        self.parent.is_none() && self.listed.is_empty()
    }

    /// The suites, patterns and roles of its own steps, in the cluster of `placement` or in any.
    pub(crate) fn names_in_steps(&self, placement: Option<&Placement>) -> Vec<(&str, Span)> {
        let mut names = Vec::new();
        for step in &self.steps {
            step.suites(placement, &mut names);
        }
        names
    }

    /// Keeps patterns and roles from adding the suites for which `is_excluded` holds.
    pub(crate) fn exclude_recruits(&mut self, is_excluded: &impl Fn(&str) -> bool) {
        for step in &mut self.steps {
            step.exclude_recruits(is_excluded);
        }
    }
}

/// Reads the multisuite at `position` of the list. `None` if it has errors, which are reported.
pub(in crate::matrix) fn read<'a>(
    (position, node): (usize, &'a Node),
    parent: Option<&Multisuite<'a>>,
    reader: &mut Reader<'_>,
) -> Option<Multisuite<'a>> {
    named_item(node, "multisuite", reader.sources, reader.problems);
    let map = node.as_map()?;
    let name = node.get("name")?.as_str()?;
    keys_of(map, Keys::Multisuite, reader.sources, reader.problems);
    created(map, reader.sources, reader.problems);
    read_accepted_codes(&mut Fields::new(
        map,
        MULTISUITE,
        reader.sources,
        reader.problems,
    ));
    Fields::new(map, MULTISUITE, reader.sources, reader.problems).texts(releases::KEY);
    filter(node, reader.sources, reader.problems)?;
    reader.strangers(node);
    let steps = node.get("steps").and_then(Node::as_list);
    let Some(steps) = steps.filter(|steps| !steps.is_empty()) else {
        let span = match map.get("steps") {
            Some(entry) => entry.key,
            None => name_span(node),
        };
        reader.problems.push(
            Problem::error(format!("the multisuite `{name}` has no steps"))
                .at(reader.sources, span, "here")
                .help("Add `steps:` with a list such as `- converge SUITE`, `- verify SUITE`."),
        );
        return None;
    };
    reader.read_roles(map);
    if let Some(parent) = parent {
        let own = std::mem::replace(&mut reader.roles, parent.roles.clone());
        reader.roles.extend(own);
        reader.changes_members = parent.changes_members;
    }
    let steps = reader.list(steps);
    let inherited = parent.map(|it| it.settings.clone()).unwrap_or_default();
    let listed = read_list(map, reader.sources, reader.problems);
    Some(Multisuite {
        has_list: !listed.is_empty() || parent.is_some_and(|parent| parent.has_list),
        listed,
        name,
        node,
        position,
        parent: parent.map(|it| it.position),
        placements: reader.placements.to_vec(),
        settings: merge_settings(inherited, map, reader.sources),
        steps,
        roles: std::mem::take(&mut reader.roles),
        changes_members: reader.changes_members,
        strange: !reader.refused.is_empty(),
    })
}

fn read_list(map: &Map, sources: &Sources, problems: &mut Problems) -> Vec<(String, Span)> {
    let Some(entry) = map.get("suites") else {
        return Vec::new();
    };
    let items = entry.node.one_or_many();
    if items.is_empty()
        || items
            .iter()
            .any(|item| item.as_str().is_none_or(|name| name.trim().is_empty()))
    {
        problems.push(
            Problem::error("`suites` of a multisuite must be a list of names")
                .at(sources, entry.key, "here")
                .help("Write `suites: [db, web]`, and define each of them in `suites` at the top of the file."),
        );
        return Vec::new();
    }
    let names = Fields::new(map, MULTISUITE, sources, problems).words("suites");
    let spans = items.iter().map(|item| item.span).cycle();
    names.into_iter().flatten().zip(spans).collect()
}

/// Keys of `create:` that nothing reads are errors, as those of the multisuite are.
fn created(map: &Map, sources: &Sources, problems: &mut Problems) {
    const KNOWN: [&str; CREATE.len()] = key_names(CREATE);
    let create = map.get("create").and_then(|entry| entry.node.as_map());
    for (key, entry) in create.into_iter().flatten() {
        if !KNOWN.contains(&key.as_str()) {
            let problem = unknown("`create`", key, entry, sources);
            problems.push(problem.suggest(key, KNOWN));
        }
    }
}
