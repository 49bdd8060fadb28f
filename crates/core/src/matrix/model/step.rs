//! The steps of a multisuite, as written.

use std::fmt;
use std::sync::Arc;

use banquet_sdk::{Origin, Section};

use super::choice::Choice;
use super::options::StepOptions;
use crate::matrix::steps::form::{Effect, Form};
use crate::step::{Execute, ExecuteBlock};

/// A step or a block of steps.
#[derive(Clone, Debug)]
pub enum StepNode {
    /// A single step.
    Step(Arc<Step>),
    /// Steps that belong together.
    Block(Arc<Block>),
}

impl StepNode {
    pub fn form(&self) -> &'static Form {
        match self {
            Self::Step(step) => step.form(),
            Self::Block(block) => block.form,
        }
    }

    /// The word with which the file has it. For a fault of the user, that is its name.
    pub fn word(&self) -> &str {
        match self {
            Self::Step(step) if step.form().sets_faults && !step.form().is_key() => {
                step.text.split(' ').next().unwrap_or_default()
            }
            _ => self.form().word,
        }
    }

    /// The titles of the steps that the command leaves out of a block.
    pub fn left_out(&self) -> &[String] {
        match self {
            Self::Step(_) => &[],
            Self::Block(block) => block.left_out(),
        }
    }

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
            for (index, child) in block.children.iter().enumerate() {
                path.push(block.number(index));
                child.visit(path, visitor);
                path.pop();
            }
        }
    }

    /// Its options, and those of all blocks and steps in it.
    pub(crate) fn all_options(&self) -> Vec<&StepOptions> {
        match self {
            Self::Step(step) => vec![&step.options],
            Self::Block(block) => std::iter::once(&block.options)
                .chain(block.children.iter().flat_map(Self::all_options))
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
            Self::Block(block) => block.children.iter().any(|node| node.has(wanted)),
        }
    }
}

/// Steps that belong together.
#[derive(Clone)]
pub struct Block {
    pub form: &'static Form,
    pub(crate) behavior: Arc<dyn ExecuteBlock>,
    /// Their places count from 1 in the paths of steps.
    pub(crate) children: Vec<StepNode>,
    /// `name`, `timeout`, `retries`, … of the block itself.
    pub options: StepOptions,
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
    /// `Block::children`.
    pub numbers: Vec<usize>,
    /// The steps that are left out, as a person calls them, those of inner blocks included.
    pub left_out: Vec<String>,
}

impl fmt::Debug for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {:?}", self.form.word, self.children)
    }
}

impl Block {
    /// The first children, if they run beside the main steps and end with them.
    pub(crate) fn background(&self) -> Option<&[StepNode]> {
        self.children.get(..self.behavior.background_count()?)
    }

    /// The children that the title of the block lists.
    pub(crate) fn main_steps(&self) -> &[StepNode] {
        let start = self.behavior.background_count().unwrap_or(0);
        &self.children[start..self.children.len() - self.behavior.fallback_count()]
    }

    /// The place of the child at `index`, which counts from 0, in the block as it is written.
    pub fn number(&self, index: usize) -> usize {
        let numbers = self.part.as_ref().map(|part| &part.numbers[..]);
        let number = numbers.and_then(|numbers| numbers.get(index).copied());
        number.unwrap_or(index + 1)
    }

    /// A copy with what `change` makes of each child.
    pub(crate) fn map_children(&self, change: impl FnMut(&StepNode) -> StepNode) -> StepNode {
        StepNode::Block(Arc::new(Self {
            children: self.children.iter().map(change).collect(),
            ..self.clone()
        }))
    }

    /// The block with the children that remain: `kept` has one entry for each. `None` if all are gone.
    pub(crate) fn with_only(&self, kept: &[Option<StepNode>]) -> Option<Self> {
        let children: Vec<_> = kept.iter().flatten().cloned().collect();
        if children.is_empty() {
            return None;
        }
        let remaining = self.behavior.keep_children(kept);
        let (form, behavior) = remaining.unwrap_or_else(|| (self.form, self.behavior.clone()));
        Some(Self {
            form,
            behavior,
            children,
            ..self.clone()
        })
    }

    /// The steps that are left out of it; none where all of it is run.
    pub fn left_out(&self) -> &[String] {
        self.part.as_ref().map_or(&[], |part| &part.left_out)
    }
}

/// The kind of a step with the values of its own keys, but without its members and options.
#[derive(Clone)]
pub struct Action {
    pub form: &'static Form,
    pub(crate) behavior: Arc<dyn Execute>,
}

impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.form.word)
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
    /// A step without members and options.
    pub(crate) fn new(text: impl Into<String>, action: Action) -> Self {
        Self {
            text: text.into(),
            action,
            suite: None,
            groups: Vec::new(),
            choices: Vec::new(),
            options: StepOptions::default(),
            overrides: Arc::default(),
            rolling: false,
            origin: None,
        }
    }

    pub fn form(&self) -> &'static Form {
        self.action.form
    }

    pub(crate) fn behavior(&self) -> &dyn Execute {
        &*self.action.behavior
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
    pub(crate) fn is_fault(&self) -> bool {
        self.form().effect == Effect::Breaks
    }

    /// Whether it sets a fault, removes a member, or moves members to another release.
    pub(crate) fn disturbs(&self) -> bool {
        self.form().sets_faults || self.form().removes_member || self.form().changes_release
    }

    /// Whether the run decides which of its suites take part.
    pub(crate) fn chooses_members(&self) -> bool {
        let group = self.options.group.as_ref();
        !self.choices.is_empty() || group.is_some_and(|group| !group.choices.is_empty())
    }

    /// Every suite that it names, in order.
    pub fn suites(&self) -> impl Iterator<Item = &String> {
        self.suite.iter().chain(self.groups.iter().flatten())
    }
}

/// Calls `see` with every single step of `node`, in order.
pub fn each(node: &StepNode, see: &mut impl FnMut(&Arc<Step>)) {
    match node {
        StepNode::Step(step) => see(step),
        StepNode::Block(block) => block.children.iter().for_each(|node| each(node, see)),
    }
}
