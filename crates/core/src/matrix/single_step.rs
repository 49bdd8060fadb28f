//! Reads a step that is not in the configuration, for `kitchen step`.

use std::collections::BTreeMap;

use banquet_system::Secrets;
use serde_json::Value;

use super::limits;
use super::multisuites::step_count;
use super::plugins::Plugins;
use super::sections::levels::items;
use super::steps::{Cast, Reader, Suites};
use crate::config::{Config, Error, Problem, Problems};
use crate::matrix::model::cluster::Cluster;
use crate::matrix::model::step::{Step, StepNode};

/// The step or block `text`, written as an item of `steps`, for the members of `cluster`. Warnings
/// are errors, because a test that calls `kitchen step` would not see them.
pub(crate) fn read_single_step(
    text: &str,
    cluster: &Cluster,
    config: &Config,
    plugins: &dyn Plugins,
    secrets: &Secrets,
) -> Result<StepNode, Error> {
    let mut problems = Problems::default();
    let (node, sources) = config.parse_snippet(("STEP", text), secrets, &mut problems)?;
    // Problems of the configuration were reported when it was loaded.
    let limit = limits::of_steps(config, &mut Problems::default());
    let faults = Reader::own_faults(config, &mut Problems::default());
    let roles = role_commands(cluster);
    let suites = cluster.members.iter().map(|it| it.suite.as_str()).collect();
    let suites = Suites::new(suites, &cluster.members);
    step_count::check_step(&node, &suites)?;
    let changes_members = |step: &Step| step.form().changes_members();
    let platforms = items(&config.tree, "platforms");
    let platforms: Vec<&str> = platforms.iter().map(|platform| platform.name).collect();
    let mut reader = Reader {
        sources: &sources,
        suites: &suites,
        plugins,
        problems: &mut problems,
        beside: false,
        filters: Vec::new(),
        placements: std::slice::from_ref(&cluster.placement),
        platform_keys: &cluster.placement.keys(),
        platforms: &platforms,
        limit: limit.as_ref(),
        refused: Vec::new(),
        rolling: false,
        faults: &faults,
        roles: roles.clone(),
        changes_members: cluster.steps.iter().any(|it| it.has(&changes_members)),
    };
    let parsed = reader.list(std::slice::from_ref(&node)).pop();
    let members = cluster.members.iter().map(AsRef::as_ref).collect();
    let mut cast = Cast::new(&cluster.placement, members, &roles);
    cast.changes_members |= reader.changes_members;
    let refused = reader.refused;
    let step = parsed.and_then(|parsed| parsed.on(&mut cast));
    problems.list.extend(refused);
    problems.list.extend(cast.into_problems(&sources));
    problems.remove_duplicates();
    problems.finish(true)?;
    step.ok_or_else(|| Problem::error(format!("the step does nothing on {}", cluster.name)).into())
}

/// The command of each role of the multisuite.
fn role_commands(cluster: &Cluster) -> BTreeMap<String, String> {
    let roles = cluster.settings.values.get("roles");
    let roles = roles.and_then(Value::as_object).into_iter().flatten();
    let command = |role: &Value| match &role["command"] {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    roles
        .map(|(name, role)| (name.clone(), command(role)))
        .collect()
}
