//! Makes the plan of a command. The files beside it add how clusters and instances are planned.

use super::command_text::classify_expected_failures;
use super::facts::Facts;
use super::request::{Command, Error, Options};
use super::task::{Plan, Subject, Task};
use crate::matrix::Matrix;
use crate::registry::Registry;
use crate::state::{HeldFaults, Project};

/// What a plan is made from.
#[derive(Clone, Copy, Debug)]
pub struct Planner<'a> {
    pub project: &'a Project,
    /// Everything that the configuration describes.
    pub matrix: &'a Matrix,
    pub registry: &'a Registry,
    /// How far everything is.
    pub facts: &'a Facts,
}

impl Planner<'_> {
    /// Plans `command` for `subjects`. A task that cannot run has its reasons in `Task::obstacles`, and
    /// can still be printed.
    pub fn plan(
        &self,
        subjects: &[Subject],
        command: Command,
        options: &Options,
    ) -> Result<Plan, Error> {
        let is_gate =
            options.gate || (command == Command::Test && self.matrix.gate && !options.no_gate);
        if is_gate && (options.keeps_machines() || options.until.is_some()) {
            return Err(Error::PartialGate);
        }
        let is_judged = matches!(command, Command::Test | Command::Verify | Command::Converge);
        let mut tasks = Vec::with_capacity(subjects.len());
        for subject in subjects {
            let mut task = match subject {
                Subject::Instance(instance) => {
                    let mut known = self.matrix.clusters.iter();
                    let cluster =
                        known.find(|cluster| instance.cluster.as_ref() == Some(&cluster.name));
                    self.instance(
                        Task::new(subject.clone(), cluster.cloned()),
                        instance,
                        command,
                        options,
                    )?
                }
                Subject::Cluster(cluster) => self.cluster(cluster, command, options)?,
            };
            if options.failed && task.items.is_empty() {
                continue;
            }
            task.keeps_held_faults = !task.begins_anew()
                && !matches!(
                    command,
                    Command::Heal | Command::Destroy | Command::Snapshot | Command::Restore
                );
            if let Some(cluster) = &task.cluster
                && let Some(record) = self.facts.records.get(&cluster.name)
                && !task.begins_anew()
            {
                task.left.clone_from(&record.broken);
                if task.keeps_held_faults && !task.left.is_empty() {
                    let held = HeldFaults::read(&self.project.kitchen(), &cluster.name);
                    task.left.retain(|fault| !held.contains(fault));
                }
            }
            task.reuse = command == Command::Test
                && !options.keeps_machines()
                && !subject.is_member()
                && !is_gate
                // The inputs of a step are read from the working tree.
                && task.cluster.as_ref().is_none_or(|cluster| cluster.first_release().is_empty())
                && options.reuse.unwrap_or(self.matrix.keeping.reuse);
            task.is_gate = is_gate;
            task.only_warns = options.only_warns || !is_judged || task.cluster.is_none();
            task.omits_cluster = command == Command::Test
                && subject.is_member()
                && task.cluster.as_ref().is_some_and(|cluster| {
                    subjects.iter().all(|other| other.name() != cluster.name)
                });
            self.look_for_tests(&mut task);
            task.gaps = self.find_gaps(&task, command);
            task.command_facts = task
                .cluster
                .as_deref()
                .map(classify_expected_failures)
                .unwrap_or_default();
            self.check(&mut task, command);
            tasks.push(task);
        }
        self.excuse_tests_run_elsewhere(&mut tasks);
        if options.failed && tasks.is_empty() {
            return Err(Error::NothingFailed);
        }
        Ok(Plan { command, tasks })
    }
}
