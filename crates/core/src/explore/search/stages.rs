//! The part of the schedule that only an upgrade has: its plain form tells what changes, and each stage needs the one
//! before it.

use std::collections::HashSet;

use super::state::Search;
use crate::event::{Cause, Failure};
use crate::explore::findings::upgrade::judge::read_changes;
use crate::explore::model::{
    EQUAL_HELP, Experiment, Finding, PLAIN_UPGRADE, Phase, REDEPLOY, Stage, Trace,
};
use crate::explore::scenarios::upgrade::series::{Planner, Program};

const NO_SERVER_TO_DELAY: &str = "the replicas were not seen to call a server whose answers could be delayed, so only a request that is slow by itself meets a stop";

impl Search<'_> {
    fn plan_upgrade(&self) -> Option<Program> {
        Some(Planner::new(self.stack, self.results(), self.writer.steps())?.list_experiments())
    }

    /// The stages of this part, except those that follow a dead end.
    pub(super) fn list_stages(&self) -> Vec<Experiment> {
        let Some(mut program) = self.plan_upgrade() else {
            return Vec::new();
        };
        let mut upgrade = self.results().upgrade.iter();
        if upgrade.all(|own| own.changes.is_empty()) || self.is_dead_end(&program.plain_upgrade) {
            program.series.clear();
        }
        let (number, parts) = self.part;
        let own = program.series.into_iter().skip(number - 1).step_by(parts);
        let is_open = |stage: &Stage| !stage.lead.iter().any(|earlier| self.is_dead_end(earlier));
        let mut names = HashSet::new();
        let mut stages = vec![Experiment::from_stage(program.plain_upgrade)];
        // Two orders can begin alike.
        let others = own.flatten().filter(is_open).map(Experiment::from_stage);
        stages.extend(others.filter(|stage| self.is_selected(stage) && names.insert(stage.name())));
        stages
    }

    /// A failure that did not repeat ends no series, and neither does one that a later stage turned out to have caused.
    fn is_dead_end(&self, stage: &Stage) -> bool {
        let (results, name) = (self.results(), stage.name());
        let shows = |finding: &Finding| finding.shown_by.contains_key(&name);
        let has_entry = results.list_known().chain(&results.unconfirmed).any(shows);
        let trial = results.find_trial(&name);
        results
            .list_known()
            .any(|own| own.fault == stage.fault && shows(own))
            || (trial.is_some_and(|trial| !trial.broken.is_empty()) && !has_entry)
            || !results.not_covered.is_possible(&name)
    }

    /// Whether the stages before `experiment` have their results.
    pub(super) fn may_begin(&self, next: &Experiment) -> bool {
        let Some(stage) = next.stage.as_ref().filter(|_| !is_plain_upgrade(next)) else {
            return true;
        };
        let is_settled = |name: &str| {
            let mut suspects = self.inquiries.iter().map(|own| &own.suspicion.experiment);
            let trial = self.results().find_trial(name);
            trial.is_some_and(|trial| trial.missing_writes == 0)
                && suspects.all(|suspect| suspect.name() != name)
        };
        let last = stage.lead.last().cloned().map(Experiment::from_stage);
        let wanted = last.filter(|last| self.is_selected(last));
        is_settled(PLAIN_UPGRADE) && wanted.is_none_or(|last| is_settled(&last.name()))
    }

    /// Takes what the run of a stage has shown about the releases. Returns the stage as it is planned with that.
    pub(super) fn learn_from_stage(
        &mut self,
        experiment: Experiment,
        trace: &Trace,
    ) -> Result<Experiment, Failure> {
        let results = &mut self.register.results;
        let Some((stage, upgrade)) = experiment.stage.as_ref().zip(results.upgrade.as_mut()) else {
            return Ok(experiment);
        };
        if stage.fault == REDEPLOY && stage.controls.is_empty() {
            let gaps = &mut results.not_covered.unsupported;
            gaps.entry(stage.name_held_stops())
                .or_insert(NO_SERVER_TO_DELAY.into());
        }
        let Some(changes) = read_changes(trace).filter(|_| is_plain_upgrade(&experiment)) else {
            return Ok(experiment);
        };
        let stack = self.stack;
        if changes.is_empty() && !upgrade.tooling.has_old_files {
            let from = &upgrade.from;
            let message = format!(
                "the release `{from}` equals the working tree: its variables change no member"
            );
            let hints = ["Check their names and values.", EQUAL_HELP];
            return Err(Failure::new(Cause::Config, message).with_hints(hints));
        }
        let unchanged = || stack.suites().filter(|suite| !changes.contains_key(*suite));
        let images =
            unchanged().filter_map(|own| stack.outline.service_of(own)?.unversioned_image.clone());
        upgrade.unversioned_images = images.collect();
        upgrade.unchanged = unchanged().cloned().collect();
        upgrade.changes = changes;
        let old_check = trace.repetitions(Phase::Return);
        upgrade.needs_new_check = old_check.is_some_and(|runs| runs.failures == runs.runs);
        self.update_upgrade();
        Ok(self.list_stages().swap_remove(0))
    }

    pub(super) fn update_upgrade(&mut self) {
        let program = self.plan_upgrade();
        let upgrade = self.register.results.upgrade.as_mut();
        if let Some((program, upgrade)) =
            program.zip(upgrade.filter(|upgrade| !upgrade.changes.is_empty()))
        {
            upgrade.orders = program.orders;
            upgrade.skipped = program.skipped;
            upgrade.tooling.jobs = program.jobs;
        }
    }
}

pub(super) fn is_plain_upgrade(experiment: &Experiment) -> bool {
    experiment.name() == PLAIN_UPGRADE
}
