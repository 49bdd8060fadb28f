//! The task of `kitchen step`: one step that is not in the configuration, on machines that exist.

use std::sync::Arc;

use crate::matrix::{Cluster, StepNode};
use crate::plan::obstacle::Obstacle;
use crate::plan::planner::Planner;
use crate::plan::request::Command;
use crate::plan::task::{Plan, Subject};
use crate::plan::{Item, Task};

/// The command under whose rules a single step runs: it neither creates machines nor demands a test.
const COMMAND: Command = Command::Setup;

impl Planner<'_> {
    /// The plan for `node` on `cluster`, which must have been created.
    pub(crate) fn plan_single_step(&self, cluster: &Cluster, node: StepNode) -> Plan {
        let mut task = self.single_step(cluster, node);
        let mut members = cluster.members.iter();
        if task.obstacles.is_empty() && !members.any(|it| self.facts.exists(&it.name)) {
            task.obstacles.push(Obstacle::new(
                format!("no member of {} has been created", cluster.name),
                vec![format!("Run `kitchen converge {}` first.", cluster.name)],
            ));
        }
        Plan {
            command: COMMAND,
            tasks: vec![task],
        }
    }

    /// The task that runs `node`. It is added behind the steps of `cluster`, because those decide
    /// which ports are forwarded and which members have a service.
    pub(crate) fn single_step(&self, cluster: &Cluster, node: StepNode) -> Task {
        let cluster = Arc::new(cluster.with_step(node.clone()));
        let number = cluster.steps.len();
        let mut task = Task::new(Subject::Cluster(cluster.clone()), Some(cluster));
        task.items.push(Item::Step { number, node });
        task.is_single_step = true;
        task.keeps_held_faults = true;
        self.look_for_tests(&mut task);
        self.check(&mut task, COMMAND);
        task
    }
}
