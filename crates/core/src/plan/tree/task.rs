//! The work on one cluster or instance, with typed steps.

use std::collections::HashMap;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex};

use super::cluster::{Cluster, ServiceSteps};
use super::node::{Action, StepNode};
use super::table::StepTable;
use crate::matrix::Instance;
use crate::plan::task as released;

pub(crate) struct Task {
    pub cluster: Option<Arc<Cluster>>,
    pub items: Vec<Item>,
    pub services: Arc<ServiceSteps>,
    pub table: &'static StepTable,
    /// Caches the test directories of each suite, because finding them visits all `verify` steps.
    pub(in crate::plan) sought: Mutex<HashMap<String, released::Sought>>,
    /// It gets its `items` only when the planner has finished.
    pub released: released::Task,
}

/// A [`released::Item`] with typed steps.
pub(crate) enum Item {
    Gossip(Vec<Arc<Instance>>),
    All {
        action: Action,
        members: Vec<Arc<Instance>>,
    },
    LateGossip,
    Heal,
    Snapshot(String),
    Restore(String),
    Step {
        number: usize,
        node: StepNode,
    },
}

impl Deref for Task {
    type Target = released::Task;

    fn deref(&self) -> &released::Task {
        &self.released
    }
}

impl DerefMut for Task {
    fn deref_mut(&mut self) -> &mut released::Task {
        &mut self.released
    }
}

impl Task {
    /// A task without any work.
    pub fn new(
        table: &'static StepTable,
        subject: released::Subject,
        cluster: Option<Arc<Cluster>>,
    ) -> Self {
        let services = match &cluster {
            Some(cluster) => cluster.services.clone(),
            None => Arc::new(ServiceSteps::read(table, subject.members())),
        };
        let released_cluster = cluster.as_ref().map(|cluster| cluster.released.clone());
        Self {
            cluster,
            items: Vec::new(),
            services,
            table,
            sought: Mutex::default(),
            released: released::Task::new(table, subject, released_cluster),
        }
    }

    /// Its cluster, unless it works on a single instance.
    pub fn whole_cluster(&self) -> Option<&Cluster> {
        match self.subject {
            released::Subject::Cluster(_) => self.cluster.as_deref(),
            released::Subject::Instance(_) => None,
        }
    }

    /// The number of the first step that it runs.
    pub fn first_step(&self) -> Option<usize> {
        self.items.iter().find_map(|item| match item {
            Item::Step { number, .. } => Some(*number),
            _ => None,
        })
    }

    /// True for an instance outside of clusters.
    pub fn runs_all_steps(&self) -> bool {
        let steps = self
            .items
            .iter()
            .filter(|item| matches!(item, Item::Step { .. }));
        self.cluster
            .as_ref()
            .is_none_or(|cluster| steps.count() == cluster.steps.len())
    }

    /// Whether anything in it gives a verdict.
    pub fn checks(&self) -> bool {
        self.items.iter().any(|item| match item {
            Item::All { action, .. } => action.form.runs_tests,
            Item::Step { node, .. } => node.checks(),
            _ => false,
        })
    }

    /// Whether the work begins with the end of all that could be broken.
    pub fn begins_anew(&self) -> bool {
        let all = match &self.cluster {
            Some(cluster) => cluster.members.len(),
            None => self.subject.members().len(),
        };
        matches!(self.items.first(), Some(Item::All { action, members })
            if action.form.removes_member && members.len() >= all)
    }
}
