//! Finds the faults of `chaos` that a failure needs, by the delta debugging of Zeller and Hildebrandt
//! ("Simplifying and isolating failure-inducing input", 2002).

use std::sync::Arc;

use super::chaos::{Strike, schedule};
use super::fault::{exact, keys};
use super::task::{Item, Task};
use crate::matrix::{Action, Step, StepNode, each};

/// One fault in the schedule of a `chaos` step.
#[derive(Clone, Debug)]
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
                if let Action::Chaos(chaos) = &step.action {
                    all.extend(
                        schedule(chaos, &step.groups.concat())
                            .into_iter()
                            .map(|strike| Self {
                                step: step.clone(),
                                strike,
                            }),
                    );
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
            let Action::Chaos(chaos) = &step.action else {
                continue;
            };
            let place = step
                .origin
                .as_ref()
                .map(|it| format!(" at {it}"))
                .unwrap_or_default();
            text += &format!(
                "# instead of `chaos`{place}\n- concurrent:\n  - sleep {}\n",
                exact(chaos.lasts)
            );
            for Self { strike, .. } in group {
                let lasts = if strike.fault.lasts() {
                    format!(", for: {}", exact(strike.lasts))
                } else {
                    String::new()
                };
                text += &format!(
                    "  - steps: [sleep {}, {{step: {:?}{}{lasts}}}]\n",
                    exact(strike.at),
                    strike.text(&step.groups.concat()),
                    keys(&strike.fault)
                );
            }
        }
        text
    }
}

fn reduced(node: &StepNode, these: &[Suspect]) -> StepNode {
    match node {
        StepNode::Step(step) => {
            let mut new = Step::clone(step);
            let Action::Chaos(chaos) = &mut new.action else {
                return node.clone();
            };
            chaos.only = Some(
                these
                    .iter()
                    .filter(|it| Arc::ptr_eq(&it.step, step))
                    .map(|it| it.strike.at)
                    .collect(),
            );
            StepNode::Step(Arc::new(new))
        }
        StepNode::Block(block) => block.map_children(|it| reduced(it, these)),
    }
}

/// Removes items from `kept` for as long as the rest `fails`. At the end, each item is needed.
///
/// # Errors
/// The first one of `fails`. `kept` is then the smallest list so far.
pub fn fewest<T: Clone, E>(
    kept: &mut Vec<T>,
    mut fails: impl FnMut(&[T]) -> Result<bool, E>,
) -> Result<(), E> {
    if fails(&[])? {
        kept.clear();
    }
    let mut parts = 2;
    'smaller: while kept.len() > 1 {
        let count = kept.len();
        for part in (0..parts).rev() {
            let rest = [
                &kept[..part * count / parts],
                &kept[(part + 1) * count / parts..],
            ]
            .concat();
            if fails(&rest)? {
                (*kept, parts) = (rest, (parts - 1).max(2));
                continue 'smaller;
            }
        }
        if parts >= count {
            break;
        }
        parts = (parts * 2).min(count);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn exactly_the_needed_items_stay(needed in prop::collection::btree_set(0..37, 0..6)) {
            let mut kept: Vec<i32> = (0..37).collect();
            let fails = |some: &[i32]| Ok::<_, ()>(needed.iter().all(|it| some.contains(it)));
            super::fewest(&mut kept, fails).unwrap();
            prop_assert_eq!(kept, Vec::from_iter(needed));
        }
    }
}
