//! The converges that each member has had, which a new machine in its place must repeat.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use crate::matrix::{Cluster, Step, StepNode};
use crate::run::mutex::locked;
use crate::state::Ended;

#[derive(Default)]
pub(crate) struct ConvergeLog(Mutex<State>);

#[derive(Default)]
struct State {
    /// The number of the top-level step with which this test began.
    first_step: Option<usize>,
    /// By suite.
    current: HashMap<String, History>,
    by_snapshot: HashMap<String, HashMap<String, History>>,
}

#[derive(Clone, Default)]
struct History {
    /// Whether a step has made the machine, so that earlier commands do not count.
    is_complete: bool,
    converges: Vec<Arc<Step>>,
}

impl History {
    fn restart(&mut self) {
        self.is_complete = true;
        self.converges.clear();
    }

    fn add(&mut self, step: &Arc<Step>) {
        let is_repeated = |last: &Arc<Step>| last.overrides.values == step.overrides.values;
        if step.form().removes_member {
            self.restart();
        } else if step.form().provisions && !self.converges.last().is_some_and(is_repeated) {
            self.converges.push(step.clone());
        }
    }

    /// Adds the steps on `suite` that are sure to have passed if `node` has.
    fn add_planned(&mut self, node: &StepNode, suite: &str) {
        match node {
            _ if node.options().expect_failure => {}
            StepNode::Step(step) if step.is_on(suite) => self.add(step),
            StepNode::Step(_) => {}
            StepNode::Block(block) => {
                let background = block.background().unwrap_or_default();
                for child in background.iter().chain(block.main_steps()) {
                    self.add_planned(child, suite);
                }
            }
        }
    }
}

impl ConvergeLog {
    pub fn test_step_began(&self, path: &[usize]) {
        let mut state = locked(&self.0);
        state.first_step = state.first_step.or(path.first().copied());
    }

    pub fn step_passed(&self, step: &Arc<Step>) {
        if let Some(suite) = &step.suite {
            locked(&self.0)
                .current
                .entry(suite.clone())
                .or_default()
                .add(step);
        }
    }

    pub fn forget(&self, suite: &str) {
        locked(&self.0)
            .current
            .entry(suite.into())
            .or_default()
            .restart();
    }

    pub fn save_snapshot(&self, name: &str) {
        let state = &mut *locked(&self.0);
        state.by_snapshot.insert(name.into(), state.current.clone());
    }

    pub fn restore_snapshot(&self, name: &str) {
        let mut state = locked(&self.0);
        state.current = state.by_snapshot.get(name).cloned().unwrap_or_default();
    }

    /// The converges of earlier commands are taken from the file. `earlier` has the steps that a test
    /// has ended, and is `None` if the machine is not converged.
    pub fn list(
        &self,
        cluster: &Cluster,
        suite: &str,
        earlier: Option<&[Ended]>,
    ) -> Vec<Arc<Step>> {
        let state = locked(&self.0);
        let own = state.current.get(suite).cloned().unwrap_or_default();
        let Some(ended) = earlier.filter(|_| !own.is_complete) else {
            return own.converges;
        };
        let ran_earlier = |number: usize| match state.first_step {
            Some(first) => number < first,
            None => {
                ended.is_empty()
                    || ended
                        .iter()
                        .any(|it| it.number > number || (it.number == number && it.passed))
            }
        };
        let mut history = History::default();
        for (node, _) in cluster.steps.iter().zip(1..).filter(|it| ran_earlier(it.1)) {
            history.add_planned(node, suite);
        }
        for step in &own.converges {
            history.add(step);
        }
        history.converges
    }
}
