//! Narrows the matrix to the cluster and the steps that `based_on` names.

use std::sync::Arc;

use crate::config::based_on::KEY;
use crate::config::file_keys::TOP;
use crate::config::{Config, Node, Problem, Problems, Severity};
use crate::matrix::model::cluster::Matrix;
use crate::matrix::values::fields::Fields;

pub(in crate::matrix) fn narrow(matrix: &mut Matrix, config: &Config, problems: &mut Problems) {
    let mut top = Fields::new(&config.tree, TOP, &config.sources, problems);
    let Some(mut fields) = top.inner(KEY) else {
        return;
    };
    let names = ["file", "multisuite", "platform"].map(|it| fields.text(it));
    let (after, steps) = (
        fields.number("after"),
        fields.take("steps").and_then(Node::as_list),
    );
    fields.take("compose");
    fields.finish("`based_on`");
    if problems
        .list
        .iter()
        .any(|it| it.severity == Severity::Error)
    {
        return;
    }
    if let Err(message) = select(matrix, names, after, steps) {
        problems.push(Problem::error(message).at(&config.sources, config.tree[KEY].key, "here"));
    }
}

fn select(
    matrix: &mut Matrix,
    names: [Option<String>; 3],
    after: Option<usize>,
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
    let after = after.unwrap_or(own);
    if after > own {
        return Err(format!(
            "`after` is {after}, but the last step of {} is number {own}",
            cluster.name
        ));
    }
    cluster.steps.drain(after..own);
    cluster.by_suite = cluster.by_suite.without_index();
    matrix.instances.clone_from(&cluster.members);
    // They describe the whole test, of which this file takes a part on purpose.
    matrix.omissions.clear();
    Ok(())
}
