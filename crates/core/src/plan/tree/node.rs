//! A step or a block, with the code that describes and runs it.

use std::any::Any;
use std::borrow::Cow;
use std::ops::Deref;
use std::sync::Arc;

use banquet_sdk::Origin;

use crate::matrix::actions::{Effect, Form};
use crate::matrix::{self, ActionKind, Instance, StepOptions};
use crate::plan::api::describe::{Describe, DescribeBlock};

/// A step's kind and code, without its member and options.
#[derive(Clone)]
pub(crate) struct Action {
    pub form: &'static Form,
    /// The nearest released kind, for events.
    pub kind: ActionKind,
    pub behavior: Arc<dyn Describe>,
    /// The same value for the engine, whose traits this layer does not know.
    pub executor: Arc<dyn Any + Send + Sync>,
}

#[derive(Clone)]
pub(crate) struct Step {
    pub action: Action,
    pub released: Arc<matrix::Step>,
}

/// The children of a block, and their order. The other fields are as in [`Action`].
pub(crate) struct Shape {
    pub form: &'static Form,
    pub kind: ActionKind,
    pub behavior: Arc<dyn DescribeBlock>,
    pub executor: Box<dyn Any + Send + Sync>,
    pub children: Vec<StepNode>,
}

pub(crate) struct Block {
    pub shape: Shape,
    pub released: Arc<matrix::Block>,
}

#[derive(Clone)]
pub(crate) enum StepNode {
    Step(Arc<Step>),
    Block(Arc<Block>),
}

impl Deref for Step {
    type Target = matrix::Step;

    fn deref(&self) -> &matrix::Step {
        &self.released
    }
}

impl Deref for Block {
    type Target = matrix::Block;

    fn deref(&self) -> &matrix::Block {
        &self.released
    }
}

impl Instance {
    /// Like [`Self::for_step`], but it copies the instance only if there is a step that changes it.
    pub(crate) fn seen_by(&self, step: Option<&Step>) -> Cow<'_, Self> {
        step.filter(|step| !step.overrides.values.is_empty())
            .map_or(Cow::Borrowed(self), |step| Cow::Owned(self.for_step(step)))
    }
}

impl Step {
    pub fn form(&self) -> &'static Form {
        self.action.form
    }

    pub fn behavior(&self) -> &dyn Describe {
        &*self.action.behavior
    }

    /// Whether its result says that something holds.
    pub fn checks(&self) -> bool {
        self.form().effect == Effect::Checks || self.options.idempotent
    }
}

impl Shape {
    /// The first children, if they run beside the main steps and end with them.
    pub fn background(&self) -> Option<&[StepNode]> {
        self.children.get(..self.behavior.background_count()?)
    }

    /// The children that the title of the block lists.
    pub fn main_steps(&self) -> &[StepNode] {
        let start = self.behavior.background_count().unwrap_or(0);
        &self.children[start..self.children.len() - self.behavior.fallback_count()]
    }
}

impl StepNode {
    pub fn to_released(&self) -> matrix::StepNode {
        match self {
            Self::Step(step) => matrix::StepNode::Step(step.released.clone()),
            Self::Block(block) => matrix::StepNode::Block(block.released.clone()),
        }
    }

    pub fn form(&self) -> &'static Form {
        match self {
            Self::Step(step) => step.form(),
            Self::Block(block) => block.shape.form,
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
            for (index, child) in block.shape.children.iter().enumerate() {
                path.push(block.number(index));
                child.visit(path, visitor);
                path.pop();
            }
        }
    }

    /// The titles of the steps that the command leaves out of a block.
    pub fn left_out(&self) -> &[String] {
        match self {
            Self::Step(_) => &[],
            Self::Block(block) => block.left_out(),
        }
    }

    pub fn checks(&self) -> bool {
        self.has(&Step::checks)
    }

    /// Whether it is such a step, or has one at any depth.
    pub fn has(&self, is_wanted: &impl Fn(&Step) -> bool) -> bool {
        match self {
            Self::Step(step) => is_wanted(step),
            Self::Block(block) => block.shape.children.iter().any(|node| node.has(is_wanted)),
        }
    }
}

/// Calls `visitor` with every step of `node`, in order.
pub(crate) fn each(node: &StepNode, visitor: &mut impl FnMut(&Arc<Step>)) {
    match node {
        StepNode::Step(step) => visitor(step),
        StepNode::Block(block) => {
            for child in &block.shape.children {
                each(child, visitor);
            }
        }
    }
}
