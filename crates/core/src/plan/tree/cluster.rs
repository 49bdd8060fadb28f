//! The typed steps of a cluster, and those in the `start` and `ready` of its suites.

use std::collections::HashMap;
use std::ops::Deref;
use std::sync::Arc;

use super::node::{Step, StepNode};
use super::table::StepTable;
use crate::matrix::{self, Instance};

pub(crate) struct Cluster {
    pub steps: Vec<StepNode>,
    pub services: Arc<ServiceSteps>,
    pub table: &'static StepTable,
    pub released: Arc<matrix::Cluster>,
}

impl Deref for Cluster {
    type Target = matrix::Cluster;

    fn deref(&self) -> &matrix::Cluster {
        &self.released
    }
}

impl Cluster {
    pub fn read(table: &'static StepTable, released: &Arc<matrix::Cluster>) -> Arc<Self> {
        Arc::new(Self {
            steps: released.steps.iter().map(table.read_node).collect(),
            services: Arc::new(ServiceSteps::read(table, &released.members)),
            table,
            released: released.clone(),
        })
    }

    /// The step or block at `path`, whose numbers count from 1.
    pub fn node_at(&self, path: &[usize]) -> Option<&StepNode> {
        let (first, rest) = path.split_first()?;
        let mut node = self.steps.get(first.checked_sub(1)?)?;
        for number in rest {
            let StepNode::Block(block) = node else {
                return None;
            };
            node = block.shape.children.get(number.checked_sub(1)?)?;
        }
        Some(node)
    }

    /// Calls `visitor` with the path of each block and step, in order.
    pub fn visit_nodes(&self, visitor: &mut dyn FnMut(&[usize], &StepNode)) {
        for (node, number) in self.steps.iter().zip(1..) {
            node.visit(&mut vec![number], visitor);
        }
    }
}

/// Reads each cluster once, although each of its members can have a task.
pub(crate) struct ClusterReader {
    table: &'static StepTable,
    known: HashMap<*const matrix::Cluster, Arc<Cluster>>,
}

impl ClusterReader {
    pub fn new(table: &'static StepTable) -> Self {
        let known = HashMap::new();
        Self { table, known }
    }

    pub fn read(&mut self, released: &Arc<matrix::Cluster>) -> Arc<Cluster> {
        let entry = self.known.entry(Arc::as_ptr(released));
        Arc::clone(entry.or_insert_with(|| Cluster::read(self.table, released)))
    }
}

/// The `start` and `ready` steps, by the name of their suite.
#[derive(Default)]
pub(crate) struct ServiceSteps {
    start: HashMap<String, Vec<Step>>,
    ready: HashMap<String, Step>,
}

impl ServiceSteps {
    pub(super) fn read(table: &StepTable, members: &[Arc<Instance>]) -> Self {
        let read = |step: &matrix::Step| (table.read_step)(Arc::new(step.clone()));
        let mut steps = Self::default();
        for member in members {
            for step in &member.service.start {
                let commands = steps.start.entry(member.suite.clone()).or_default();
                commands.push(read(step));
            }
            if let Some(step) = &member.service.ready {
                steps.ready.insert(member.suite.clone(), read(step));
            }
        }
        steps
    }

    pub fn start(&self, member: &Instance) -> &[Step] {
        self.start.get(&member.suite).map_or(&[], Vec::as_slice)
    }

    pub fn ready(&self, member: &Instance) -> Option<&Step> {
        self.ready.get(&member.suite)
    }
}
