//! The stages of a test, and after which of them its machines are kept.

use std::ops::Range;
use std::sync::Arc;

use crate::matrix::{Effect, Kind, Step, StepNode};
use crate::plan::{Item, Task, title};

/// The creation, a numbered step, or an action of an instance outside of clusters.
#[derive(Clone, Debug)]
pub struct Stage {
    /// Its items in the task.
    pub items: Range<usize>,
    /// What it does; none for the creation.
    pub node: Option<StepNode>,
    /// `create`, `converge`, or `2 wait db`.
    pub title: String,
    /// Whether the machines are kept after it.
    pub is_checkpoint: bool,
}

impl Stage {
    /// The number of `stages` up to the last checkpoint.
    pub fn count_kept(stages: &[Self]) -> usize {
        let last = stages.iter().rposition(|it| it.is_checkpoint);
        last.map_or(0, |last| last + 1)
    }

    /// Whether machines still count as what they were, after it has `passed` or failed. Tests are
    /// trusted to leave nothing behind, unless they have `reuse: false`.
    pub(crate) fn only_looks(&self, passed: bool) -> bool {
        let looks = |step: &Step| step.form().is_read_only || (step.options.idempotent && passed);
        self.node.as_ref().is_some_and(|node| {
            let may_fail = node
                .all_options()
                .iter()
                .any(|it| it.allow_failure || it.expect_failure || it.retries > 0);
            let may_change = |step: &Step| !looks(step) || (step.options.idempotent && may_fail);
            !node.has(&may_change) && !node.all_options().iter().any(|it| it.always)
        })
    }
}

/// The stages of a `test` that begins with new machines.
pub fn stages(task: &Task) -> Vec<Stage> {
    let mut stages = vec![Stage {
        items: 0..0,
        node: None,
        title: "create".into(),
        is_checkpoint: false,
    }];
    for (index, item) in task.items.iter().enumerate() {
        let (title, node) = match item {
            Item::Step { number, node } => (format!("{number} {}", title(node)), node.clone()),
            Item::All { action, members } if action.form.user_code().is_some() => {
                let text = action.form.word;
                (
                    text.into(),
                    StepNode::Step(Arc::new(Step {
                        suite: Some(members[0].suite.clone()),
                        ..Step::new(text, action.clone())
                    })),
                )
            }
            _ => {
                stages[0].items.end = index + 1;
                continue;
            }
        };
        let is_checkpoint = node.all_options().iter().any(|it| it.checkpoint);
        stages.push(Stage {
            items: index..index + 1,
            node: Some(node),
            title,
            is_checkpoint,
        });
    }
    if let Some(index @ 1..) = converged(&stages) {
        stages[index].is_checkpoint = true;
    }
    stages
}

/// The stage before the first one that tests or breaks. Without one, the commands after the last
/// converge are the test.
fn converged(stages: &[Stage]) -> Option<usize> {
    let tests = |step: &Step| {
        let form = step.form();
        form.user_code() == Some(Kind::Verifier)
            || form.watches
            || matches!(form.effect, Effect::Breaks | Effect::Removes)
            || step.options.idempotent
            || step.behavior().has_expectation()
    };
    let nodes: Vec<_> = stages.iter().filter_map(|it| it.node.as_ref()).collect();
    let first_test = nodes
        .iter()
        .position(|node| node.has(&tests) || node.all_options().iter().any(|it| it.expect_failure));
    first_test.or_else(|| {
        Some(
            1 + nodes
                .iter()
                .rposition(|node| node.has(&|it| it.form().provisions))?,
        )
    })
}
