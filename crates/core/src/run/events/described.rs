//! A task as events report it before anything happens: its members, its steps, what its plan has.

use std::collections::HashMap;

use crate::event::{EventKind, Planned};
use crate::matrix::{Cluster, StepNode, phases};
use crate::plan::title::{case, title};
use crate::plan::{Item, Subject, Task};

/// Name of the platform that a subject is on.
pub(crate) fn platform(subject: &Subject) -> &str {
    match subject {
        Subject::Instance(instance) => &instance.platform,
        Subject::Cluster(cluster) => &cluster.platform,
    }
}

/// Work on the subject of `task` begins, by the command `command`.
pub(crate) fn subject(task: &Task, command: &str) -> EventKind {
    let members = || task.subject.members().iter();
    let (cluster, suite, combination) = match &task.subject {
        Subject::Cluster(cluster) => (true, &cluster.multisuite, cluster.placement.choices.clone()),
        Subject::Instance(instance) => (false, &instance.suite, Vec::new()),
    };
    EventKind::SubjectStarted {
        subject: task.subject.name().into(),
        command: command.into(),
        members: members().map(|member| member.name.clone()).collect(),
        suites: members().map(|member| member.suite.clone()).collect(),
        cluster,
        suite: suite.clone(),
        platform: platform(&task.subject).into(),
        combination,
        steps: task.whole_cluster().map(planned).unwrap_or_default(),
        items: task.items.iter().map(item).collect(),
    }
}

fn item(item: &Item) -> String {
    match item {
        Item::Gossip(_) => phases::GOSSIP.into(),
        Item::All { action, .. } => action.form.word.into(),
        Item::LateGossip => phases::LATE_GOSSIP.into(),
        Item::Snapshot(_) => phases::SNAPSHOT.into(),
        Item::Restore(_) => phases::RESTORE.into(),
        Item::Heal => phases::HEAL.into(),
        Item::Step { number, .. } => number.to_string(),
    }
}

/// All steps of a cluster, each block before the steps in it.
fn planned(cluster: &Cluster) -> Vec<Planned> {
    let mut all = Vec::new();
    cluster.visit_nodes(&mut |path, node| all.push(describe(cluster, node, path)));
    let mut known = HashMap::new();
    for planned in &mut all {
        let (member, name) = (planned.instance.clone(), planned.case.clone());
        let equal: &mut usize = known.entry((member, name)).or_default();
        *equal += 1;
        if *equal > 1 {
            planned.case = format!("{} ({equal})", planned.case);
        }
    }
    all
}

fn describe(cluster: &Cluster, node: &StepNode, step: &[usize]) -> Planned {
    let (suite, checks) = match node {
        StepNode::Step(step) => (step.suite.as_ref(), step.checks()),
        StepNode::Block(block) => (None, block.options.expect_failure),
    };
    let member = suite.and_then(|suite| cluster.member(suite));
    Planned {
        step: step.to_vec(),
        title: title(node),
        case: case(node),
        word: node.word().into(),
        action: node.form().word.into(),
        checks,
        expects_failure: node.options().expect_failure,
        instance: member.map(|member| member.name.clone()),
    }
}
