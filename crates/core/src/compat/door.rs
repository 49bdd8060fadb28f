//! The released functions that take steps or tasks. Each converts its arguments, and calls its layer.

use std::sync::Arc;
use std::time::Duration;

use super::tree::{TABLE, read_node, read_plan, read_task, write_plan};
use crate::matrix::{Cluster, Instance, Matrix, Step, StepNode, WeakPass};
use crate::plan::{
    self, Command, Error, FoundTests, Item, Misnamed, Options, Plan, Planner, Sought, Subject,
    Task, tree,
};
use crate::record::StepWords;
use crate::run::{self, CheckCoverage, Control, Kitchen, RunHandle};
use crate::verdict::rules;

impl Planner<'_> {
    /// Plans `command` for `subjects`. A task that cannot run has its reasons in `Task::obstacles`, and
    /// can still be printed.
    pub fn plan(
        &self,
        subjects: &[Subject],
        command: Command,
        options: &Options,
    ) -> Result<Plan, Error> {
        let tasks = self.plan_tasks(&TABLE, subjects, command, options)?;
        Ok(write_plan(command, tasks))
    }
}

impl Task {
    /// Whether anything in it gives a verdict.
    pub fn checks(&self) -> bool {
        read_task(self).checks()
    }

    /// Whether a step of it waits for a person.
    pub fn needs_approval(&self) -> bool {
        let is_approval = |step: &Step| step.form().needs_person;
        let mut items = self.items.iter();
        items.any(|item| matches!(item, Item::Step { node, .. } if node.has(&is_approval)))
    }

    /// Whether the work begins with the end of all that could be broken.
    pub fn begins_anew(&self) -> bool {
        read_task(self).begins_anew()
    }

    /// The tests that the planner has found for `step` of `instance`.
    pub fn found_tests(&self, instance: &str, step: Option<&Step>) -> Option<&FoundTests> {
        let address = step.map(|step| std::ptr::from_ref(step).addr());
        self.tests.get(&(instance.to_owned(), address))
    }
}

impl Sought {
    /// Where `step` looks for the tests of `instance`. Without a step that runs tests, these are the
    /// directories of all steps that verify the instance.
    pub fn of(task: &Task, instance: &Instance, step: Option<&Step>) -> Self {
        Self::of_verify(task, instance, step.filter(|step| step.form().runs_tests))
    }
}

impl StepWords {
    pub fn from_plan(plan: &Plan) -> Self {
        let mut all = Self::default();
        for task in &plan.tasks {
            let words = all.0.entry(task.subject.name().into()).or_default();
            if let Subject::Cluster(cluster) = &task.subject {
                tree::Cluster::read(&TABLE, cluster).visit_nodes(&mut |path, node| {
                    words.insert(path.to_vec(), node.word().into());
                });
            }
        }
        all
    }
}

impl CheckCoverage {
    /// `duration` is that of the unchanged test.
    pub fn new(task: &Task, duration: Duration) -> Self {
        Self::from_task(&read_task(task), duration)
    }

    /// A warning for each check of `task` that has failed in none of the runs.
    pub fn warnings(&self, task: &Task) -> Vec<WeakPass> {
        self.list_warnings(&read_task(task))
    }
}

/// The title of a step in reports and for `--resume`: its name, or else its text and what it does.
pub fn title(node: &StepNode) -> String {
    plan::title::title(&read_node(node))
}

/// The name of a step among the cases of reports. It differs between steps that check different things.
pub fn case(node: &StepNode) -> String {
    plan::title::case(&read_node(node))
}

/// A hash of the settings of the step, and of the plugins that it uses in `cluster`, without any files.
pub fn inputs(node: &StepNode, cluster: &Cluster) -> String {
    plan::inputs::inputs(&read_node(node), cluster)
}

/// The number of the step that `step` means: a number, a name, or a step's text.
pub fn number(cluster: &Cluster, step: &str) -> Result<usize, Error> {
    let cluster = tree::Cluster::read(&TABLE, &Arc::new(cluster.clone()));
    plan::find_step_number(&cluster, step)
}

/// All expressions of a configuration that cannot be used, apart from those that only lack a cluster.
pub fn misnamed(matrix: &Matrix) -> Vec<Misnamed> {
    plan::find_misnamed(&TABLE, matrix)
}

/// The text of `kitchen plan`: members, phases and steps, with the place of each value. Secrets are masked.
pub fn render(plan: &Plan) -> String {
    plan::render::render(plan.command, &read_plan(plan.clone()).tasks)
}

/// A run of `plan`, not begun yet.
pub fn start(plan: Plan, kitchen: Kitchen, options: run::Options) -> RunHandle {
    run::start_with_config(read_plan(plan), kitchen, None, options, Control::default())
}

/// The weak passes of `task` that need no observation, without those that the file accepts.
pub fn review_plan(task: &Task, matrix: &Matrix, command: Command) -> Vec<WeakPass> {
    rules::plan::review_plan(&read_task(task), matrix, command)
}
