//! Turns a task into the first observations of its timeline.

use super::api::fault::Persistence;
use crate::matrix::{StepNode, WarningCode};
use crate::plan::Task;
use crate::timeline::Observed;
use crate::timeline::outline::{MemberOutline, Outline, StepOutline, Trait};

/// Calls `record` with each observation and the path of its step.
pub(crate) fn record_outline(task: &Task, record: &mut dyn FnMut(&[usize], Observed)) {
    record(&[], Observed::Plan(Box::new(outline_task(task))));
    if let Some(cluster) = task.whole_cluster() {
        cluster.visit_nodes(&mut |path, node| {
            record(path, Observed::Step(outline_step(task, path, node)));
        });
    }
}

fn outline_task(task: &Task) -> Outline {
    let mut outline = Outline {
        warnings: task.weak_passes.clone(),
        only_warns: task.only_warns,
        is_partial: !task.begins_anew() || !task.runs_all_steps(),
        ..Outline::default()
    };
    for member in task.subject.members() {
        let described = MemberOutline {
            suite: member.suite.clone(),
            restarts_service: member.is_compose_service() || !member.service.start.is_empty(),
            may_be_absent: member.comes_or_goes(),
        };
        outline.members.insert(member.name.clone(), described);
    }
    let Some(cluster) = &task.cluster else {
        return outline;
    };
    let accepted = WarningCode::ALL
        .iter()
        .filter(|code| cluster.accepts(**code, &[]));
    outline.accepted = accepted.map(|code| code.name().into()).collect();
    cluster.visit_nodes(&mut |_, node| {
        if let StepNode::Step(step) = node
            && step.form().changes_members()
            && let Some(member) = task.member_of(step)
            && let Some(described) = outline.members.get_mut(&member.name)
        {
            described.may_be_absent = true;
        }
    });
    outline
}

fn outline_step(task: &Task, path: &[usize], node: &StepNode) -> StepOutline {
    let form = node.form();
    let options = node.options();
    let mut outline = StepOutline {
        word: node.word().into(),
        title: super::title::title(node),
        accepted: options
            .accepted_warnings
            .iter()
            .map(|code| code.name().into())
            .collect(),
        command: task.command_facts.get(path).cloned().map(Box::new),
        ..StepOutline::default()
    };
    let mut add = |name, applies: bool| outline.traits.extend(applies.then_some(name));
    add(Trait::MustFail, options.expect_failure);
    add(Trait::FailureReason, options.failure_reason.is_some());
    match node {
        StepNode::Step(step) => {
            let behavior = step.behavior();
            let runs_once = behavior.has_command() && !form.polls && !form.watches;
            let persistence = behavior.fault().map(|(fault, _)| fault.persistence());
            add(Trait::Check, step.checks());
            add(
                Trait::PlainCommand,
                runs_once && !behavior.has_expectation(),
            );
            add(
                Trait::MomentaryFault,
                persistence == Some(Persistence::Momentary),
            );
        }
        StepNode::Block(block) => {
            add(Trait::Parallel, form.is_parallel);
            add(Trait::EqualBranches, form.has_equal_branches);
            outline.background = block.behavior.background_count();
        }
    }
    outline
}
