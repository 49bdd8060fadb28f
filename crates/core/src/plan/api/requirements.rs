//! The service with which a step checks, before the run, that it has all that it needs.

use banquet_sdk::{Context, Error, PathKind};
use banquet_sdk_tools::settings::missing;
use banquet_stack::release::find_release;

use super::abilities::Abilities;
use super::fault::DescribeFault;
use crate::matrix::{Instance, Kind, Step};
use crate::plan::Task;
use crate::plan::checks::maker::{Maker, missing_path};
use crate::plan::context::plugin_context;
use crate::plan::obstacle::Obstacle;
use crate::plan::planner::Planner;
use crate::plan::task::Subject;
use crate::registry::Registry;

pub(crate) struct Requirements<'a> {
    pub(in crate::plan) planner: &'a Planner<'a>,
    pub(in crate::plan) task: &'a Task,
    pub(in crate::plan) maker: &'a mut Maker,
    pub(in crate::plan) found: &'a mut Vec<Obstacle>,
    /// `None` for an action that a command runs on all members.
    pub step: Option<&'a Step>,
    /// With the settings of the step.
    pub member: Option<&'a Instance>,
}

impl<'a> Requirements<'a> {
    pub fn registry(&self) -> &'a Registry {
        self.planner.registry
    }

    pub fn is_in_cluster(&self) -> bool {
        matches!(self.task.subject, Subject::Cluster(_))
    }

    pub fn cluster(&self) -> Option<&'a crate::matrix::Cluster> {
        self.task.cluster.as_deref()
    }

    pub fn context(&self, member: &Instance, kind: Kind) -> Context {
        plugin_context(self.planner.project, member, kind, "")
    }

    /// Stops the task for a reason that may depend on the workstation.
    pub fn refuse(&mut self, error: Error) {
        Obstacle::new(error.message, error.hints).add_to(self.found);
    }

    /// Stops the task for a mistake in the project's files, which `kitchen validate` reports too.
    pub fn refuse_file(&mut self, message: String, hint: &str) {
        Obstacle::new(message, vec![hint.into()])
            .in_files()
            .add_to(self.found);
    }

    /// The project must have the file that `key` names, unless an earlier command may write it.
    pub fn require_file(&mut self, key: &str, path: &str) {
        if !self.maker.has_run_local_command()
            && let Some(reason) = missing(path, &self.planner.project.root, PathKind::File)
        {
            missing_path(format!("`{key}`: {reason}"), None).add_to(self.found);
        }
    }

    /// The release with these `words` must exist.
    pub fn require_release(&mut self, words: &[String]) {
        // An earlier command may fetch it.
        if !self.maker.has_run_local_command()
            && let Err(error) = find_release(words, &self.planner.project.root)
        {
            self.refuse(error);
        }
    }

    /// The member's plugin must exist, whatever its settings are.
    pub fn require_plugin(&mut self, kind: Kind) {
        if let Some(member) = self.member {
            self.planner.plugin(member, kind, self.found);
        }
    }

    /// The member's plugin must exist and accept its settings.
    pub fn require_settings(&mut self, kind: Kind) {
        if let Some(member) = self.member {
            self.planner.uses(member, kind, self.maker, self.found);
        }
    }

    /// Each of `faults` must be possible on each member of the step.
    pub fn require_faults(&mut self, faults: &[&dyn DescribeFault]) {
        let Some((step, cluster)) = self.step.zip(self.task.cluster.as_ref()) else {
            return;
        };
        for member in step.suites().filter_map(|suite| cluster.member(suite)) {
            self.planner.plugin(member, Kind::Driver, self.found);
            let Ok(driver) = self.registry().driver(&member.driver.name) else {
                continue;
            };
            let abilities = Abilities {
                project: self.planner.project,
                driver: &*driver,
                member,
                is_candidate: !step.choices.is_empty(),
                registry: self.planner.registry,
                cluster,
                sides: &step.groups,
            };
            for mut error in faults.iter().filter_map(|it| it.require(&abilities).err()) {
                error.message = format!("`{}`: {}", step.text, error.message);
                self.refuse(error);
            }
        }
    }
}
