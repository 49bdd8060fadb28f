//! Narrows the matrix to the cluster and the steps that `based_on` names.

use std::sync::Arc;

use serde_json::Value;

use crate::config::based_on::KEY;
use crate::config::file_keys::TOP;
use crate::config::reproducer::FORMAT_KEY;
use crate::config::{Config, Node, Problem, Problems, releases};
use crate::matrix::model::cluster::{Cluster, Matrix};
use crate::matrix::model::step::{Step, StepNode};
use crate::matrix::model::weak_pass::{ACCEPT_KEY, WarningCode};
use crate::matrix::values::fields::Fields;

/// The platform or combination of the only cluster, if the file has `based_on`.
pub(super) fn platform(config: &Config) -> Option<&str> {
    config.tree.get(KEY)?.node.get("platform")?.as_str()
}

pub(in crate::matrix) fn narrow(matrix: &mut Matrix, config: &Config, problems: &mut Problems) {
    if config.tree.contains_key(KEY) || config.tree.contains_key(FORMAT_KEY) {
        accept_omitted_tests(matrix);
    }
    let mut top = Fields::new(&config.tree, TOP, &config.sources, problems);
    let Some(mut fields) = top.inner(KEY) else {
        return;
    };
    let names = ["file", "multisuite", "platform"].map(|it| fields.text(it));
    let (after, steps) = (
        fields.number("after"),
        fields.take("steps").and_then(Node::as_list),
    );
    let setup = fields.texts("setup");
    fields.take("compose");
    fields.texts(releases::KEY);
    fields.finish("`based_on`");
    if problems.has_error() {
        return;
    }
    if let Err(message) = select(matrix, names, after, setup, steps) {
        problems.push(Problem::error(message).at(&config.sources, config.tree[KEY].key, "here"));
    }
}

/// A reproducer has its own check, and leaves out the project's other tests on purpose.
fn accept_omitted_tests(matrix: &mut Matrix) {
    for cluster in &mut matrix.clusters {
        let settings = Arc::make_mut(&mut Arc::make_mut(cluster).settings);
        let mut names = match settings.values.get(ACCEPT_KEY) {
            Some(Value::Array(names)) => names.clone(),
            other => other.cloned().into_iter().collect(),
        };
        for code in [WarningCode::TestsNotRun, WarningCode::VerifierNotRun] {
            names.push(code.name().into());
        }
        settings.values.insert(ACCEPT_KEY.into(), names.into());
    }
}

/// The names of the steps before the first one with a fault or a `destroy`.
pub(crate) fn list_setup(steps: &[StepNode]) -> Vec<String> {
    let setup = steps.iter().take_while(|node| !node.has(&Step::disturbs));
    setup.map(name_step).collect()
}

/// It has no command or setting, because the fix of a bug may change those.
fn name_step(node: &StepNode) -> String {
    let options = node.options();
    let group_text = options.group.as_ref().map(|group| &group.text);
    if let Some(name) = options.name.as_ref().or(group_text) {
        return name.clone();
    }
    match node {
        StepNode::Step(step) => step.text.clone(),
        StepNode::Block(block) => {
            let first = block.children.first();
            first.map(name_step).unwrap_or_default()
        }
    }
}

fn select(
    matrix: &mut Matrix,
    names: [Option<String>; 3],
    after: Option<usize>,
    setup: Option<Vec<String>>,
    steps: Option<&[Node]>,
) -> Result<(), String> {
    let ([Some(file), Some(multisuite), Some(platform)], Some(steps)) = (names, steps) else {
        return Err("`based_on` needs `file`, `multisuite`, `platform` and a list `steps`".into());
    };
    if steps
        .iter()
        .any(|it| it.get("includes").or(it.get("excludes")).is_some())
    {
        return Err(
            "`based_on` has one platform, so its steps take no `includes` or `excludes`".into(),
        );
    }
    matrix
        .clusters
        .retain(|it| it.multisuite == multisuite && it.platform == platform);
    let cluster = matrix.clusters.first_mut().map(Arc::make_mut);
    let cluster =
        cluster.ok_or_else(|| format!("{file} has no multisuite `{multisuite}` on {platform}"))?;
    let own = cluster.steps.len().saturating_sub(steps.len());
    let after = match (after, setup) {
        (Some(_), Some(_)) => return Err("`based_on` takes `after` or `setup`, not both".into()),
        (_, Some(required)) => {
            let present = list_setup(&cluster.steps[..own]);
            let mut remaining = present.iter();
            let is_missing = |name: &&String| !remaining.any(|step| step == *name);
            if let Some(name) = required.iter().find(is_missing) {
                return Err(format!(
                    "{file} has changed: the step `{name}` no longer runs in this order before the first fault. \
                     If this test does not need it, remove it from `setup`"
                ));
            }
            present.len()
        }
        (after, None) => after.unwrap_or(own),
    };
    if after > own {
        return Err(format!(
            "`after` is {after}, but the last step of {} is number {own}",
            cluster.name
        ));
    }
    cluster.steps.drain(after..own);
    drop_steps_of_absent_members(cluster, after);
    cluster.by_suite = cluster.by_suite.without_index();
    matrix.instances.clone_from(&cluster.members);
    // They describe the whole test, of which this file takes a part on purpose.
    matrix.omissions.clear();
    Ok(())
}

/// The first `count` steps were written for another release, and may be about services that the first one lacks.
fn drop_steps_of_absent_members(cluster: &mut Cluster, count: usize) {
    let release = cluster.first_release();
    let members = &cluster.members;
    let is_useful = |step: &Step| {
        let mut absent = members
            .iter()
            .filter(|member| !member.is_in_release(&release));
        !absent.any(|member| step.is_on(&member.suite))
    };
    let added = cluster.steps.split_off(count);
    cluster.steps.retain(|node| node.has(&is_useful));
    cluster.steps.extend(added);
}
