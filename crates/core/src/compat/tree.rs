//! Converts released plans to typed ones, and back.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use serde_json::Value;

use super::actions::{decode_action, decode_shape};
use super::carrier::{CARRIER, carried_block};
use super::stored::read_fault;
use crate::matrix::{Action, Block, Part, Step, StepNode};
use crate::plan::tree::{self, ClusterReader, StepTable};
use crate::plan::{Command, Item, Plan, Task};
use crate::run;

pub(crate) static TABLE: LazyLock<StepTable> = LazyLock::new(|| StepTable {
    destroy: read_with_keys(&Action::Destroy, None),
    create: read_with_keys(&Action::Create, None),
    converge: read_with_keys(&Action::Converge, None),
    setup: read_with_keys(&Action::Setup, None),
    verify: read_with_keys(&Action::Verify, None),
    idle: read_with_keys(&Action::Sleep(Duration::ZERO), None),
    read_action,
    read_step,
    read_node,
    keep_children,
});

fn read_with_keys(action: &Action, keys: Option<&Value>) -> tree::Action {
    tree::Action::new(action.form(), action.kind(), decode_action(action, keys))
}

fn read_action(step: &Step) -> tree::Action {
    read_with_keys(&step.action, step.overrides.values.get(CARRIER))
}

fn read_step(released: Arc<Step>) -> tree::Step {
    let action = read_action(&released);
    tree::Step { action, released }
}

pub(crate) fn read_node(node: &StepNode) -> tree::StepNode {
    match node {
        StepNode::Step(step) => tree::StepNode::Step(Arc::new(read_step(step.clone()))),
        StepNode::Block(block) => {
            let children = block.shape.children();
            let children = children.filter(|child| carried_block(child).is_none());
            read_block(block.clone(), children.map(read_node).collect())
        }
    }
}

fn read_block(released: Arc<Block>, children: Vec<tree::StepNode>) -> tree::StepNode {
    let kind = released.shape.kind();
    let carried = released.shape.children().find_map(carried_block);
    let (form, executor) = carried.unwrap_or_else(|| (kind.form(), decode_shape(&released.shape)));
    let shape = tree::Shape::new(form, kind, executor, children);
    tree::StepNode::Block(Arc::new(tree::Block { shape, released }))
}

fn keep_children(
    block: &tree::Block,
    children: Vec<Option<tree::StepNode>>,
    part: Option<Part>,
) -> Option<tree::StepNode> {
    let mut remaining = children.iter();
    let shape = block.released.shape.filtered(&mut |child| {
        if carried_block(child).is_some() {
            return Some(child.clone());
        }
        Some(remaining.next()?.as_ref()?.to_released())
    })?;
    let released = Block {
        shape,
        part,
        options: block.options.clone(),
        origin: block.origin.clone(),
    };
    let children: Vec<_> = children.into_iter().flatten().collect();
    (!children.is_empty()).then(|| read_block(Arc::new(released), children))
}

pub(crate) fn read_plan(plan: Plan) -> run::Plan {
    let mut clusters = ClusterReader::new(&TABLE);
    let tasks = plan.tasks.into_iter();
    run::Plan {
        command: plan.command,
        read_fault,
        tasks: tasks
            .map(|task| read_with_clusters(task, &mut clusters))
            .collect(),
    }
}

pub(super) fn read_task(task: &Task) -> tree::Task {
    read_with_clusters(task.clone(), &mut ClusterReader::new(&TABLE))
}

fn read_with_clusters(released: Task, clusters: &mut ClusterReader) -> tree::Task {
    let cluster = released
        .cluster
        .as_ref()
        .map(|cluster| clusters.read(cluster));
    let mut task = tree::Task::new(&TABLE, released.subject.clone(), cluster);
    for item in &released.items {
        task.items
            .push(read_item(item.clone(), task.cluster.as_deref()));
    }
    task.released = released;
    task
}

fn read_item(item: Item, cluster: Option<&tree::Cluster>) -> tree::Item {
    match item {
        Item::Gossip(members) => tree::Item::Gossip(members),
        Item::All { action, members } => tree::Item::All {
            action: read_with_keys(&action, None),
            members,
        },
        Item::LateGossip => tree::Item::LateGossip,
        Item::Heal => tree::Item::Heal,
        Item::Snapshot(name) => tree::Item::Snapshot(name),
        Item::Restore(name) => tree::Item::Restore(name),
        Item::Step { number, node } => {
            let node = match cluster.and_then(|cluster| cluster.node_at(&[number])) {
                Some(known) if is_unedited(known, &node) => known.clone(),
                _ => read_node(&node),
            };
            tree::Item::Step { number, node }
        }
    }
}

fn is_unedited(known: &tree::StepNode, node: &StepNode) -> bool {
    match (known, node) {
        (tree::StepNode::Step(known), StepNode::Step(step)) => Arc::ptr_eq(&known.released, step),
        (tree::StepNode::Block(known), StepNode::Block(block)) => {
            Arc::ptr_eq(&known.released, block)
        }
        _ => false,
    }
}

/// The released form of tasks that the planner has made.
pub(crate) fn write_plan(command: Command, tasks: Vec<tree::Task>) -> Plan {
    let write_task = |task: tree::Task| Task {
        items: task.items.into_iter().map(write_item).collect(),
        ..task.released
    };
    let tasks = tasks.into_iter().map(write_task).collect();
    Plan { command, tasks }
}

fn write_item(item: tree::Item) -> Item {
    use Action::{Converge, Create, Destroy, Setup, Verify};
    match item {
        tree::Item::Gossip(members) => Item::Gossip(members),
        tree::Item::All { action, members } => {
            let action = [Destroy, Create, Converge, Setup, Verify]
                .into_iter()
                .find(|released| released.kind() == action.kind)
                .expect("the planner has only the actions of the table");
            Item::All { action, members }
        }
        tree::Item::LateGossip => Item::LateGossip,
        tree::Item::Heal => Item::Heal,
        tree::Item::Snapshot(name) => Item::Snapshot(name),
        tree::Item::Restore(name) => Item::Restore(name),
        tree::Item::Step { number, node } => Item::Step {
            number,
            node: node.to_released(),
        },
    }
}
