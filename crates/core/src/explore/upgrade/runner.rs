//! The course of an upgrade's exploration: the two controls, the plain upgrade, and then each series on a free copy.

use std::collections::{BTreeSet, HashSet};

use tokio::sync::Notify;

use super::confirmation::Confirmation;
use super::judge::{find_doubt, has_damaged_work, read_changes, summarize};
use super::old_release::EQUAL_HELP;
use super::promises::{REDEPLOY, UPGRADE};
use super::schedule::Schedule;
use super::series::{Planner, Program, Series, is_enforced};
use super::stage::{Author, Hold, Stage};
use crate::event::{Cause, Failure};
use crate::explore::baseline;
use crate::explore::copies::Copies;
use crate::explore::deployment::Tooling;
use crate::explore::experiments::script::Phase;
use crate::explore::findings::contract::rule_out_page;
use crate::explore::lab::copy::{Condition, Lab, Observation};
use crate::explore::lab::output::Shapes;
use crate::explore::results::{Trial, Upgrade};
use crate::explore::shared::{Shared, Update};

const NO_SERVER_TO_DELAY: &str = "the replicas were not seen to call a server whose answers could be delayed, so only a request that is slow by itself meets a stop";

struct Runner<'a> {
    shared: &'a Shared<'a>,
    copies: &'a Copies<'a>,
    author: Author<'a>,
    usual_lines: Shapes,
    finished_jobs: BTreeSet<String>,
    schedule: Schedule<'a>,
    changed: Notify,
}

enum Attempt {
    Ran(Box<Observation>),
    /// Why the cluster cannot have the steps.
    Refused(String),
}

pub(in crate::explore) async fn explore<'a>(
    shared: &'a Shared<'a>,
    copies: &'a Copies<'a>,
    labs: &[Lab<'a>],
) -> Result<(), Failure> {
    let stack = shared.stack;
    let from = stack.name_old_release();
    let explain = |release: &str, failure: Failure| match failure.cause {
        Cause::Interrupted => failure,
        _ => failure.prefixed(format!(
            "{release} does not work when fresh, so no upgrade was tried"
        )),
    };
    let mut baseline = baseline::measure(shared, &labs[0])
        .await
        .map_err(|failure| explain("the new release", failure))?;
    shared.note(format!(
        "The new release works when fresh. Starting {from}."
    ));
    let writer = baseline::start_old_release(shared, &labs[0], &mut baseline)
        .await
        .map_err(|failure| explain(&format!("the old release `{from}`"), failure))?;
    shared.note(format!("{from} works when fresh."));
    copies.prepare(&labs[0], &writer).await?;
    // Only the check has run on these machines.
    if labs[0].works() {
        labs[0].condition.set(Condition::New);
    }
    {
        let mut results = shared.results.borrow_mut();
        results.map = baseline.topology.map(stack);
        results.upgrade.get_or_insert_default().from = from;
        (shared.report)(Update::Mapped(&results.map));
    }
    let runner = Runner {
        shared,
        copies,
        author: Author::new(writer),
        usual_lines: baseline.usual_lines,
        finished_jobs: baseline.topology.finished_jobs,
        schedule: Schedule::new(shared),
        changed: Notify::new(),
    };
    let working = copies.run_workers(labs, &runner.changed, |lab| runner.work(lab));
    let result = working.await;
    let is_refused = matches!(&result, Err(failure) if failure.cause == Cause::Config);
    if !is_refused {
        shared.results.borrow_mut().not_covered.not_run = runner.schedule.list_open();
    }
    result
}

impl<'a> Runner<'a> {
    async fn work(&self, lab: &Lab<'a>) -> Result<(), Failure> {
        let mut is_upgraded = lab.number == 0 && self.begin(lab).await?;
        while !self.shared.ending.is_cancelled() {
            let may_work = self.copies.may_work(lab);
            let open = self.schedule.count_waiting();
            if let Some(series) = may_work
                .then(|| self.schedule.take_series(is_upgraded))
                .flatten()
            {
                let result = if series.is_combined() {
                    self.run_combined(lab, &series, is_upgraded).await
                } else {
                    self.run_series(lab, series, is_upgraded).await
                };
                self.schedule.finish_series();
                self.changed.notify_waiters();
                is_upgraded = result?;
            } else if may_work && open.is_none() && lab.condition.get() != Condition::New {
                self.copies.renew(lab, &self.author.writer).await?;
            } else if (!may_work || open.is_some()) && lab.condition.get() != Condition::Absent {
                // Its health checks and servers would go on loading the workstation.
                lab.destroy().await?;
                is_upgraded = false;
            } else if open == Some(0) && self.schedule.is_idle() {
                break;
            } else {
                self.changed.notified().await;
            }
        }
        Ok(())
    }

