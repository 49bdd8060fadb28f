//! Finds what a task leaves out, as far as that needs the plugins or the state. The verdict turns
//! each gap into a warning.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::Tests;
use banquet_sdk_tools::tool::lookup::shown;

use super::negations::ignored_negations;
use crate::matrix::{Action, Cluster, Form, Instance, Kind, Step, StepNode};
use crate::plan::Task;
use crate::plan::command_text::deciding_command;
use crate::plan::planner::Planner;
use crate::plan::request::{Command, Options};
use crate::plan::task::{Gap, Sought};

impl Planner<'_> {
    pub(in crate::plan) fn find_gaps(&self, task: &Task, command: Command) -> Vec<Gap> {
        let mut gaps = ignored_negations(self.registry, &self.project.root, task);
        task.visit_actions(|path, action, member, step| {
            if let Some(member) = member {
                let step = step.map(Arc::as_ref);
                gaps.extend(self.gaps_of_action(task, action, member, step, path));
            }
        });
        if let (Some(cluster), Command::Test) = (task.whole_cluster(), command) {
            gaps.extend(self.unverified_tests(task, cluster));
            gaps.extend(self.unconverged_members(task, cluster));
        }
        gaps
    }

    /// Tests count as run if any multisuite of the file runs them, whether or not it is selected.
    pub(in crate::plan) fn excuse_tests_run_elsewhere(&self, tasks: &mut [Task]) {
        let gaps = tasks.iter().flat_map(|task| &task.gaps);
        let mut unrun: HashSet<PathBuf> = gaps.filter_map(directory_of_gap).cloned().collect();
        for cluster in &self.matrix.clusters {
            if unrun.is_empty() {
                break;
            }
            let Ok(mut task) = self.cluster(cluster, Command::Test, &Options::default()) else {
                continue;
            };
            self.look_for_tests(&mut task);
            let named = self.list_named_test_paths(&task, cluster);
            unrun.retain(|directory| {
                let directory = self.project.root.join(directory);
                let is_named =
                    |path: &PathBuf| directory.starts_with(path) || path.starts_with(&directory);
                !runs_tests_in(&task, &directory) && !named.iter().any(is_named)
            });
        }
        for task in tasks {
            task.gaps
                .retain(|gap| directory_of_gap(gap).is_none_or(|path| unrun.contains(path)));
        }
    }

    /// The paths in the project's tests that a command of `cluster` names, as in `pytest test/integration`.
    fn list_named_test_paths(&self, task: &Task, cluster: &Cluster) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        cluster.visit_nodes(&mut |_, node| {
            let StepNode::Step(step) = node else {
                return;
            };
            let member = task.member_of(step).map(AsRef::as_ref);
            let command = deciding_command(self.registry, &step.action, member, Some(step));
            let command = command.map(|(line, _)| line).unwrap_or_default();
            let words =
                command.split(|letter: char| letter.is_whitespace() || "'\"*;".contains(letter));
            let named = words.map(|word| self.project.root.join(word));
            paths.extend(named.filter(|path| path.starts_with(&self.project.test_dir)));
        });
        paths
    }

    fn gaps_of_action(
        &self,
        task: &Task,
        action: &Action,
        member: &Instance,
        step: Option<&Step>,
        path: &[usize],
    ) -> Vec<Gap> {
        if !action.form.provisions && !action.form.runs_tests {
            return Vec::new();
        }
        let member = &*member.seen_by(step);
        if action.form.provisions {
            return self.ignored_setting(member, path).into_iter().collect();
        }
        let Some((chosen, shadowed)) = task.shadowed_tests(&member.name, step) else {
            return Vec::new();
        };
        let unused = shadowed
            .iter()
            .filter(|directory| !runs_tests_in(task, directory));
        let gap = |directory: &PathBuf| Gap::ShadowedTests {
            step: path.to_vec(),
            directory: shown(directory, &self.project.root).into(),
            chosen: shown(chosen, &self.project.root),
        };
        unused.map(gap).collect()
    }

    /// As in Test Kitchen, an inherited `command` wins over the `script` of a suite.
    fn ignored_setting(&self, member: &Instance, path: &[usize]) -> Option<Gap> {
        let provisioner = &member.provisioner;
        let values = &provisioner.section.values;
        let is_set = |key: &str| values.get(key).is_some_and(|value| !value.is_null());
        if values.len() < 2 {
            return None;
        }
        let info = self.registry.info(Kind::Provisioner, &provisioner.name)?;
        let pair = info
            .alternatives
            .iter()
            .find(|it| it.is_exclusive && is_set(it.winner) && is_set(it.loser))?;
        let origin = |key: &str| {
            provisioner
                .section
                .origin(&format!("/{key}"))
                .map(|it| (&it.file, it.line))
        };
        // A `command` further down was written to replace the script.
        (origin(pair.loser) >= origin(pair.winner)).then(|| Gap::IgnoredSetting {
            step: path.to_vec(),
            instance: member.name.clone(),
            ignored: pair.loser,
            winner: pair.winner,
        })
    }

    /// Directories of the multisuite and of its suites whose tests no `verify` step looks for.
    fn unverified_tests(&self, task: &Task, cluster: &Cluster) -> Vec<Gap> {
        let (mut gaps, mut sought) = (Vec::new(), HashSet::new());
        for member in &cluster.members {
            for step in cluster.verifies(&member.suite) {
                sought.extend(Sought::of_verify(task, member, Some(step)).names);
            }
        }
        for member in &cluster.members {
            for name in [&member.suite, &cluster.multisuite]
                .into_iter()
                .chain(&member.service.base_suite)
            {
                if sought.insert(name.clone())
                    && self.project.test_dir.join(name).is_dir()
                    && let Some(directory) = self.test_directory(member, name)
                {
                    gaps.push(Gap::UnverifiedTests {
                        suite: member.suite.clone(),
                        directory,
                    });
                }
            }
        }
        gaps
    }

    fn test_directory(&self, member: &Instance, name: &str) -> Option<PathBuf> {
        let sought = Sought {
            names: vec![name.to_owned()],
            ..Sought::default()
        };
        match self.looked_up(member, &sought)?.1.taken()? {
            Tests::Directory {
                directory, files, ..
            } if !files.is_empty() && directory.starts_with(self.project.test_dir.join(name)) => {
                Some(shown(directory, &self.project.root).into())
            }
            _ => None,
        }
    }

    /// Members whose first converge comes before the first step of a run that begins in the middle.
    fn unconverged_members(&self, task: &Task, cluster: &Cluster) -> Vec<Gap> {
        let skipped = &cluster.steps[..task.first_step().map_or(0, |number| number - 1)];
        let gap = |member: &Arc<Instance>| {
            let last_action = self
                .facts
                .last_actions
                .get(&member.name)
                .map(String::as_str);
            let converges = |step: &Step| step.form().provisions && step.is_on(&member.suite);
            let index = skipped.iter().position(|node| node.has(&converges))?;
            last_action
                .is_none_or(|it| Form::named(it).is_some_and(Form::changes_members))
                .then(|| Gap::NotConverged {
                    instance: member.name.clone(),
                    converge_step: index + 1,
                })
        };
        // A member that a skipped step has destroyed was converged in its time.
        let is_destroyed = |member: &Instance| {
            let destroys = |step: &Step| step.form().removes_member && step.is_on(&member.suite);
            skipped.iter().any(|node| node.has(&destroys))
        };
        cluster
            .members
            .iter()
            .filter(|it| !is_destroyed(it))
            .filter_map(gap)
            .collect()
    }
}

fn runs_tests_in(task: &Task, directory: &Path) -> bool {
    task.tests
        .values()
        .any(|found| found.files.iter().any(|file| file.starts_with(directory)))
}

fn directory_of_gap(gap: &Gap) -> Option<&PathBuf> {
    match gap {
        Gap::ShadowedTests { directory, .. } | Gap::UnverifiedTests { directory, .. } => {
            Some(directory)
        }
        _ => None,
    }
}
