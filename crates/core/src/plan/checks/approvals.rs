//! Steps `approve` that could not stop anything, and those that a command leaves out.

use crate::matrix::{Step, StepNode};
use crate::plan::obstacle::Obstacle;
use crate::plan::request::Command;
use crate::plan::{Item, Task};

pub(in crate::plan) fn check(task: &mut Task, command: Command, found: &mut Vec<Obstacle>) {
    for item in &task.items {
        if let Item::Step { node, .. } = item {
            refuse_ineffective(node, None, found);
        }
    }
    if matches!(command, Command::Test | Command::Converge | Command::Verify) && !task.resumes {
        let warning = left_out(task);
        task.warnings.extend(warning);
    }
}

/// `reason` is why a block around `node` would go on without an approval.
fn refuse_ineffective(node: &StepNode, reason: Option<&str>, found: &mut Vec<Obstacle>) {
    let forgives = node.options().allow_failure;
    let reason =
        reason.or(forgives.then_some("`allow_failure` would let the run go on after a refusal"));
    match (node, reason) {
        (StepNode::Step(step), Some(reason)) if is_approval(step) => {
            let hint = "Write it as a step of its own, before the steps that need the approval.";
            let obstacle = Obstacle::new(format!("{}: {reason}", step.text), vec![hint.into()]);
            obstacle.in_files_at(step.origin.clone()).add_to(found);
        }
        (StepNode::Step(_), _) => {}
        (StepNode::Block(block), _) => {
            let beside = block.background().map_or(0, <[_]>::len);
            for (index, child) in block.children.iter().enumerate() {
                let cut_off = (index < beside).then_some("`during` would end it without an answer");
                refuse_ineffective(child, reason.or(cut_off), found);
            }
        }
    }
}

/// A warning about the first approval that stands before work of the task, and is not asked for.
fn left_out(task: &Task) -> Option<String> {
    let steps = &task
        .cluster
        .as_ref()
        .filter(|_| !task.is_single_step)?
        .steps;
    let runs = |item: &Item, number: usize| matches!(item, Item::Step { number: own, node } if *own == number && node.has(&is_approval));
    let (index, _) = steps.iter().enumerate().find(|(index, node)| {
        let number = index + 1;
        let follows = |item: &Item| match item {
            Item::Step { number: own, .. } => *own >= number,
            // One member by itself has actions in place of steps.
            Item::All { action, members } if action.form.provisions || action.form.runs_tests => {
                let does = |step: &Step| {
                    step.form().word == action.form.word
                        && members.iter().any(|member| step.is_on(&member.suite))
                };
                steps[*index..].iter().any(|it| it.has(&does))
            }
            _ => false,
        };
        node.has(&is_approval)
            && !task.items.iter().any(|it| runs(it, number))
            && task.items.iter().any(follows)
    })?;
    Some(format!(
        "this command leaves out the approval of step {}, so nobody is asked",
        index + 1
    ))
}

fn is_approval(step: &Step) -> bool {
    step.form().needs_person
}
