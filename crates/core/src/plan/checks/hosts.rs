//! The hosts that a task would install, for drivers that have a pool of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::matrix::{Instance, Kind};
use crate::plan::obstacle::Obstacle;
use crate::plan::planner::Planner;
use crate::plan::{Task, plugin_context};

impl Planner<'_> {
    /// Notes the hosts in `task`.
    pub(in crate::plan) fn hosts(&self, task: &mut Task, found: &mut Vec<Obstacle>) {
        let installer = |instance: &Instance| {
            self.registry
                .builtin_driver(&instance.driver.name)?
                .installer()
        };
        let mut installed: Vec<&Arc<Instance>> = Vec::new();
        task.visit_actions(|_, action, member, _| {
            if action.form.installs_host {
                installed.extend(member);
            }
        });
        installed.retain(|it| installer(it).is_some());
        let mut by_driver: BTreeMap<&str, Vec<&Arc<Instance>>> = BTreeMap::new();
        for member in installed {
            let members = by_driver.entry(&member.driver.name).or_default();
            members.extend(
                members
                    .iter()
                    .all(|it| it.name != member.name)
                    .then_some(member),
            );
        }
        let mut lines = Vec::new();
        // Wrong settings are reported once, with their place.
        for members in by_driver
            .values()
            .filter(|_| found.is_empty())
            .collect::<Vec<_>>()
        {
            let contexts = members
                .iter()
                .map(|it| plugin_context(self.project, it, Kind::Driver, ""));
            let contexts: Vec<_> = contexts.collect();
            match installer(members[0]).map(|it| it.preview(&contexts)) {
                Some(Err(error)) => {
                    found.push(Obstacle::new(error.message, error.hints).in_files());
                }
                preview => lines.extend(preview.into_iter().flatten().flatten()),
            }
        }
        task.hosts = lines;
    }
}
