//! The changes with which `kitchen test --mutate` looks for checks that cannot fail.

use std::sync::Arc;

use banquet_sdk::Power;
use serde::Serialize;

use crate::matrix::{Action, Cluster, Form, Instance, Step, StepNode};
use crate::plan::{DestroyPolicy, Item, Subject, Task};
use crate::registry::Registry;

/// One change to a test. A good test fails with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum Mutation {
    /// A converge is left out. `step` is empty for an instance outside of clusters.
    SkipConverge { suite: String, step: Vec<usize> },
    /// A member is switched off before the numbered step `before_step`.
    SwitchOff { suite: String, before_step: usize },
}

#[derive(Debug, thiserror::Error)]
#[error("driver {0} cannot switch machines off")]
pub struct CannotSwitchOff(String);

impl Mutation {
    /// The mutations of a whole `test`, without those that the file exempts with `mutate: false`.
    pub fn list(task: &Task) -> Vec<Self> {
        let is_eligible = |member: &Instance| !member.service.is_exempt_from_mutation;
        let cluster = match &task.subject {
            Subject::Cluster(cluster) => cluster,
            Subject::Instance(instance) if is_eligible(instance) && instance.provisioner.named => {
                return vec![Self::SkipConverge {
                    suite: instance.suite.clone(),
                    step: Vec::new(),
                }];
            }
            Subject::Instance(_) => return Vec::new(),
        };
        let mut mutations = Vec::new();
        cluster.visit_nodes(&mut |path, node| {
            let is_exempt = (1..=path.len())
                .filter_map(|end| cluster.node_at(&path[..end]))
                .any(|outer| outer.options().is_exempt_from_mutation);
            if let StepNode::Step(step) = node
                && step.form().provisions
                && !(is_exempt || step.checks() || step.options.expect_failure)
                && let Some(member) = step.suite.as_ref().and_then(|suite| cluster.member(suite))
                && is_eligible(member)
                && member.for_step(step).provisioner.named
            {
                mutations.push(Self::SkipConverge {
                    suite: member.suite.clone(),
                    step: path.to_vec(),
                });
            }
        });
        for member in cluster.members.iter().filter(|member| is_eligible(member)) {
            let before_step = first_check_after_setup(cluster, &member.suite);
            mutations.push(Self::SwitchOff {
                suite: member.suite.clone(),
                before_step,
            });
        }
        mutations
    }

    /// The changed test, which always destroys its machines.
    pub fn apply(&self, task: &Task, registry: &Registry) -> Result<Task, CannotSwitchOff> {
        let mut task = task.clone();
        task.cleanup = Some(DestroyPolicy::Always);
        task.reuse = false;
        match self {
            Self::SkipConverge { step, .. } => {
                task.items.retain(
                    |item| !matches!(item, Item::All { action, .. } if action.form.provisions),
                );
                for item in &mut task.items {
                    if let Item::Step { number, node } = item
                        && step.first() == Some(number)
                    {
                        *node = without_step(node, &step[1..]);
                    }
                }
            }
            Self::SwitchOff { suite, before_step } => {
                let node = switch_off_step(&task, suite, registry)?;
                let is_later = |item: &Item| matches!(item, Item::Step { number, .. } if number >= before_step);
                let index = task
                    .items
                    .iter()
                    .position(is_later)
                    .unwrap_or(task.items.len());
                task.items.insert(
                    index,
                    Item::Step {
                        number: *before_step,
                        node,
                    },
                );
            }
        }
        Ok(task)
    }
}

/// The first numbered step with a check after the member's first converge, or after its creation.
fn first_check_after_setup(cluster: &Cluster, suite: &str) -> usize {
    let position = |is_wanted: fn(&Form) -> bool| {
        let is_setup = |step: &Step| step.is_on(suite) && is_wanted(step.form());
        cluster.steps.iter().position(|node| node.has(&is_setup))
    };
    let start = position(|form| form.provisions)
        .or_else(|| position(|form| form.adds_member))
        .map_or(0, |index| index + 1);
    let check = cluster.steps[start..].iter().position(StepNode::checks);
    check.map_or(cluster.steps.len(), |offset| start + offset) + 1
}

fn switch_off_step(
    task: &Task,
    suite: &str,
    registry: &Registry,
) -> Result<StepNode, CannotSwitchOff> {
    let member = task
        .subject
        .members()
        .iter()
        .find(|member| member.suite == suite);
    let name = member.map_or("", |member| &member.driver.name);
    let supported = registry
        .driver(name)
        .map(|driver| driver.power_actions())
        .unwrap_or_default();
    let power = [Power::Kill, Power::Stop]
        .into_iter()
        .find(|power| supported.contains(power));
    let power = power.ok_or_else(|| CannotSwitchOff(name.into()))?;
    let action = Action::switch_off(power);
    Ok(StepNode::Step(Arc::new(Step {
        groups: vec![vec![suite.into()]],
        ..Step::new(format!("{} {suite}", action.form.word), action)
    })))
}

/// Replaces the step at `path` below `node` by one that does nothing, so that all numbers stay.
fn without_step(node: &StepNode, path: &[usize]) -> StepNode {
    let (StepNode::Block(block), [number, rest @ ..]) = (node, path) else {
        return StepNode::Step(Arc::new(Step::new("converge left out", Action::idle())));
    };
    let mut position = 0;
    block.map_children(|child| {
        position += 1;
        if position == *number {
            without_step(child, rest)
        } else {
            child.clone()
        }
    })
}

impl Task {
    /// The same work on machines whose names end with `suffix`, so that it can run beside this task.
    #[must_use]
    pub fn with_name_suffix(&self, suffix: &str) -> Self {
        let rename = |instance: &Arc<Instance>| {
            Arc::new(Instance {
                name: format!("{}{suffix}", instance.name),
                cluster: instance
                    .cluster
                    .as_ref()
                    .map(|name| format!("{name}{suffix}")),
                ..Instance::clone(instance)
            })
        };
        let mut task = self.clone();
        task.cluster = self.cluster.as_ref().map(|cluster| {
            Arc::new(Cluster {
                name: format!("{}{suffix}", cluster.name),
                members: cluster.members.iter().map(rename).collect(),
                ..Cluster::clone(cluster)
            })
        });
        task.subject = match (&self.subject, &task.cluster) {
            (Subject::Instance(instance), _) => Subject::Instance(rename(instance)),
            (Subject::Cluster(original), renamed) => {
                Subject::Cluster(renamed.as_ref().unwrap_or(original).clone())
            }
        };
        for item in &mut task.items {
            if let Item::Gossip(members) | Item::All { members, .. } = item {
                *members = members.iter().map(rename).collect();
            }
        }
        task
    }
}
