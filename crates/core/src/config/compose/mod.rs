//! The key `compose`. Its services become ordinary suites of the tree, so the rest of the
//! configuration works with them as with any others.

mod key;
mod suites;
#[cfg(test)]
mod tests;
mod variant;

use std::collections::HashSet;
use std::path::Path;

use banquet_stack::compose::{CopyOptions, NAME, Outline, Project, read_outline, unused_variables};
use serde_json::json;

use self::variant::Variant;
use super::check::items;
use super::generated::insert;
use super::node::{Map, Node};
use super::problem::{Problem, Problems};
use super::releases::list_named;
use super::source::{Sources, Span};

/// Adds the suites of the Compose project in `root`, if the tree has one. `secrets` are the names
/// of variables whose values must be masked.
pub(super) fn expand(
    tree: &mut Map,
    root: &Path,
    secrets: &[String],
    sources: &Sources,
    problems: &mut Problems,
) {
    let read = |project: &Project| read_outline(project, root);
    expand_with(tree, root, secrets, &read, sources, problems);
}

type ReadOutline<'a> = &'a dyn Fn(&Project) -> banquet_sdk::Result<Outline>;

fn expand_with(
    tree: &mut Map,
    root: &Path,
    secrets: &[String],
    read: ReadOutline<'_>,
    sources: &Sources,
    problems: &mut Problems,
) {
    let on_platform = items(tree, "platforms").iter().find_map(|it| it.get(NAME));
    let on_top = tree.get(NAME).map(|entry| &entry.node);
    let Some(span) = on_top.or(on_platform).map(|node| node.span) else {
        return;
    };
    if items(tree, "platforms").is_empty() {
        insert(tree, "platforms", &json!([{"name": NAME}]), span);
    }
    let added = read_variants(tree, root, read, sources, span)
        .inspect(|variants| warn_of_unused_variables(variants, root, sources, problems))
        .and_then(|variants| suites::add(tree, &variants, secrets, sources, span));
    if let Err(problem) = added {
        problems.push(problem);
        // Without the services, every step would be an error too.
        tree.retain(|key, _| !["suites", "multisuites", "supersuites"].contains(&key.as_str()));
    }
}

fn read_variants(
    tree: &Map,
    root: &Path,
    read: ReadOutline<'_>,
    sources: &Sources,
    first_span: Span,
) -> Result<Vec<Variant>, Problem> {
    let common = tree.get(NAME).map(|entry| &entry.node);
    let releases = list_named(tree, sources);
    let mut variants = Vec::new();
    for platform in items(tree, "platforms") {
        let own = platform.get(NAME);
        let name = platform.get("name").and_then(Node::as_str);
        let Some(name) = name.filter(|_| common.or(own).is_some()) else {
            continue;
        };
        let mut project = Project::default();
        let mut copy = CopyOptions {
            has_private_mounts: true,
            publishes_ports: true,
            keeps_restart_policies: true,
            ..CopyOptions::default()
        };
        for level in [common, own].into_iter().flatten() {
            key::apply(&mut project, &mut copy, level, sources)?;
        }
        let span = own.map_or(first_span, |node| node.span);
        let at_key = |problem: Problem| problem.at(sources, span, "this project");
        if project.files.is_empty() {
            project.files = project.find_files(root);
        }
        if project.files.is_empty() {
            let problem = Problem::error("`compose` names no file, and there is no compose.yaml");
            return Err(at_key(problem).help("Write `compose: FILE`."));
        }
        if !copy.empty.is_empty() && !copy.has_private_mounts {
            let problem = Problem::error("`empty` works only on copies of the mounts");
            return Err(at_key(problem).help("Remove `mounts: shared`."));
        }
        let outline = read(&project).map_err(|error| at_key(Problem::from_error(error)))?;
        let platform = name.to_owned();
        let mut variant = Variant {
            platform,
            project,
            copy,
            outline,
            releases: Vec::new(),
            span,
        };
        for (words, span) in &releases {
            variant
                .add_release(words, root)
                .map_err(|error| Problem::from_error(error).at(sources, *span, "this release"))?;
        }
        variants.push(variant);
    }
    if !variants.is_empty()
        && variants
            .iter()
            .all(|it| it.outline.members().next().is_none())
    {
        let message = format!("{} has no active service", variants[0].project.name());
        return Err(Problem::warning(message)
            .at(sources, first_span, "this project")
            .help(
                "If its services have profiles, write `compose: {files: FILE, profiles: [NAME]}`.",
            ));
    }
    Ok(variants)
}

/// With a misspelt name, all platforms of a matrix would test the same.
fn warn_of_unused_variables(
    variants: &[Variant],
    root: &Path,
    sources: &Sources,
    problems: &mut Problems,
) {
    let mut reported = HashSet::new();
    for variant in variants
        .iter()
        .filter(|it| !it.project.environment.is_empty())
    {
        let unused = unused_variables(&variant.project, root).into_iter();
        for name in unused.filter(|name| reported.insert(*name)) {
            let message = format!(
                "{} does not use the variable `{name}`",
                variant.project.name()
            );
            let problem = Problem::warning(message).at(sources, variant.span, "set here");
            problems.push(problem.help(format!(
                "Correct the name, or write `${{{name}}}` in the file."
            )));
        }
    }
}
