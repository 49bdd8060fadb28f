//! Takes the result of a job, and above all that of an experiment.

use std::rc::Rc;
use std::time::Duration;

use super::copy::{Condition, Life, Past, Task};
use super::schedule::is_called;
use super::stages::is_plain_upgrade;
use super::state::Search;
use crate::config::nearest;
use crate::event::{Cause, Failure};
use crate::explore::findings::contract::describe_page;
use crate::explore::findings::judge::{find_doubt, find_excuse, find_symptoms, summarize};
use crate::explore::findings::register::Notice;
use crate::explore::model::{
    Effect, Experiment, Exploration, Form, JobEnd, Observation, Phase, Trace, Update, refuse,
};
use crate::explore::rules::Purpose;
use crate::explore::scenarios::{self, SOAK, SWEEP_CUT};
use crate::timeline::work::ProblemKind;

/// After so many experiments in a row without a result, more would be in vain.
const MAX_UNDECIDED: usize = 3;
/// New machines get so many attempts, if the copy has worked before.
const SETUP_ATTEMPTS: usize = 3;
/// If the check fails some time after a fault, its reproducer watches for this long.
const LATE_AFTERMATH: Duration = Duration::from_secs(30);

impl Search<'_> {
    /// Fails if the exploration cannot go on.
    pub fn finish(&mut self, number: usize, end: JobEnd) -> Result<(), Failure> {
        let Some(task) = self.copies[number].task.take() else {
            return Ok(());
        };
        self.update_copy(number, &task, &end);
        match (task, end) {
            (Task::Confirm, end) => self.finish_test(number, end),
            (Task::Replay(path), end) => self.finish_replay(&path, end),
            (Task::Try(own), JobEnd::Ran(seen)) => self.finish_trial(number, *own, &seen.into())?,
            (Task::Try(own), JobEnd::Refused(failure)) => self.add_unsupported(&own, failure)?,
            (Task::Try(own), JobEnd::NotSetUp(error)) => self.finish_setup(number, &own, error)?,
            (Task::Audit, JobEnd::Ran(seen)) => self.finish_audit(number, &seen)?,
            (Task::Audit, JobEnd::Refused(failure)) => return Err(failure),
            (Task::Recheck, JobEnd::Ran(seen)) => self.blame_last_experiment(number, &seen),
            (Task::FillPage(read, lines), JobEnd::Ran(seen))
                if seen.trace.find_stalled_read() == Some((read, lines)) =>
            {
                return Err(self.reject_read(&describe_page(lines)));
            }
            _ => {}
        }
        self.abandon_writes(number);
        self.release_origin(number);
        Ok(())
    }

    /// Lists the experiments that did not run, and the services that only those would have hit.
    pub fn into_results(mut self) -> Exploration {
        self.conclude_replays();
        let mut open = self.list_open();
        let mut left_out = self.list_possible_faults();
        left_out.retain(|fault| !self.concerns_change(fault));
        let mut results = self.register.results;
        if let Some(since) = &mut results.since {
            since.left_out = left_out.iter().map(Experiment::name).collect();
        }
        results.not_covered.not_run = open.iter().map(Experiment::name).collect();
        open.retain(|next| {
            next.stage.is_none() && !next.scenario.is_of_link() && next.scenario.has_fault()
        });
        if results.since.is_some() {
            // A fault of several services also hits those that were left out.
            open.retain(|next| next.cast.services().count() == 1);
        }
        let services = open.iter().flat_map(|next| next.cast.services());
        results.not_covered.without_fault = services.cloned().collect();
        results
    }

    /// Fails if a word of `--experiment` fits nothing on this map.
    pub fn check_selection(&self) -> Result<(), Failure> {
        let all = [self.list_possible_faults(), self.list_stages()].concat();
        // The first stage of an upgrade shows which others it has, and these whether it has idle ones.
        let upgrade = self.results().upgrade.as_ref();
        let is_known = upgrade.is_none_or(|own| !own.changes.is_empty() && self.part.1 == 1);
        let mut words = self
            .stack
            .settings
            .experiments
            .iter()
            .filter(|word| is_known && (upgrade.is_none() || !word.ends_with("idle")));
        let Some(word) = words.find(|word| !all.iter().any(|own| is_called(own, word))) else {
            return Ok(());
        };
        let hint = "Write a name as a run prints it, such as `kill SERVICE` or `cut CLIENT > SERVER, long`, and repeat the option for several. `--only` leaves experiments out, and some need `--write`, a link or replicas.";
        let names = Vec::from_iter(all.iter().map(Experiment::name));
        let near = nearest(word, names.iter().map(String::as_str));
        let failure = refuse(format!("this cluster has no experiment `{word}`"));
        let question = near.map(|near| format!("Did you mean `{near}`?"));
        Err(failure.with_hints(question).hint(hint))
    }

    fn update_copy(&mut self, number: usize, task: &Task, end: &JobEnd) {
        let copy = &mut self.copies[number];
        let has_passed = matches!(end, JobEnd::Ran(seen) if seen.trace.failure().is_none());
        let has_replaced = matches!(task, Task::Try(own) if own.scenario.replaces_machines);
        copy.condition = match (task, end) {
            (_, JobEnd::Refused(_)) => return,
            (Task::Remove, _) => Condition::Absent,
            (_, JobEnd::Done) => Condition::New,
            _ if !has_passed => Condition::Broken,
            (Task::Audit, _) => copy.condition,
            _ if has_replaced && self.stack.has_setup_commands() => Condition::Spent,
            _ if has_replaced && self.stack.settings.prepare.is_some() => Condition::Unprepared,
            (Task::Try(_), _) => Condition::Used,
            _ => Condition::Broken,
        };
        if copy.is_renewing || copy.condition == Condition::Absent {
            copy.life = Life::default();
        }
        match end {
            JobEnd::NotSetUp(failure) => self.count_failed_setup(number, task, failure),
            JobEnd::Done | JobEnd::Ran(_) if !matches!(task, Task::Remove) => {
                (copy.has_worked, copy.failed_setups) = (true, 0);
                let used = self.copies.iter().filter(|copy| copy.has_worked);
                self.register.results.copies = used.count();
            }
            _ => {}
        }
    }

    /// Under other names or beside a twin, a cluster may not work at all. The first copy always takes part.
    fn count_failed_setup(&mut self, number: usize, task: &Task, failure: &Failure) {
        if matches!(task, Task::Try(experiment) if experiment.scenario.fills_volumes) {
            return;
        }
        let copy = &mut self.copies[number];
        copy.failed_setups += 1;
        if number == 0 || (copy.has_worked && copy.failed_setups < SETUP_ATTEMPTS) {
            return;
        }
        self.register
            .note(format!("A copy takes no part: {}", failure.message));
        copy.is_retired = true;
        // The next new copy would probably fail in the same way.
        for other in &mut self.copies[1..] {
            other.is_retired |= !other.has_worked && other.task.is_none();
        }
    }

    fn finish_setup(
        &mut self,
        number: usize,
        experiment: &Experiment,
        failure: Failure,
    ) -> Result<(), Failure> {
        let copy = &self.copies[number];
        if experiment.scenario.fills_volumes {
            // Its data is probably too large.
            let failure = failure.prefixed("the cluster does not start with `volumes: memory`");
            self.register
                .note(format!("No volume is filled, because {}", failure.message));
            let open = self.list_open();
            for other in open.iter().filter(|other| other.scenario.fills_volumes) {
                self.add_unsupported(other, failure.clone())?;
            }
        } else if number == 0 && copy.failed_setups >= SETUP_ATTEMPTS {
            return Err(failure);
        } else if !copy.is_retired {
            self.register
                .note(format!("Trying again, because {}", failure.message));
        }
        Ok(())
    }

    /// A stage whose delays are the obstacle runs again without them.
    pub(super) fn add_unsupported(
        &mut self,
        experiment: &Experiment,
        failure: Failure,
    ) -> Result<(), Failure> {
        let name = match &experiment.stage {
            Some(_) if is_plain_upgrade(experiment) => return Err(failure),
            Some(stage) if !stage.controls.is_empty() => stage.name_held_stops(),
            _ => experiment.name(),
        };
        let gaps = &mut self.register.results.not_covered;
        gaps.unsupported.insert(name, failure.message);
        Ok(())
    }

    fn finish_trial(
        &mut self,
        number: usize,
        experiment: Experiment,
        seen: &Rc<Observation>,
    ) -> Result<(), Failure> {
        let trace = &seen.trace;
        self.copies[number].life.has_memory_volumes |= experiment.scenario.fills_volumes;
        if let Some(failure) = trace.failure().filter(|own| own.cause == Cause::Config) {
            return self.add_unsupported(&experiment, failure.clone());
        }
        if let Some(reason) = find_excuse(self.stack, &experiment, seen) {
            return self.add_unsupported(&experiment, refuse(reason));
        }
        if trace.has_work_problem(ProblemKind::NotReached) {
            self.add_unreached(&experiment, trace);
            self.copies[number].condition = Condition::Used;
            self.take_writes(number, seen);
            return Ok(());
        }
        let experiment = self.learn_from_stage(experiment, trace)?;
        if is_plain_upgrade(&experiment) && trace.failure().is_none() {
            self.check_selection()?;
        }
        self.look_for_page(trace)?;
        self.suspect_last_experiment(number, trace);
        let name = experiment.name();
        if let Some(doubt) = find_doubt(&experiment, trace) {
            if self.repeated.insert(name.clone()) {
                self.register.note(format!("{name} runs again: {doubt}"));
                return Ok(());
            }
            if let Some(failure) = trace.failure().filter(|_| is_plain_upgrade(&experiment)) {
                return Err(failure.clone().prefixed("the upgrade could not be tried"));
            }
        }
        self.learn_map(&experiment, trace);
        let results = &mut self.register.results;
        if let Some(sweep) = trace.sweep() {
            results.add_sweep(&name, sweep);
        }
        if experiment.fault() == SOAK.fault {
            results.growth.extend(trace.list_growth().cloned());
            let gaps: Vec<String> = trace.list_caveats().cloned().collect();
            if !gaps.is_empty() {
                results.not_covered.messages.insert(name.clone(), gaps);
            }
        }
        results.experiments.push(summarize(&experiment, seen));
        // The user sees the result before the suspicions that it raises.
        let position = self.register.notices.len();
        self.judge(&experiment, seen, &self.copies[number].life.history.clone());
        let past = Past {
            experiment,
            seen: seen.clone(),
        };
        self.copies[number].life.history.push(past);
        self.take_writes(number, seen);
        let trials = &self.results().experiments;
        let done = trials.len();
        let total = done + self.list_open().len() + self.list_running().count();
        let update = Update::Tried(trials[done - 1].clone().into(), done, total);
        self.register.notices.insert(position, Notice::Show(update));
        self.require_progress()
    }

    /// Call it for each run that has begun on machines that worked.
    fn suspect_last_experiment(&mut self, number: usize, trace: &Trace) {
        let life = &mut self.copies[number].life;
        life.needs_recheck = !self.stack.is_upgrade()
            && trace.failed_phase() == Some(Phase::Health)
            && trace.work_problem().is_none();
    }

    fn blame_last_experiment(&mut self, number: usize, seen: &Observation) {
        let mut history = self.copies[number].life.history.clone();
        if let Some(Past { mut experiment, .. }) = history.pop() {
            experiment.least_aftermath = LATE_AFTERMATH;
            self.judge(&experiment, seen, &history);
        }
    }

    fn judge(&mut self, experiment: &Experiment, seen: &Observation, history: &[Past]) {
        for symptom in find_symptoms(&self.writer, experiment, Purpose::Search, &seen.trace) {
            self.add_symptom(experiment, symptom, seen, history);
        }
    }

    /// If the link has no message at all, the other sweeps of it would be in vain too.
    fn add_unreached(&mut self, experiment: &Experiment, trace: &Trace) {
        let results = &mut self.register.results;
        let mut reason = "no such message of the work was seen on this link";
        if let Some(sweep) = trace.sweep() {
            results.add_request(sweep);
            reason = sweep.gaps.first().map_or(reason, String::as_str);
        }
        let gaps = &mut results.not_covered;
        gaps.messages.insert(experiment.name(), vec![reason.into()]);
        gaps.unreached.insert(experiment.name());
        if experiment.fault() == SWEEP_CUT.fault {
            for scenario in scenarios::ALL.iter().filter(|scenario| scenario.is_sweep()) {
                let forms = [&Form::Plain].into_iter().chain(scenario.forms);
                let sweeps =
                    forms.map(|form| Experiment::new(scenario, *form, experiment.cast.clone()));
                gaps.unreached.extend(sweeps.map(|sweep| sweep.name()));
            }
        }
    }

    fn learn_map(&mut self, experiment: &Experiment, trace: &Trace) {
        if experiment.stage.is_some() {
            return;
        }
        self.topology.learn(trace);
        let checks = trace.repetitions(Phase::Watch);
        if experiment.scenario.effect == Effect::SwitchesOff
            && checks.is_some_and(|checks| checks.failures < checks.runs)
        {
            let members = experiment.cast.target.members.clone();
            self.topology.dispensable.extend(members);
        }
        self.update_map();
    }

    fn require_progress(&self) -> Result<(), Failure> {
        let trials = self.results().experiments.iter().rev();
        let doubts: Vec<&String> = trials.map_while(|trial| trial.undecided.as_ref()).collect();
        if doubts.len() < MAX_UNDECIDED || self.stack.is_upgrade() {
            return Ok(());
        }
        let last = doubts[0];
        let message =
            format!("{MAX_UNDECIDED} experiments in a row had no result; the last: {last}");
        Err(Failure::new(Cause::Infrastructure, message))
    }
}
