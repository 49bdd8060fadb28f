//! What keeps a snapshot from being saved or restored.

use banquet_sdk::{Error, Feature};

use crate::matrix::{Instance, Kind, StepNode};
use crate::plan::context::plugin_context;
use crate::plan::obstacle::Obstacle;
use crate::plan::planner::Planner;
use crate::plan::{Item, Task};

impl Planner<'_> {
    pub(in crate::plan) fn snapshots(&self, task: &Task, found: &mut Vec<Obstacle>) {
        let mut refuse = |error: Error| {
            found.push(Obstacle::new(error.message, error.hints).in_files());
        };
        let mut is_asked = false;
        for item in &task.items {
            match item {
                Item::Step { node, .. } if is_beside_others(node) => refuse(
                    Error::unsupported(
                        "`snapshot` and `restore` stop all members, so nothing can run beside them",
                    )
                    .hint("Move the step out of `concurrent` or `during`."),
                ),
                Item::Step { node, .. } => is_asked |= has_snapshot(node),
                _ => is_asked |= matches!(item, Item::Snapshot(_) | Item::Restore(_)),
            }
        }
        if is_asked && task.subject.is_member() {
            refuse(
                Error::unsupported("a snapshot is of a whole cluster")
                    .hint(format!("Name {}.", task.subject.lock())),
            );
        } else if is_asked
            && let Some(error) = task
                .subject
                .members()
                .iter()
                .find_map(|it| self.lacks_snapshots(it))
        {
            refuse(error);
        }
    }

    fn lacks_snapshots(&self, member: &Instance) -> Option<Error> {
        let driver = self.registry.driver(&member.driver.name).ok()?;
        if driver.snapshots().is_none() {
            return Some(
                Error::unsupported(format!(
                    "driver {} of {} has no snapshots",
                    member.driver.name, member.name
                ))
                .hint("docs/guides/loop.md lists the drivers that have."),
            );
        }
        let cx = plugin_context(self.project, member, Kind::Driver, "");
        driver.lacks(&cx, Feature::Snapshots)
    }
}

fn has_snapshot(node: &StepNode) -> bool {
    node.has(&|step| step.form().stops_all_members)
}

fn is_beside_others(node: &StepNode) -> bool {
    match node {
        StepNode::Step(_) => false,
        StepNode::Block(block) if block.form.is_sequential => {
            block.children.iter().any(is_beside_others)
        }
        StepNode::Block(_) => has_snapshot(node),
    }
}
