//! Runs or prints only some faults of a schedule, for `kitchen test --shrink`.

use std::any::Any;
use std::sync::Arc;

use super::ChaosStep;
use super::schedule::{Chaos, Strike, strikes};
use crate::matrix::{Action, Step, StepNode, each};
use crate::plan::{Item, Task};

use crate::steps::faults::step::{format_exactly, format_keys};

/// One fault in the schedule of a `chaos` step.
#[derive(Clone)]
pub struct Suspect {
    step: Arc<Step>,
    strike: Strike,
}

impl Suspect {
    /// All of `task`, in order.
    pub fn all(task: &Task) -> Vec<Self> {
        let mut all = Vec::new();
        for item in &task.items {
            let Item::Step { node, .. } = item else {
                continue;
            };
            each(node, &mut |step| {
                if let Some(chaos) = find_chaos(step) {
                    all.extend(strikes(chaos, &step.groups.concat()).map(|strike| Self {
                        step: step.clone(),
                        strike,
                    }));
                }
            });
        }
        all
    }

    /// `task` with only these faults, each at its old moment.
    pub fn only(these: &[Self], task: &Task) -> Task {
        let mut task = task.clone();
        for item in &mut task.items {
            if let Item::Step { node, .. } = item {
                *node = reduced(node, these);
            }
        }
        task
    }

    /// For each `chaos` step with some of these faults, a step that sets just them.
    pub fn yaml(these: &[Self]) -> String {
        let mut text = String::new();
        for group in these.chunk_by(|a, b| Arc::ptr_eq(&a.step, &b.step)) {
            let step = &group[0].step;
            let Some(chaos) = find_chaos(step) else {
                continue;
            };
            let place = step
                .origin
                .as_ref()
                .map(|it| format!(" at {it}"))
                .unwrap_or_default();
            text += &format!(
                "# instead of `chaos`{place}\n- concurrent:\n  - sleep {}\n",
                format_exactly(chaos.lasts)
            );
            for Self { strike, .. } in group {
                let lasts = if strike.fault.lasts() {
                    format!(", for: {}", format_exactly(strike.lasts))
                } else {
                    String::new()
                };
                text += &format!(
                    "  - steps: [sleep {}, {{step: {:?}{}{lasts}}}]\n",
                    format_exactly(strike.at),
                    strike.text(&step.groups.concat()),
                    format_keys(&*strike.fault)
                );
            }
        }
        text
    }
}

fn find_chaos(step: &Step) -> Option<&Chaos> {
    let behavior: &dyn Any = step.behavior();
    Some(&behavior.downcast_ref::<ChaosStep>()?.chaos)
}

fn reduced(node: &StepNode, these: &[Suspect]) -> StepNode {
    match node {
        StepNode::Step(step) => {
            let Some(mut chaos) = find_chaos(step).cloned() else {
                return node.clone();
            };
            chaos.only = Some(
                these
                    .iter()
                    .filter(|it| Arc::ptr_eq(&it.step, step))
                    .map(|it| it.strike.at)
                    .collect(),
            );
            StepNode::Step(Arc::new(Step {
                action: Action::new(ChaosStep { chaos }),
                ..Step::clone(step)
            }))
        }
        StepNode::Block(block) => block.map_children(|it| reduced(it, these)),
    }
}