    fn plan(&self) -> Program {
        let results = self.shared.results.borrow();
        let unknown = Upgrade::default();
        let upgrade = results.upgrade.as_ref().unwrap_or(&unknown);
        Planner::new(
            self.shared.stack,
            upgrade,
            &results.map,
            &self.finished_jobs,
        )
        .list_experiments()
    }

    /// Runs the plain upgrade, and fills the queue. Returns whether `lab` is at the new release.
    async fn begin(&self, lab: &Lab<'a>) -> Result<bool, Failure> {
        let plain = Series::single(self.plan().plain_upgrade);
        self.schedule.plan_first(plain.clone());
        self.plan_the_rest();
        let is_upgraded = self.run_series(lab, plain, false).await?;
        self.schedule.fill_queue();
        self.changed.notify_waiters();
        Ok(is_upgraded)
    }

    /// Takes the changes from the run of the plain upgrade.
    fn learn(&self, seen: &Observation) -> Result<(), Failure> {
        let Some(changes) = read_changes(&seen.trace) else {
            return Ok(());
        };
        let stack = self.shared.stack;
        let has_same_files = stack
            .old()
            .release
            .as_ref()
            .is_some_and(|old| old.release.root == stack.root());
        if changes.is_empty() && has_same_files {
            let from = stack.name_old_release();
            let message = format!(
                "the release `{from}` equals the working tree: its variables change no member"
            );
            return Err(Failure::new(Cause::Config, message)
                .hint("Check their names and values.")
                .hint(EQUAL_HELP));
        }
        let old_check = seen.trace.repetitions(Phase::Return);
        let mut results = self.shared.results.borrow_mut();
        let upgrade = results.upgrade.get_or_insert_default();
        let suites = stack.members().map(|member| member.suite.clone());
        upgrade.unchanged = suites
            .filter(|suite| !changes.contains_key(suite))
            .collect();
        upgrade.unversioned_images = upgrade
            .unchanged
            .iter()
            .filter_map(|suite| stack.outline.service_of(suite)?.unversioned_image.clone())
            .collect();
        upgrade.changes = changes;
        upgrade.needs_new_check = old_check.is_some_and(|runs| runs.failures == runs.runs);
        drop(results);
        self.plan_the_rest();
        Ok(())
    }

    fn plan_the_rest(&self) {
        let program = self.plan();
        let mut results = self.shared.results.borrow_mut();
        let Some(upgrade) = results
            .upgrade
            .as_mut()
            .filter(|upgrade| !upgrade.changes.is_empty())
        else {
            return;
        };
        upgrade.orders = program.orders;
        upgrade.skipped = program.skipped;
        upgrade.tooling = Tooling::read(self.shared.stack, program.jobs);
        // That of a resumed exploration is out of date.
        upgrade.advice = None;
        let (number, parts) = self.shared.options.part.unwrap_or((1, 1));
        let own_series = program.series.into_iter().skip(number - 1).step_by(parts);
        self.schedule.plan_later(own_series);
    }

