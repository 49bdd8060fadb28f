//! The only way in which a layer can make a step. It gets the table with its task.

use std::sync::Arc;

use super::node::{Action, Block, Step, StepNode};
use crate::matrix::{self, Part};

/// Makes a block from the children that remain of another one. `None` if all are left out.
type KeepChildren = fn(&Block, Vec<Option<StepNode>>, Option<Part>) -> Option<StepNode>;

pub(crate) struct StepTable {
    pub destroy: Action,
    pub create: Action,
    pub converge: Action,
    pub setup: Action,
    pub verify: Action,
    /// Does nothing. It stands for the calls of plugins outside of any action.
    pub idle: Action,
    pub read_action: fn(&matrix::Step) -> Action,
    pub read_step: fn(Arc<matrix::Step>) -> Step,
    pub read_node: fn(&matrix::StepNode) -> StepNode,
    pub keep_children: KeepChildren,
}

impl StepTable {
    /// The order of Test Kitchen's state machine.
    pub fn lifecycle(&self) -> [&Action; 5] {
        [
            &self.destroy,
            &self.create,
            &self.converge,
            &self.setup,
            &self.verify,
        ]
    }
}
