//! The steps of a multisuite, as written.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Origin, Section};

pub use super::action::{Action, Condition, Expect};
use super::fault::Choice;
use super::kind::Kind;
pub use super::time_limit::TimeLimit;
use super::weak_pass::WarningCode;
use crate::matrix::steps::form::Effect;

/// A step or a block of steps.
#[derive(Clone, Debug)]
pub enum StepNode {
    /// A single step.
    Step(Arc<Step>),
    /// Steps that belong together.
    Block(Arc<Block>),
}

impl StepNode {
    pub fn options(&self) -> &StepOptions {
        match self {
            Self::Step(step) => &step.options,
            Self::Block(block) => &block.options,
        }
    }

    pub fn origin(&self) -> Option<&Origin> {
        match self {
            Self::Step(step) => step.origin.as_ref(),
            Self::Block(block) => block.origin.as_ref(),
        }
    }

    /// Calls `visitor` with this node, whose path is `path`, and with each node in it.
    pub fn visit(&self, path: &mut Vec<usize>, visitor: &mut dyn FnMut(&[usize], &Self)) {
        visitor(path, self);
        if let Self::Block(block) = self {
            for (index, child) in block.shape.children().enumerate() {
                path.push(block.number(index));
                child.visit(path, visitor);
                path.pop();
            }
        }
    }

    /// Its options, and those of all blocks and steps in it.
    pub fn all_options(&self) -> Vec<&StepOptions> {
        match self {
            Self::Step(step) => vec![&step.options],
            Self::Block(block) => std::iter::once(&block.options)
                .chain(block.shape.children().flat_map(Self::all_options))
                .collect(),
        }
    }

    /// Whether the end of it, or of a step in it, says whether something holds.
    pub fn checks(&self) -> bool {
        self.has(&Step::checks)
    }

    /// Whether it is a step that is `wanted`, or has one at any depth.
    pub fn has(&self, wanted: &impl Fn(&Step) -> bool) -> bool {
        match self {
            Self::Step(step) => wanted(step),
            Self::Block(block) => block.shape.children().any(|node| node.has(wanted)),
        }
    }
}

/// Steps that belong together.
#[derive(Clone, Debug)]
pub struct Block {
    /// `name`, `timeout`, `retries`, … of the block itself.
    pub options: StepOptions,
    /// What runs, and in which order.
    pub shape: Shape,
    /// What a command leaves out of it; none where all of it is run.
    pub part: Option<Part>,
    /// Where it is written.
    pub origin: Option<Origin>,
}

/// The part of a block that a command runs: `verify` runs its `verify` steps alone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Part {
    /// What a person calls the whole block.
    pub title: String,
    /// The place of each child in the block as it is written, counted from 1; in the order of
    /// [`Shape::children`].
    pub numbers: Vec<usize>,
    /// The steps that are left out, as a person calls them, those of inner blocks included.
    pub left_out: Vec<String>,
}

impl Block {
    /// The place of the child at `index`, which counts from 0, in the block as it is written.
    pub fn number(&self, index: usize) -> usize {
        let numbers = self.part.as_ref().map(|part| &part.numbers[..]);
        let number = numbers.and_then(|numbers| numbers.get(index).copied());
        number.unwrap_or(index + 1)
    }

    /// A copy with what `change` makes of each child.
    pub(crate) fn map_children(&self, mut change: impl FnMut(&StepNode) -> StepNode) -> StepNode {
        let mut block = self.clone();
        block.shape = self
            .shape
            .filtered(&mut |child| Some(change(child)))
            .unwrap_or(block.shape);
        StepNode::Block(Arc::new(block))
    }

    /// The steps that are left out of it; none where all of it is run.
    pub fn left_out(&self) -> &[String] {
        self.part.as_ref().map_or(&[], |part| &part.left_out)
    }
}