    /// Returns whether `lab` is at the new release afterwards.
    async fn run_series(
        &self,
        lab: &Lab<'a>,
        mut series: Series,
        is_upgraded: bool,
    ) -> Result<bool, Failure> {
        // The number of stages that the machines have been through.
        let mut position = (is_upgraded && series.begins_upgraded).then_some(1);
        let mut repeated = HashSet::new();
        while let Some(index) = self.schedule.find_next(&series) {
            if self.is_over_budget() || (position.is_none() && !self.renew(lab, &series).await?) {
                return Ok(false);
            }
            let stage = &series.stages[index];
            let earlier = &series.stages[..index];
            let lead = &earlier[position.unwrap_or(0)..];
            let attempt = self.run_stage(lab, lead, stage).await?;
            if let Some(fallback) = self.find_fallback(lab, earlier, stage, &attempt).await? {
                position = match attempt {
                    Attempt::Ran(_) => Some(index),
                    Attempt::Refused(_) => position.filter(|_| lab.works()),
                };
                series.stages[index] = fallback;
                continue;
            }
            let seen = match attempt {
                Attempt::Ran(seen) => seen,
                Attempt::Refused(reason) => {
                    self.schedule.add_dead_end(stage);
                    self.add_unsupported(stage.name(), reason);
                    return Ok(false);
                }
            };
            rule_out_page(self.shared, lab, &self.author.writer, &seen.trace).await?;
            position = seen.trace.failure().is_none().then_some(index + 1);
            match find_doubt(&seen.trace) {
                Some(doubt) if repeated.insert(index) => {
                    self.shared
                        .note(format!("{} runs again: {doubt}", stage.name()));
                }
                _ => self.settle(lab, earlier, stage, &seen).await?,
            }
        }
        Ok(position == Some(series.stages.len()))
    }

    fn is_over_budget(&self) -> bool {
        self.shared.started.elapsed() >= self.shared.stack.settings.budget()
    }

    /// Returns whether `lab` has new machines. If not, `series` goes back to the queue.
    async fn renew(&self, lab: &Lab<'a>, series: &Series) -> Result<bool, Failure> {
        self.copies.renew(lab, &self.author.writer).await?;
        let is_new = lab.condition.get() == Condition::New;
        if !is_new {
            self.schedule.enqueue([series.clone()]);
        }
        Ok(is_new)
    }

    /// The stage without its hold, if the hold is the reason why `attempt` has not passed.
    /// If it has run, `lab` is then at the release with which `stage` begins.
    async fn find_fallback(
        &self,
        lab: &Lab<'a>,
        earlier: &[Stage],
        stage: &Stage,
        attempt: &Attempt,
    ) -> Result<Option<Stage>, Failure> {
        let Some(hold) = &stage.hold else {
            return Ok(None);
        };
        let reason = match attempt {
            Attempt::Refused(reason) => Some(reason.clone()),
            Attempt::Ran(seen) if seen.trace.failed_phase() == Some(Phase::Fault) => {
                self.run_control(lab, earlier, hold).await?
            }
            Attempt::Ran(_) => None,
        };
        let Some(reason) = reason else {
            return Ok(None);
        };
        self.add_unsupported(stage.name_held_stops(), reason);
        Ok(Some(hold.fallback.clone()))
    }

    /// Why the cluster does not bear `hold`. It takes new machines, because a failure can leave damage.
    async fn run_control(
        &self,
        lab: &Lab<'a>,
        earlier: &[Stage],
        hold: &Hold,
    ) -> Result<Option<String>, Failure> {
        let name = hold.fallback.name();
        self.shared.note(format!(
            "{name} has failed. It delays requests to keep them open, so new machines now get those delays alone."
        ));
        let lines = self.author.write_control(earlier, hold);
        let seen = lab
            .run_on_new_machines(&self.author.writer, &format!("control of {name}"), &lines)
            .await?;
        let failure = seen.trace.failure();
        let own = failure.filter(|_| seen.trace.last_phase() == Phase::Control);
        Ok(own.map(|failure| {
            format!(
                "a short delay of its servers fails by itself: {}",
                failure.message
            )
        }))
    }

    fn add_unsupported(&self, name: String, reason: String) {
        let gaps = &mut self.shared.results.borrow_mut().not_covered;
        gaps.unsupported.insert(name, reason);
    }

    /// Runs a series whose only stage has parts. Files a pass for each of them, or else queues them.
    /// Returns whether `lab` is at the new release afterwards.
    async fn run_combined(
        &self,
        lab: &Lab<'a>,
        series: &Series,
        is_upgraded: bool,
    ) -> Result<bool, Failure> {
        let stage = &series.stages[0];
        // An earlier run that this one resumes has tried them.
        if stage
            .parts
            .iter()
            .any(|part| self.schedule.has_result(part))
        {
            self.schedule.queue_parts(stage);
            return Ok(is_upgraded);
        }
        if self.is_over_budget() || !self.renew(lab, series).await? {
            return Ok(false);
        }
        match self.run_stage(lab, &[], stage).await? {
            Attempt::Ran(seen) if seen.trace.failure().is_none() => {
                for part in &stage.parts {
                    self.add_trial(&summarize(part, &seen));
                }
                self.shared.store()?;
                Ok(true)
            }
            // Neither part may show it again.
            Attempt::Ran(seen) if has_damaged_work(&seen.trace) => {
                let stage = Stage {
                    substitutes: [&stage.parts[..], std::slice::from_ref(stage)].concat(),
                    ..stage.clone()
                };
                self.settle(lab, &[], &stage, &seen).await?;
                self.schedule.queue_parts(&stage);
                Ok(false)
            }
            _ => {
                let name = stage.name();
                self.shared
                    .note(format!("{name} has failed, so each of the two runs alone."));
                self.schedule.queue_parts(stage);
                Ok(false)
            }
        }
    }

