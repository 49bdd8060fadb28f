//! What is found in a cluster by the name of a suite, without a search through all members or steps.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, OnceLock};

use indexmap::IndexSet;

use super::instance::Instance;
use super::step::{Step, StepNode, each};

/// Made when it is first asked for: members and steps are complete then.
#[derive(Clone, Debug, Default)]
pub struct BySuite {
    found: OnceLock<Found>,
    /// The multisuites that the cluster inherits from, the nearest first.
    ancestors: Vec<Arc<Ancestor>>,
}

/// A multisuite that a cluster inherits steps from.
#[derive(Debug)]
struct Ancestor {
    multisuite: String,
    /// The addresses of its `verify` steps, which it shares with the cluster.
    verifies: HashSet<usize>,
}

/// Members by their index, and the steps that verify them.
#[derive(Clone, Debug, Default)]
pub(in crate::matrix) struct Found {
    pub members: HashMap<String, usize>,
    pub verifies: HashMap<String, Vec<Arc<Step>>>,
    /// The suites of the members, and the roles that any of them has, each once.
    pub suites: Arc<Vec<String>>,
    pub roles: Arc<Vec<String>>,
    pub has_outputs: bool,
}

impl BySuite {
    /// For a cluster that extends the cluster of `multisuite`, which has this index and `steps`.
    pub(in crate::matrix) fn for_child(&self, multisuite: &str, steps: &[StepNode]) -> Self {
        let mut verifies = HashSet::new();
        for node in steps {
            each(node, &mut |step| {
                if step.form().runs_tests {
                    verifies.insert(Arc::as_ptr(step).addr());
                }
            });
        }
        let parent = Arc::new(Ancestor {
            multisuite: multisuite.to_owned(),
            verifies,
        });
        Self {
            found: OnceLock::new(),
            ancestors: [&[parent], &self.ancestors[..]].concat(),
        }
    }

    /// For the same cluster with other steps.
    pub(in crate::matrix) fn without_index(&self) -> Self {
        Self {
            found: OnceLock::new(),
            ancestors: self.ancestors.clone(),
        }
    }

    /// The multisuite that has `step` as its own, then those that it inherits from. `own` is the
    /// multisuite of the cluster, and the owner of any step that is not an inherited `verify`.
    pub(in crate::matrix) fn lineage<'a>(
        &'a self,
        own: &'a String,
        step: Option<&Step>,
    ) -> Vec<&'a String> {
        let address = step.map(|step| std::ptr::from_ref(step).addr());
        let has_step = |it: &&Arc<Ancestor>| address.is_some_and(|at| it.verifies.contains(&at));
        let heirs = self.ancestors.iter().take_while(has_step).count();
        let ancestors = self.ancestors.iter().map(|it| &it.multisuite);
        [own].into_iter().chain(ancestors).skip(heirs).collect()
    }

    pub(in crate::matrix) fn of(&self, members: &[Arc<Instance>], steps: &[StepNode]) -> &Found {
        self.found.get_or_init(|| {
            let roles: IndexSet<&String> = members.iter().flat_map(|it| &it.roles).collect();
            let suites: Vec<String> = members.iter().map(|it| it.suite.clone()).collect();
            let mut found = Found {
                suites: Arc::new(suites),
                roles: Arc::new(roles.into_iter().cloned().collect()),
                has_outputs: members.iter().any(|it| it.driver.section.has_outputs()),
                ..Found::default()
            };
            for (index, member) in members.iter().enumerate() {
                found.members.entry(member.suite.clone()).or_insert(index);
            }
            for node in steps {
                each(node, &mut |step| {
                    if step.form().runs_tests
                        && let Some(suite) = &step.suite
                    {
                        let verifies = found.verifies.entry(suite.clone()).or_default();
                        verifies.push(step.clone());
                    }
                });
            }
            found
        })
    }
}