/// How the steps of a block run.
#[derive(Clone, Debug)]
pub enum Shape {
    /// All at once; ends when all have ended.
    Concurrent(Vec<StepNode>),
    /// One after another; ends at the first failure.
    Sequence(Vec<StepNode>),
    /// `beside` runs while `steps` run one after another, and is ended with them.
    During {
        /// A heartbeat, or any steps.
        beside: Vec<StepNode>,
        /// What happens meanwhile.
        steps: Vec<StepNode>,
    },
    /// Member after member; starts no further one after a failure.
    Rolling {
        /// What is done to each member, in order.
        turns: Vec<StepNode>,
        /// What undoes each turn after a failure, the last one first.
        back: Vec<StepNode>,
        rules: Rollout,
    },
}

/// The pace of `rolling`. The block of a turn has the name of its suite.
#[derive(Clone, Debug, Default)]
pub struct Rollout {
    /// So many turns run at once.
    pub max_unavailable: usize,
    /// So many turns must pass before the others begin.
    pub canary: usize,
    /// So many members outside of a turn must be `ready` when a turn begins.
    pub min_in_service: usize,
    /// When a turn may begin. None: at any time.
    pub window: Option<super::window::Window>,
}

impl Shape {
    /// Everything within, in order: its place counts from 1 in paths of steps.
    pub fn children(&self) -> impl Iterator<Item = &StepNode> {
        let (first, then): (&[StepNode], &[StepNode]) = match self {
            Self::Concurrent(steps) | Self::Sequence(steps) => (steps, &[]),
            Self::During { beside, steps } => (beside, steps),
            Self::Rolling { turns, back, .. } => (turns, back),
        };
        first.iter().chain(then)
    }

    /// The same with what `change` makes of each child. What was beside steps that are all gone is
    /// no longer ended with them: it runs to its own end. None where nothing is left.
    pub fn filtered(&self, change: &mut impl FnMut(&StepNode) -> Option<StepNode>) -> Option<Self> {
        let mut keep =
            |list: &[StepNode]| -> Vec<_> { list.iter().filter_map(&mut *change).collect() };
        let kept = match self {
            Self::Concurrent(steps) => Self::Concurrent(keep(steps)),
            Self::Sequence(steps) => Self::Sequence(keep(steps)),
            Self::During { beside, steps } => match (keep(beside), keep(steps)) {
                (beside, steps) if beside.is_empty() => Self::Sequence(steps),
                (beside, steps) if steps.is_empty() => Self::Concurrent(beside),
                (beside, steps) => Self::During { beside, steps },
            },
            Self::Rolling { turns, back, rules } => Self::Rolling {
                turns: keep(turns),
                back: keep(back),
                rules: rules.clone(),
            },
        };
        let any = kept.children().next().is_some();
        any.then_some(kept)
    }
}

/// One entry of `steps`.
#[derive(Clone, Debug)]
pub struct Step {
    /// As a person would write it: `converge web1`.
    pub text: String,
    /// What it does.
    pub action: Action,
    /// The suite that it acts on; none for `run`, `sleep` and faults.
    pub suite: Option<String>,
    /// The suites that a fault concerns; `partition` has several groups, all others have one.
    pub groups: Vec<Vec<String>>,
    /// If not empty, the groups are chosen so when the step runs, and `groups` has all candidates.
    pub choices: Vec<Vec<Choice>>,
    /// What every step can have.
    pub options: StepOptions,
    /// All other keys, among them `verifier` and its like, a name or a map: merged into the member's
    /// configuration for this action alone. Values may
    /// hold expressions (`{{peers.db.address}}`).
    pub overrides: Arc<Section>,
    /// Whether it is part of a turn of `rolling`.
    pub rolling: bool,
    /// Where it is written.
    pub origin: Option<Origin>,
}

impl Step {
    /// A step on one member that no multisuite has, without options.
    pub fn new(text: impl Into<String>, action: Action, suite: &str) -> Self {
        Self {
            text: text.into(),
            action,
            suite: Some(suite.into()),
            groups: Vec::new(),
            choices: Vec::new(),
            options: StepOptions::default(),
            overrides: Arc::default(),
            rolling: false,
            origin: None,
        }
    }

    /// Whether it acts on the member of `suite` alone.
    pub(crate) fn is_on(&self, suite: &str) -> bool {
        self.suite.as_deref() == Some(suite)
    }

