//! A plan as data: one task for each cluster or instance.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use super::obstacle::Obstacle;
use super::request::{Command, DestroyPolicy};
use super::title::and_more;
use crate::matrix::{Action, Cluster, Instance, Step, StepNode, WeakPass};
use crate::state::Broken;
use crate::timeline::outline::CommandFacts;

/// What is worked on.
#[derive(Clone, Debug)]
pub enum Subject {
    /// An instance by itself, with no gossip.
    Instance(Arc<Instance>),
    Cluster(Arc<Cluster>),
}

impl Subject {
    pub fn name(&self) -> &str {
        match self {
            Self::Instance(instance) => &instance.name,
            Self::Cluster(cluster) => &cluster.name,
        }
    }

    pub fn members(&self) -> &[Arc<Instance>] {
        match self {
            Self::Instance(instance) => std::slice::from_ref(instance),
            Self::Cluster(cluster) => &cluster.members,
        }
    }

    /// Whether it is one member of a cluster, without the others.
    pub(crate) fn is_member(&self) -> bool {
        matches!(self, Self::Instance(instance) if instance.cluster.is_some())
    }

    /// Under this name one process at a time works on it: an instance is held with its cluster.
    pub fn lock(&self) -> &str {
        match self {
            Self::Instance(instance) => instance.cluster.as_deref().unwrap_or(&instance.name),
            Self::Cluster(cluster) => &cluster.name,
        }
    }
}

/// All that a command will do.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    pub command: Command,
    /// One task a subject, in order. Tasks are independent of each other.
    pub tasks: Vec<Task>,
}

/// The work on one subject: its items run one after another.
#[derive(Clone, Debug)]
pub struct Task {
    /// What is worked on.
    pub subject: Subject,
    /// The cluster that the subject is or belongs to.
    pub cluster: Option<Arc<Cluster>>,
    /// What an earlier run left in force: undone before the items.
    pub left: Vec<Broken>,
    /// The work, in order; the first failure ends it.
    pub items: Vec<Item>,
    /// What happens after the items, however they ended; none for all commands but `test`.
    pub cleanup: Option<DestroyPolicy>,
    /// Whether the run leaves out the first items, as far as they are still valid.
    pub reuse: bool,
    /// What there is to run for each verify.
    pub(crate) tests: HashMap<Verified, FoundTests>,
    /// What a person should know beforehand (`destroy` steps are not run by `verify`).
    pub warnings: Vec<String>,
    /// Why it cannot run.
    pub obstacles: Vec<Obstacle>,
    /// Paths that are missing and may be there in time; each is among the warnings as well.
    pub(crate) doubts: Vec<Obstacle>,
    /// The obstacles by which a plugin refuses its settings, although no file may have their key.
    pub(crate) refused_settings: Vec<Obstacle>,
    /// For each verify, the directory whose tests run and the directories that it hides.
    pub(crate) shadowed: HashMap<Verified, (PathBuf, Vec<PathBuf>)>,
    pub(crate) gaps: Vec<Gap>,
    /// For the steps that must fail, by their paths.
    pub(crate) command_facts: HashMap<Vec<usize>, CommandFacts>,
    /// A line for each host whose system it replaces.
    pub(crate) hosts: Vec<String>,
    /// The weak passes that the plan alone shows. [`Session::plan`](crate::Session::plan) finds them.
    pub weak_passes: Vec<WeakPass>,
    /// Whether it runs as a release gate.
    pub(crate) is_gate: bool,
    /// Whether no warning fails it, unless it is a gate.
    pub(crate) only_warns: bool,
    /// Whether it goes on after steps that passed in an earlier run.
    pub(crate) resumes: bool,
    /// Whether it is the task of `kitchen step`.
    pub(crate) is_single_step: bool,
    /// Whether the faults that `kitchen step` has left in force stay in force.
    pub(crate) keeps_held_faults: bool,
    /// Whether `verify` runs none of the checks that the cluster has.
    pub(crate) omits_all_checks: bool,
    /// Whether it tests a member, in a plan without its cluster.
    pub(crate) omits_cluster: bool,
    /// Caches the test directories of each suite, because finding them visits all `verify` steps.
    pub(super) sought: Arc<Mutex<HashMap<String, Sought>>>,
}

