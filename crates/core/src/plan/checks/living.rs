//! Steps that need a member which is not there: destroyed by an earlier step and not created anew,
//! or not created yet. Only what is sure is reported: of what runs at the same time any may come first.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use banquet_sdk::Origin;

use crate::config::for_each_text;
use crate::expression::{Names, exact, peers};
use crate::matrix::{Block, Cluster, Form, Step, StepNode, each};
use crate::plan::{Obstacle, Task};

/// Why a suite's machine is not there, as a clause.
type Gone = BTreeMap<String, String>;

/// Notes the steps of `task` that need a machine which is not there by then. `late` are the suites
/// that steps create.
pub(in crate::plan) fn absent(task: &Task, late: &HashSet<String>, found: &mut Vec<Obstacle>) {
    let Some(cluster) = &task.cluster else { return };
    let not_yet = |suite: &String| (suite.clone(), "is not created before".to_owned());
    let mut walk = Walk {
        cluster,
        gone: late.iter().map(not_yet).collect(),
        found,
    };
    for node in &cluster.steps {
        walk.node(node);
    }
}

struct Walk<'a> {
    cluster: &'a Cluster,
    gone: Gone,
    found: &'a mut Vec<Obstacle>,
}

/// Suites that steps somewhere in these nodes create, or destroy.
fn changed<'n>(
    nodes: impl Iterator<Item = &'n StepNode>,
    is_wanted: fn(&Form) -> bool,
) -> Vec<Arc<Step>> {
    let mut steps = Vec::new();
    for node in nodes {
        each(node, &mut |step| {
            if is_wanted(step.form()) {
                steps.push(step.clone());
            }
        });
    }
    steps
}

impl Walk<'_> {
    fn node(&mut self, node: &StepNode) {
        match node {
            StepNode::Step(step) => {
                self.step(step);
                self.happened(step);
            }
            StepNode::Block(block) => self.block(block),
        }
    }

    fn block(&mut self, block: &Block) {
        if block.form.is_sequential {
            return block.children.iter().for_each(|node| self.node(node));
        }
        // In another turn than the one that is looked at a member may come to life.
        for step in changed(block.children.iter(), |form| form.adds_member) {
            self.gone.remove(step.suite.as_deref().unwrap_or_default());
        }
        let before = self.gone.clone();
        let (beside, steps): (Vec<&StepNode>, &[StepNode]) = match block.background() {
            Some(beside) => (beside.iter().collect(), block.main_steps()),
            None => (block.children.iter().collect(), &[]),
        };
        for node in beside {
            self.gone.clone_from(&before);
            self.node(node);
        }
        self.gone.clone_from(&before);
        for node in steps {
            self.node(node);
        }
        let created = changed(block.children.iter(), |form| form.adds_member);
        for step in changed(block.children.iter(), |form| form.removes_member) {
            let anew = created.iter().any(|other| other.suite == step.suite);
            if !anew {
                self.happened(&step);
            }
        }
    }

    /// What is there after `step`.
    fn happened(&mut self, step: &Step) {
        let Some(suite) = &step.suite else { return };
        if step.form().adds_member {
            self.gone.remove(suite);
        } else if step.form().removes_member {
            let at = step.origin.as_ref().map(|at| format!(" ({at})"));
            let why = format!("was destroyed before{}", at.unwrap_or_default());
            self.gone.insert(suite.clone(), why);
        }
    }

    fn step(&mut self, step: &Step) {
        // A choice at run time only takes members that exist.
        if self.gone.is_empty() || (step.options.group.is_some() && step.chooses_members()) {
            return;
        }
        let acts = !step.form().plugins.is_empty();
        let suite = step.suite.as_ref();
        if let Some((suite, why)) = suite.and_then(|it| self.gone.get_key_value(it))
            && acts
        {
            let message = format!("`{}` acts on {suite}, which {why}", step.text);
            self.report(message, &suite.clone(), step.origin.clone());
            return;
        }
        let member = suite.and_then(|suite| self.cluster.member(suite));
        let names = Names::of(Some(self.cluster), member.map(AsRef::as_ref), step.rolling);
        for text in step.behavior().expression_texts() {
            self.text(step, text, &names, step.origin.as_ref());
        }
        if let (Some(member), Some(kind)) = (member, step.form().user_code()) {
            let member = member.for_step(step);
            let section = &member.plugin(kind).section;
            for_each_text(section, &mut |text, pointer| {
                self.text(step, text, &names, section.origin(pointer));
            });
        }
    }

    fn text(&mut self, step: &Step, text: &str, names: &Names, at: Option<&Origin>) {
        for (suite, expression) in peers(text, names) {
            if let Some(why) = self.gone.get(&suite) {
                let message = format!("`{}` names `{expression}`, and {suite} {why}", step.text);
                let at = at.map(|at| exact(at, &expression));
                self.report(message, &suite, at);
            }
        }
    }

    fn report(&mut self, message: String, suite: &str, at: Option<Origin>) {
        let obstacle = Obstacle {
            message,
            hints: vec![format!(
                "Put `create {suite}` before it, or leave it out. A value for the time when {suite} \
                 lives stands in `{{{{#if peers.{suite}}}}}`."
            )],
            at,
            of_files: true,
            missing: false,
        };
        obstacle.add_to(self.found);
    }
}
