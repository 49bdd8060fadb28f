//! Finds each `! command` of a check whose result the shell will ignore.

use banquet_sdk_tools::script::find_ignored_negation;

use crate::matrix::Instance;
use crate::plan::command_text::posix_command;
use crate::plan::task::Gap;
use crate::plan::tree::{Action, Item, Step, StepNode, Task};
use crate::registry::Registry;

pub(super) fn ignored_negations(registry: &Registry, task: &Task) -> Vec<Gap> {
    let find = |action: &Action, member: Option<&Instance>, step: Option<&Step>| {
        let command = posix_command(registry, action, member, step)?;
        find_ignored_negation(&command).map(|it| format!("`{it}`"))
    };
    let mut gaps = Vec::new();
    let mut add = |path: &[usize], found: Option<String>| {
        gaps.extend(found.map(|description| Gap::IgnoredNegation {
            step: path.to_vec(),
            description,
        }));
    };
    for item in &task.items {
        match item {
            Item::All { action, members } if action.form.runs_tests => {
                for member in members {
                    add(&[], find(action, Some(member), None));
                }
            }
            Item::Step { number, node } => node.visit(&mut vec![*number], &mut |path, node| {
                if let StepNode::Step(step) = node
                    && step.checks()
                    && !step.form().provisions
                {
                    let member = task.member_of(step).map(AsRef::as_ref);
                    add(path, find(&step.action, member, Some(step)));
                }
            }),
            _ => {}
        }
    }
    for member in task
        .subject
        .members()
        .iter()
        .filter(|it| it.cluster.is_some())
    {
        if let Some(ready) = task.services.ready(member) {
            let found = find(&ready.action, Some(member), Some(ready));
            add(&[], found.map(|it| format!("{it} in {}", ready.text)));
        }
    }
    gaps
}