/// Something that a task does not run. Directories are relative to the project, if they are in it.
#[derive(Clone, Debug)]
pub(crate) enum Gap {
    ShadowedTests {
        step: Vec<usize>,
        directory: PathBuf,
        chosen: String,
    },
    UnverifiedTests {
        suite: String,
        directory: PathBuf,
    },
    IgnoredSetting {
        step: Vec<usize>,
        instance: String,
        ignored: &'static str,
        winner: &'static str,
    },
    NotConverged {
        instance: String,
        converge_step: usize,
    },
    IgnoredNegation {
        step: Vec<usize>,
        /// Names the command for the user.
        description: String,
        /// Whether it is a list with `&&`, and not a negated command.
        is_list: bool,
    },
    /// A local check on Windows.
    IgnoredByCmd {
        step: Vec<usize>,
        operator: char,
    },
}

impl Task {
    /// A task without any work.
    pub(super) fn new(subject: Subject, cluster: Option<Arc<Cluster>>) -> Self {
        Self {
            subject,
            cluster,
            left: Vec::new(),
            reuse: false,
            items: Vec::new(),
            cleanup: None,
            tests: HashMap::new(),
            warnings: Vec::new(),
            obstacles: Vec::new(),
            doubts: Vec::new(),
            refused_settings: Vec::new(),
            shadowed: HashMap::new(),
            gaps: Vec::new(),
            command_facts: HashMap::new(),
            hosts: Vec::new(),
            weak_passes: Vec::new(),
            is_gate: false,
            only_warns: false,
            resumes: false,
            is_single_step: false,
            keeps_held_faults: false,
            omits_all_checks: false,
            omits_cluster: false,
            sought: Arc::default(),
        }
    }

    /// Its cluster, unless it works on a single instance.
    pub(crate) fn whole_cluster(&self) -> Option<&Cluster> {
        match &self.subject {
            Subject::Cluster(cluster) => Some(cluster),
            Subject::Instance(_) => None,
        }
    }

    /// The numbered steps that it runs.
    fn steps(&self) -> impl Iterator<Item = (usize, &StepNode)> {
        self.items.iter().filter_map(|item| match item {
            Item::Step { number, node } => Some((*number, node)),
            _ => None,
        })
    }

    /// Calls `visit` with the path, the action, the member and the step of all that it runs, in
    /// order. An action on all members is visited for each of them, without a path and a step.
    pub(super) fn visit_actions<'a>(
        &'a self,
        mut visit: impl FnMut(&[usize], &Action, Option<&'a Arc<Instance>>, Option<&Arc<Step>>),
    ) {
        for item in &self.items {
            match item {
                Item::All { action, members } => {
                    for member in members {
                        visit(&[], action, Some(member), None);
                    }
                }
                Item::Step { number, node } => node.visit(&mut vec![*number], &mut |path, node| {
                    if let StepNode::Step(step) = node {
                        visit(path, &step.action, self.member_of(step), Some(step));
                    }
                }),
                _ => {}
            }
        }
    }

    /// The number of the first step that it runs.
    pub(crate) fn first_step(&self) -> Option<usize> {
        self.steps().next().map(|(number, _)| number)
    }

    /// True for an instance outside of clusters.
    pub(crate) fn runs_all_steps(&self) -> bool {
        let cluster = self.cluster.as_ref();
        cluster.is_none_or(|cluster| self.steps().count() == cluster.steps.len())
    }

    /// Whether anything in it gives a verdict.
    pub fn checks(&self) -> bool {
        self.items.iter().any(|item| match item {
            Item::All { action, .. } => action.form.runs_tests,
            Item::Step { node, .. } => node.checks(),
            _ => false,
        })
    }

    /// Whether a step of it waits for a person.
    pub fn needs_approval(&self) -> bool {
        let is_approval = |step: &Step| step.form().needs_person;
        self.steps().any(|(_, node)| node.has(&is_approval))
    }