    async fn run_stage(
        &self,
        lab: &Lab<'_>,
        lead: &[Stage],
        stage: &Stage,
    ) -> Result<Attempt, Failure> {
        let writer = &self.author.writer;
        let name = stage.name();
        let is_plain = stage.fault == UPGRADE;
        let mut lines = self.author.write(lead, stage, false);
        if is_plain
            && writer
                .check
                .is_some_and(|check| !check["release"].is_null())
        {
            lines.push(self.author.write_old_check());
        }
        let refusal = match lab.run_and_await_ports(writer, &name, &lines).await {
            Ok(seen) => match seen
                .trace
                .failure()
                .filter(|failure| failure.cause == Cause::Config)
            {
                Some(failure) => failure.clone(),
                None if is_plain => return self.learn(&seen).map(|()| Attempt::Ran(seen.into())),
                None => return Ok(Attempt::Ran(seen.into())),
            },
            Err(failure) => failure,
        };
        if is_plain || refusal.cause != Cause::Config {
            return Err(refusal);
        }
        Ok(Attempt::Refused(refusal.message))
    }

    /// Files the result of `stage`, which has followed the `earlier` ones.
    async fn settle(
        &self,
        lab: &Lab<'a>,
        earlier: &[Stage],
        stage: &Stage,
        seen: &Observation,
    ) -> Result<(), Failure> {
        let shared = self.shared;
        // Only now are the members of the plain upgrade known.
        let plain = (stage.fault == UPGRADE).then(|| self.plan().plain_upgrade);
        let stage = plain.as_ref().unwrap_or(stage);
        let has_failed = seen.trace.failure().is_some();
        // Two orders can begin alike, and run at the same time.
        if self.schedule.has_result(stage) && (!has_failed || self.schedule.is_dead_end(stage)) {
            return Ok(());
        }
        if let Some(failure) = seen
            .trace
            .failure()
            .filter(|_| plain.is_some() && find_doubt(&seen.trace).is_some())
        {
            return Err(failure.clone().prefixed("the upgrade could not be tried"));
        }
        if has_failed {
            self.schedule.add_dead_end(stage);
        }
        if stage.fault == REDEPLOY && stage.hold.is_none() {
            // The fallback of a hold has its own reason.
            let gaps = &mut shared.results.borrow_mut().not_covered;
            gaps.unsupported
                .entry(stage.name_held_stops())
                .or_insert_with(|| NO_SERVER_TO_DELAY.into());
        }
        let trial = summarize(stage, seen);
        let is_broken = !trial.broken.is_empty();
        self.add_trial(&trial);
        let is_promised = is_enforced(stage.promise, shared.stack, &shared.results.borrow().map);
        // Damaged work counts unless the user has ruled out this way to deploy.
        let is_ruled_out = shared.stack.settings.promises.get(stage.promise.word) == Some(&false);
        if is_broken && (is_promised || (has_damaged_work(&seen.trace) && !is_ruled_out)) {
            let confirmation = Confirmation {
                shared,
                author: self.author,
                usual_lines: &self.usual_lines,
                lab,
                earlier,
            };
            confirmation.file(stage, seen).await?;
            // From now on, its finding ends the series, if it has one.
            self.schedule.remove_dead_end(stage);
        }
        Ok(shared.store()?)
    }

    fn add_trial(&self, trial: &Trial) {
        let mut results = self.shared.results.borrow_mut();
        results.experiments.retain(|other| other.name != trial.name);
        results.experiments.push(trial.clone());
        let done = results.experiments.len();
        drop(results);
        let total = done + self.schedule.list_open().len();
        (self.shared.report)(Update::Tried { trial, done, total });
    }
}