    /// Whether its end says whether something holds.
    pub fn checks(&self) -> bool {
        self.form().effect == Effect::Checks || self.options.idempotent
    }

    /// Whether it breaks something, or mends it.
    pub fn is_fault(&self) -> bool {
        self.form().effect == Effect::Breaks
    }

    /// Whether it sets a fault, removes a member, or moves members to another release.
    pub(crate) fn disturbs(&self) -> bool {
        self.form().sets_faults || self.form().removes_member || self.form().changes_release
    }

    /// Whether the run decides which of its suites take part.
    pub fn chooses_members(&self) -> bool {
        let group = self.options.group.as_ref();
        !self.choices.is_empty() || group.is_some_and(|group| !group.choices.is_empty())
    }

    /// Every suite that it names, in order.
    pub fn suites(&self) -> impl Iterator<Item = &String> {
        self.suite.iter().chain(self.groups.iter().flatten())
    }
}

/// How often a step is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Repeat {
    /// At most so many rounds; none: without end.
    pub times: Option<u32>,
    /// Whether the first round that fails is the last one.
    pub until_failure: bool,
}

/// What every step can have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepOptions {
    /// A label; for `verify` also the name under which tests are looked up.
    pub name: Option<String>,
    /// Longest time of one attempt, as written.
    pub timeout: Option<Duration>,
    /// The limit of one attempt: `timeout`, else that of the action or of all steps.
    pub limit: Option<TimeLimit>,
    /// Further attempts after a failed one.
    pub retries: u32,
    /// Pause between attempts.
    pub retry_wait: Duration,
    /// Done several times.
    pub repeat: Option<Repeat>,
    /// A failure is a warning.
    pub allow_failure: bool,
    /// The step must fail.
    pub expect_failure: bool,
    /// The converge must change nothing.
    pub idempotent: bool,
    /// Where the files of the machine show what the converge changed: the paths that may change.
    pub files_except: Option<Vec<String>>,
    /// The directory of the verify's tests, below `test_base_path`.
    pub tests_dir: Option<String>,
    /// A verify that ran no test is skipped, and has not failed.
    pub allow_empty: bool,
    /// With `--reuse`, a snapshot is kept after the step.
    pub checkpoint: bool,
    /// `reuse: false`: the step and all after it always run.
    pub always: bool,
    /// More files and directories of the workstation on which the step depends.
    pub reads: Option<Vec<String>>,
    /// The map form of `expect_failure`.
    pub failure_reason: Option<FailureReason>,
    /// Weak passes in this step that are not reported.
    pub accepted_warnings: Vec<WarningCode>,
    /// Whether `--mutate` leaves the step alone, because it has `mutate: false`.
    pub is_exempt_from_mutation: bool,
    /// Settings that the step does not inherit, because it sets their alternative: the kind and the
    /// name of the plugin, and the key.
    pub replaced_settings: Vec<(Kind, String, &'static str)>,
    /// Set on the block that a step with several members becomes, and on each step in that block.
    pub group: Option<Arc<StepGroup>>,
}

impl StepOptions {
    /// The `name` as the file has it. The steps of a group add their suite to it.
    pub fn written_name(&self) -> Option<&String> {
        match &self.group {
            Some(group) => group.name.as_ref(),
            None => self.name.as_ref(),
        }
    }
}

/// A step that names several members, such as `converge db1 db2` or `wait web*`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepGroup {
    /// The step as written.
    pub text: String,
    pub name: Option<String>,
    /// If not empty, these choose the members when the step runs, and the others are skipped.
    pub choices: Vec<Choice>,
}

/// How a step must fail. Texts may hold expressions, and are searched in both output streams.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailureReason {
    pub exit_code: Option<i32>,
    pub contains: Option<String>,
    /// A regular expression.
    pub matches: Option<String>,
}

/// Calls `see` with every single step of `node`, in order.
pub fn each(node: &StepNode, see: &mut impl FnMut(&Arc<Step>)) {
    match node {
        StepNode::Step(step) => see(step),
        StepNode::Block(block) => block.shape.children().for_each(|node| each(node, see)),
    }
}