    /// Whether the work begins with the end of all that could be broken.
    pub(crate) fn begins_anew(&self) -> bool {
        let all = match &self.cluster {
            Some(cluster) => cluster.members.len(),
            None => self.subject.members().len(),
        };
        matches!(self.items.first(), Some(Item::All { action, members })
            if action.form.removes_member && members.len() >= all)
    }

    /// The word on the command line, if the command of the plan is `command`.
    pub(crate) fn command_word(&self, command: Command) -> &'static str {
        if self.is_single_step {
            "step"
        } else {
            command.word()
        }
    }

    /// The member that `step` acts on.
    pub(crate) fn member_of(&self, step: &Step) -> Option<&Arc<Instance>> {
        self.cluster.as_ref()?.member(step.suite.as_ref()?)
    }

    /// Turns the weak passes that the plan shows into obstacles, if they would fail the run.
    pub(crate) fn refuse_weak_passes(&mut self) {
        let is_gate = self.is_gate;
        let refused: Vec<_> = self
            .weak_passes
            .extract_if(.., |warning| is_gate || warning.fails)
            .collect();
        for warning in refused {
            let node = self
                .cluster
                .as_ref()
                .and_then(|it| it.node_at(&warning.step));
            let mut hints = vec![warning.help];
            if self.cluster.is_some() {
                let place = if node.is_some() { "step" } else { "multisuite" };
                hints.push(format!(
                    "Or write `accept_warnings: [{}]` on the {place}.",
                    warning.code
                ));
            }
            let reason = if warning.fails {
                "a pass would mean nothing"
            } else {
                "a gate allows no weak pass"
            };
            let message = format!("{reason}: warning[{}]: {}", warning.code, warning.message);
            let at = node.and_then(StepNode::origin).cloned();
            self.obstacles
                .push(Obstacle::new(message, hints).in_files_at(at));
        }
    }

    /// Names the members that have no machine.
    pub(crate) fn missing_driver(&self) -> Option<String> {
        let members = self
            .cluster
            .as_ref()
            .map_or(self.subject.members(), |it| &it.members);
        let mut names = members
            .iter()
            .filter(|it| it.has_no_machine())
            .map(|it| &it.name);
        let first = names.next()?;
        let others = and_more(names.count());
        Some(format!(
            "no `driver` is set for {first}{others}: converges, hooks and faults there only pretend"
        ))
    }
}

/// A piece of work.
#[derive(Clone, Debug)]
pub enum Item {
    /// Every member hears of every other, before these exist.
    Gossip(Vec<Arc<Instance>>),
    /// One action on several members at once.
    All {
        action: Action,
        members: Vec<Arc<Instance>>,
    },
    /// Every living member hears the real addresses of all.
    LateGossip,
    /// What earlier runs broke is undone, and reported.
    Heal,
    /// All disks are saved under this name.
    Snapshot(String),
    /// All disks are restored from the snapshot of this name.
    Restore(String),
    /// A step or block of the multisuite. `number` counts the top-level steps from 1.
    Step {
        /// Its number, as `--from` and `--until` take it.
        number: usize,
        node: StepNode,
    },
}

/// What there is to run for one verify, before anything runs.
#[derive(Clone, Debug)]
pub struct FoundTests {
    /// Name of the directory whose tests are run.
    pub name: String,
    /// Each directory with what is in it, for people.
    pub lines: Vec<String>,
    /// The files that are tests.
    pub files: Vec<std::path::PathBuf>,
}

/// What is verified: an instance, by a step or by itself. Steps may be written alike: each is known by
/// its address, which stays as long as its cluster does.
pub(super) type Verified = (String, Option<usize>);

/// Where the tests of a verify are looked for, and whether there must be any.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sought {
    /// Names of directories below `test_base_path`, the one that is preferred first.
    pub names: Vec<String>,
    /// Whether a verify that ran no test has failed, where neither the verifier's settings nor the
    /// command line say so.
    pub required: bool,
    /// Whether the step says that no test is as good as one.
    pub allow_empty: bool,
}
