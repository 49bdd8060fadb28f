//! Finds the step at which `--resume` goes on.

use std::collections::HashMap;

use crate::matrix::{Cluster, StepNode};
use crate::plan::fingerprint::hash_settings;
use crate::plan::request::Error;
use crate::plan::title::{TitleUse, describe_block, describe_group, title};
use crate::state::Ended;

/// The number of the first step that has not passed. Fails if a step before it has changed since it ran.
pub(super) fn find_first_step(
    cluster: &Cluster,
    ended: &[Ended],
    warnings: &mut Vec<String>,
) -> Result<usize, Error> {
    let passed = ended.iter().filter(|step| step.passed);
    let passed: HashMap<usize, &Ended> = passed.map(|step| (step.number, step)).collect();
    let mut has_unknown_settings = false;
    let mut number = 1;
    while let Some((node, ended)) = cluster.steps.get(number - 1).zip(passed.get(&number)) {
        let is = title(node);
        let is_from_format_1 = ended.settings.is_none();
        if ended.title != is && !(is_from_format_1 && had_title(node, &ended.title)) {
            return Err(Error::Changed {
                cluster: cluster.name.clone(),
                number,
                was: ended.title.clone(),
                is,
            });
        }
        if let Some(settings) = &ended.settings
            && *settings != hash_settings(node, cluster)
        {
            return Err(Error::OtherInputs {
                cluster: cluster.name.clone(),
                number,
                is,
            });
        }
        has_unknown_settings |= is_from_format_1;
        number += 1;
    }
    if has_unknown_settings {
        warnings.push(format!(
            "an earlier version of the kitchen ran steps before step {number}, so `--resume` cannot tell whether \
             their settings have changed: test without it if they have"
        ));
    }
    Ok(number)
}

/// Records of format 1 have titles in two earlier forms.
fn had_title(node: &StepNode, stored: &str) -> bool {
    stored == title_of_20f5c1f(node) || stored == title_of_e52765d(node)
}

fn title_of_20f5c1f(node: &StepNode) -> String {
    match (node, &node.options().name) {
        (StepNode::Step(step), Some(name)) if step.form().runs_tests => {
            format!("{} ({name})", step.text)
        }
        (_, Some(name)) => name.clone(),
        (StepNode::Step(step), None) => step.text.clone(),
        (StepNode::Block(block), None) => describe_block(block, title_of_20f5c1f),
    }
}

/// A step with several members had the detail of the first one.
fn title_of_e52765d(node: &StepNode) -> String {
    match node {
        StepNode::Block(block) if block.options.name.is_none() => match block.options.group {
            Some(_) => describe_group(block, TitleUse::Display),
            None => describe_block(block, title_of_e52765d),
        },
        _ => title(node),
    }
}
