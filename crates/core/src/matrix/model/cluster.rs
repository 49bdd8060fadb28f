//! One multisuite on one platform or combination of platforms, and all that a configuration describes.

use std::collections::HashMap;
use std::sync::Arc;

use banquet_sdk::{Origin, Section};

use super::by_suite::{BySuite, Found};
use super::instance::Instance;
use super::omissions::Omission;
use super::replicas::Replicas;
use super::step::{Step, StepNode};
use super::time_limit::TimeLimit;
use super::weak_pass::{ACCEPT_KEY, WarningCode};
use crate::config::Problem;
use crate::matrix::keeping::Keeping;
use crate::matrix::placement::Placement;

/// One multisuite on one platform, or on one combination of platforms.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// `<multisuite>-<platform>` by the same name rules as an instance.
    pub name: String,
    /// The multisuite that makes this cluster (`shop` of `shop-debian-12`).
    pub multisuite: String,
    /// The platform (`centos-7`), or the combination (`server-centos-7-client-debian-12`).
    pub platform: String,
    pub(crate) placement: Arc<Placement>,
    /// The members, one a suite, in the order in which the steps first name them.
    pub members: Vec<Arc<Instance>>,
    /// The steps that apply to this platform, in order.
    pub steps: Vec<StepNode>,
    /// Settings of the multisuite itself (`create: {retries, recover}`, …).
    pub settings: Arc<Section>,
    /// Where the multisuite is written.
    pub origin: Option<Origin>,
    /// What is found by the name of a suite.
    pub by_suite: BySuite,
    /// Those of the key `explore`, or else the members with similar names.
    pub(crate) replicas: Replicas,
}

impl Cluster {
    /// The step or block at `path`, whose numbers count from 1.
    pub(crate) fn node_at(&self, path: &[usize]) -> Option<&StepNode> {
        let (first, rest) = path.split_first()?;
        rest.iter().try_fold(
            self.steps.get(first.checked_sub(1)?)?,
            |node, number| match node {
                StepNode::Block(block) => block.children.get(number.checked_sub(1)?),
                StepNode::Step(_) => None,
            },
        )
    }

    /// Calls `visitor` with the path of each block and step, in order.
    pub(crate) fn visit_nodes(&self, visitor: &mut dyn FnMut(&[usize], &StepNode)) {
        for (node, number) in self.steps.iter().zip(1..) {
            node.visit(&mut vec![number], visitor);
        }
    }

    /// Whether the step at `path`, a block around it or the multisuite accepts this warning.
    pub fn accepts(&self, code: WarningCode, path: &[usize]) -> bool {
        let listed = self
            .settings
            .values
            .get(ACCEPT_KEY)
            .map(ToString::to_string)
            .unwrap_or_default();
        let mut nodes = (1..=path.len()).filter_map(|end| self.node_at(&path[..end]));
        listed
            .split(['"', ' ', ','])
            .any(|name| name == code.name())
            || nodes.any(|node| node.options().accepted_warnings.contains(&code))
    }

    /// The verifies in the first `count` steps that should still pass after them: those that need no
    /// fault, and that no later converge has outdated.
    pub(crate) fn lasting_verifies(&self, count: usize) -> Vec<Arc<Step>> {
        let mut verifies: Vec<Arc<Step>> = Vec::new();
        let nodes = self.steps.iter().take(count);
        for node in nodes.take_while(|node| !node.has(&Step::disturbs)) {
            let must_pass = !node
                .all_options()
                .iter()
                .any(|it| it.expect_failure || it.allow_failure);
            super::step::each(node, &mut |step| {
                if step.form().provisions && !step.options.idempotent {
                    verifies.retain(|it| it.suite != step.suite);
                } else if step.form().runs_tests && must_pass && !step.chooses_members() {
                    verifies.push(step.clone());
                }
            });
        }
        verifies
    }

    /// A copy with `node` behind the last step.
    pub(crate) fn with_step(&self, node: StepNode) -> Self {
        let mut cluster = self.clone();
        cluster.steps.push(node);
        cluster.by_suite = self.by_suite.without_index();
        cluster
    }

    fn index(&self) -> &Found {
        self.by_suite.of(&self.members, &self.steps)
    }

    /// The member of suite `suite`.
    pub fn member(&self, suite: &str) -> Option<&Arc<Instance>> {
        let index = self.index().members.get(suite);
        index.and_then(|index| self.members.get(*index))
    }

    /// The suites of the members, in order, and the roles that any of them has.
    pub fn names(&self) -> (Arc<Vec<String>>, Arc<Vec<String>>) {
        let found = self.index();
        (found.suites.clone(), found.roles.clone())
    }

    /// Whether the driver of any member has values for `{{outputs.NAME}}`.
    pub(crate) fn has_outputs(&self) -> bool {
        self.index().has_outputs
    }

    /// The multisuites whose tests the `verify` step looks for: the one in which it is written, then
    /// those that this one extends. Without a step, those of the whole cluster.
    pub(crate) fn multisuites_of(&self, step: Option<&Step>) -> Vec<&String> {
        self.by_suite.lineage(&self.multisuite, step)
    }

    /// The steps that verify the member of suite `suite`, in order.
    pub(crate) fn verifies(&self, suite: &str) -> &[Arc<Step>] {
        let steps = self.index().verifies.get(suite);
        steps.map_or(&[], Vec::as_slice)
    }
}

/// Everything that a configuration describes, in its order.
#[derive(Clone, Debug, Default)]
pub struct Matrix {
    /// Suites × platforms, suite-major, then the clusters' own copies of suites.
    pub instances: Vec<Arc<Instance>>,
    /// Multisuites × platforms, multisuite-major.
    pub clusters: Vec<Arc<Cluster>>,
    /// Names that two instances share. Commands that only read report them; all others must fail
    /// with them, because the two would share one state. Always empty where there are clusters:
    /// there they are errors.
    pub conflicts: Vec<Problem>,
    /// What is known to fail or to test nothing: commands that make machines must fail with it, and
    /// those that only read do not.
    pub refusals: Vec<Problem>,
    /// What is odd but does not stop anything.
    pub warnings: Vec<Problem>,
    /// How long a driver may take to destroy a machine, where the configuration says.
    pub(crate) destroy_limit: Option<TimeLimit>,
    /// What is kept from run to run.
    pub(crate) keeping: Keeping,
    /// `kitchen: {gate: true}`.
    pub gate: bool,
    /// What each cluster leaves out, by its name.
    pub(crate) omissions: HashMap<String, Vec<Omission>>,
}
