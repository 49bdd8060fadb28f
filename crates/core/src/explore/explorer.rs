//! The loop of an exploration: each copy confirms a suspicion, or else runs the next experiment.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::time::Duration;

use tokio::sync::Notify;

use super::baseline::Baseline;
use super::copies::Copies;
use super::experiments::experiment::{Effect, Experiment};
use super::experiments::schedule::Schedule;
use super::experiments::script::Phase;
use super::experiments::writer::Writer;
use super::findings::confirmation::confirm;
use super::findings::contract::rule_out_page;
use super::findings::judge::{Symptom, find_symptoms, summarize};
use super::findings::register::{Register, Suspicion};
use super::hash::hash;
use super::lab::copy::{Condition, Lab, Observation};
use super::results::Severity;
use super::rules::rule::Purpose;
use super::scenarios;
use super::shared::{Shared, Update};
use super::topology::Topology;
use crate::event::{Cause, Failure};
use crate::run::search_cache::SearchCache;
use crate::timeline::work::ProblemKind;

/// After so many experiments in a row without a result, more would be in vain.
const MAX_UNDECIDED: usize = 3;
/// If the check fails some time after a fault, its reproducer watches for this long.
const LATE_AFTERMATH: Duration = Duration::from_secs(30);
/// The first setup may have taken much longer than later ones, because it has built images.
const LONGEST_EXPECTED_SETUP: Duration = Duration::from_secs(30);

enum Job {
    Confirm(Box<Suspicion>),
    Try(Box<Experiment>),
}

pub(super) struct Explorer<'a> {
    shared: &'a Shared<'a>,
    writer: Writer<'a>,
    register: Register<'a>,
    copies: &'a Copies<'a>,
    topology: RefCell<Topology>,
    /// The messages of the work, which one sweep learns for the later ones.
    search_cache: SearchCache,
    /// The experiments that a copy has begun.
    taken: RefCell<HashSet<String>>,
    /// Those that belong to other parts.
    foreign: HashSet<String>,
    /// Those that have had no result once.
    repeated: RefCell<HashSet<String>>,
    /// The number of copies that have a job, which may lead to new ones.
    busy: Cell<usize>,
    is_finished: Cell<bool>,
    changed: Notify,
}

impl<'a> Explorer<'a> {
    pub fn new(shared: &'a Shared<'a>, baseline: Baseline<'a>, copies: &'a Copies<'a>) -> Self {
        let mut explorer = Self {
            shared,
            writer: baseline.writer,
            register: Register::new(shared, baseline.writer, baseline.usual_lines),
            copies,
            topology: baseline.topology.into(),
            search_cache: SearchCache::default(),
            taken: RefCell::default(),
            foreign: HashSet::new(),
            repeated: RefCell::default(),
            busy: 0.into(),
            is_finished: false.into(),
            changed: Notify::new(),
        };
        explorer.update_map();
        // Experiments that appear later stay with the part that discovers them.
        if let Some((number, of)) = shared.options.part {
            let names = explorer
                .schedule()
                .open
                .into_iter()
                .map(|experiment| experiment.name());
            explorer.foreign = names
                .filter(|name| hash(name) as usize % of != number - 1)
                .collect();
        }
        explorer
    }

    pub async fn run(&self, labs: &[Lab<'_>]) -> Result<(), Failure> {
        (self.shared.report)(Update::Mapped(&self.shared.results.borrow().map));
        self.copies.advise_on_budget(self.schedule().least_time());
        let working = self
            .copies
            .run_workers(labs, &self.changed, |lab| self.work(lab, labs));
        let result = working.await;
        self.note_open();
        result
    }

    async fn work(&self, lab: &Lab<'_>, labs: &[Lab<'_>]) -> Result<(), Failure> {
        while !self.shared.ending.is_cancelled() && !self.is_finished.get() {
            // Its health checks and servers would go on loading the workstation.
            if !self.copies.may_work(lab) && lab.condition.get() != Condition::Absent {
                lab.destroy().await?;
                continue;
            }
            let job = self
                .copies
                .may_work(lab)
                .then(|| self.take_job(lab, labs))
                .flatten();
            let Some(job) = job else {
                // The first copy always takes part, so no job is left if it finds none.
                if lab.number == 0 && self.busy.get() == 0 {
                    self.is_finished.set(true);
                    break;
                }
                self.changed.notified().await;
                continue;
            };
            self.busy.set(self.busy.get() + 1);
            let result = self.perform(lab, job).await;
            self.busy.set(self.busy.get() - 1);
            self.changed.notify_waiters();
            result?;
            self.shared.store()?;
            self.require_progress()?;
        }
        Ok(())
    }

    fn schedule(&self) -> Schedule {
        let results = self.shared.results.borrow();
        Schedule::new(
            self.shared.stack,
            &results,
            &self.taken.borrow(),
            &self.foreign,
        )
    }

    /// The first of the open experiments that can begin after `wait`.
    fn choose(&self, schedule: Schedule, wait: Duration) -> Option<Experiment> {
        let settings = &self.shared.stack.settings;
        if settings.fail_fast && !self.shared.results.borrow().findings.is_empty() {
            return None;
        }
        let start = self.shared.started.elapsed() + wait;
        let mut open = schedule.open.into_iter();
        open.find(|experiment| start + experiment.length() < settings.budget())
    }

    fn take_job(&self, lab: &Lab<'_>, labs: &[Lab<'_>]) -> Option<Job> {
        let mut schedule = self.schedule();
        // This copy would need new machines to fill a volume, and another one has them.
        if !lab.can_fill_volumes() && labs.iter().any(Lab::has_memory_volumes) {
            schedule
                .open
                .sort_by_key(|experiment| experiment.scenario.fills_volumes);
        }
        let has_first_tries = schedule.has_first_tries;
        let wait = if lab.works() {
            Duration::ZERO
        } else {
            self.writer.setup_time.min(LONGEST_EXPECTED_SETUP)
        };
        let next = self.choose(schedule, wait);
        // Delays wait until the search for damage has tried everything once.
        let least = if has_first_tries && next.is_some() {
            Severity::Damage
        } else {
            Severity::Delay
        };
        if let Some(suspicion) = self.register.take_next(least) {
            return Some(Job::Confirm(suspicion.into()));
        }
        let mut experiment = next?;
        experiment.skipped_rules = self.register.list_settled(&experiment);
        Some(Job::Try(experiment.into()))
    }

    async fn perform(&self, lab: &Lab<'_>, job: Job) -> Result<(), Failure> {
        match job {
            // A copy that has never worked would waste the attempts of a confirmation.
            Job::Confirm(suspicion) if self.copies.is_untried(lab) => {
                self.register.give_back(*suspicion);
                self.copies.renew(lab, &self.writer).await
            }
            Job::Confirm(suspicion) => confirm(&self.register, lab, &suspicion).await,
            // Another copy can begin the experiment meanwhile.
            Job::Try(experiment) if !lab.works() && !self.starts_own_machines(lab, &experiment) => {
                self.copies.renew(lab, &self.writer).await
            }
            Job::Try(experiment) => {
                self.taken.borrow_mut().insert(experiment.name());
                let result = self.try_experiment(lab, &experiment).await;
                self.taken.borrow_mut().remove(&experiment.name());
                result
            }
        }
    }

    fn starts_own_machines(&self, lab: &Lab<'_>, experiment: &Experiment) -> bool {
        !self.copies.is_untried(lab) && experiment.scenario.fills_volumes
    }

    async fn try_experiment(&self, lab: &Lab<'_>, experiment: &Experiment) -> Result<(), Failure> {
        let name = experiment.name();
        let lines = self.writer.experiment(experiment);
        let mut test = match lab.prepare(&self.writer, Some(&self.writer.setup()), &lines) {
            Ok(test) => test,
            Err(failure) => {
                self.add_unsupported(name, &failure);
                return Ok(());
            }
        };
        test.search_cache = Some(self.search_cache.clone());
        let has_setup = test.has_setup;
        let mut seen = lab.run(&name, test).await?;
        lab.await_ports(&self.writer, &mut seen).await?;
        if let Some(failure) = seen
            .trace
            .failure()
            .filter(|failure| failure.cause == Cause::Config)
        {
            self.add_unsupported(name, failure);
            return Ok(());
        }
        if seen.trace.has_work_problem(ProblemKind::NotReached) {
            self.add_unreached(experiment, &seen);
            lab.condition.set(Condition::Used);
            return Ok(());
        }
        if seen.trace.failed_phase() == Some(Phase::Health) && seen.trace.work_problem().is_none() {
            self.blame_last_experiment(lab).await?;
        }
        rule_out_page(self.shared, lab, &self.writer, &seen.trace).await?;
        if let Some(doubt) = seen.trace.find_doubt()
            && self.repeated.borrow_mut().insert(name.clone())
        {
            self.shared.note(format!("{name} runs again: {doubt}"));
            return Ok(());
        }
        if has_setup
            && seen.trace.last_phase() < Phase::Fault
            && let Some(failure) = seen.trace.failure()
        {
            self.give_up_full_volumes(experiment, failure);
            return Ok(());
        }
        let symptoms = find_symptoms(&self.writer, experiment, Purpose::Search, &seen.trace);
        self.add_trial(experiment, &seen, &symptoms);
        for symptom in &symptoms {
            self.register
                .add_symptom(experiment, symptom, &seen, &lab.history.borrow())?;
        }
        lab.history.borrow_mut().push(experiment.clone());
        // Later experiments would lack what these commands have written outside of volumes.
        if self.shared.stack.has_setup_commands()
            && lines.iter().any(|line| line.step.replaces_machines())
        {
            lab.condition.set(Condition::Broken);
        }
        Ok(())
    }

    /// The check has failed before a fault, so the one before may have done damage that showed late.
    async fn blame_last_experiment(&self, lab: &Lab<'_>) -> Result<(), Failure> {
        let history = lab.history.borrow().clone();
        let Some((last, earlier)) = history.split_last() else {
            return Ok(());
        };
        let name = format!("after {}", last.name());
        let seen = lab
            .run_lines(&self.writer, &name, &self.writer.aftermath(last))
            .await?;
        let last = Experiment {
            least_aftermath: LATE_AFTERMATH,
            ..last.clone()
        };
        for symptom in find_symptoms(&self.writer, &last, Purpose::Search, &seen.trace) {
            let mut results = self.shared.results.borrow_mut();
            if let Some(trial) = results
                .experiments
                .iter_mut()
                .rfind(|trial| trial.name == last.name())
            {
                trial.broken.push(symptom.rule.word.into());
            }
            drop(results);
            self.register.add_symptom(&last, &symptom, &seen, earlier)?;
        }
        Ok(())
    }

    fn add_unsupported(&self, name: String, failure: &Failure) {
        let gaps = &mut self.shared.results.borrow_mut().not_covered;
        gaps.unsupported.insert(name, failure.message.clone());
    }

    /// The cluster does not start with its volumes in memory, probably because its data is too large.
    fn give_up_full_volumes(&self, failed: &Experiment, failure: &Failure) {
        let failure = failure
            .clone()
            .prefixed("the cluster does not start with `volumes: memory`");
        self.shared
            .note(format!("No volume is filled, because {}", failure.message));
        for experiment in self.schedule().open.iter().chain([failed]) {
            if experiment.scenario.fills_volumes {
                self.add_unsupported(experiment.name(), &failure);
            }
        }
    }

    /// If the link has no message at all, the other sweeps of it would be in vain too.
    fn add_unreached(&self, experiment: &Experiment, seen: &Observation) {
        let sweep = seen.trace.sweep();
        let first_gap = sweep.and_then(|sweep| sweep.gaps.first());
        let reason = first_gap.map_or(
            "no such message of the work was seen on this link",
            String::as_str,
        );
        let mut results = self.shared.results.borrow_mut();
        if let Some(sweep) = sweep {
            results.add_request(sweep);
        }
        let gaps = &mut results.not_covered;
        gaps.messages.insert(experiment.name(), vec![reason.into()]);
        gaps.unreached.insert(experiment.name());
        if experiment.scenario.fault == scenarios::SWEEP_CUT.fault {
            for scenario in scenarios::ALL.iter().filter(|scenario| scenario.is_sweep()) {
                let plain = Experiment {
                    scenario,
                    ..experiment.clone()
                };
                gaps.unreached.insert(plain.name());
                gaps.unreached.extend(
                    scenario
                        .forms
                        .iter()
                        .map(|form| plain.with_form(*form).name()),
                );
            }
        }
    }

    fn add_trial(&self, experiment: &Experiment, seen: &Observation, symptoms: &[Symptom]) {
        let trial = summarize(experiment, &seen.subject, &seen.trace, symptoms);
        let mut topology = self.topology.borrow_mut();
        topology.learn(&seen.trace);
        let checks = seen.trace.repetitions(Phase::Watch);
        if experiment.scenario.effect == Effect::SwitchesOff
            && checks.is_some_and(|checks| checks.failures < checks.runs)
        {
            topology
                .dispensable
                .extend(experiment.cast.target.members.clone());
        }
        drop(topology);
        self.update_map();
        let done = self.shared.results.borrow().experiments.len() + 1;
        // This experiment is among the taken ones.
        let total = done + self.schedule().open.len() + self.taken.borrow().len() - 1;
        (self.shared.report)(Update::Tried {
            trial: &trial,
            done,
            total,
        });
        let mut results = self.shared.results.borrow_mut();
        if let Some(sweep) = seen.trace.sweep() {
            results.add_sweep(&trial.name, sweep);
        }
        results.experiments.push(trial);
    }

    fn update_map(&self) {
        let topology = self.topology.borrow();
        let mut results = self.shared.results.borrow_mut();
        results.map = topology.map(self.shared.stack);
        results.not_covered.finished_jobs = topology.finished_jobs.iter().cloned().collect();
        let not_measured = topology.not_measured.difference(&topology.finished_jobs);
        results.not_covered.not_measured = not_measured.cloned().collect();
    }

    /// Lists the experiments that did not run, and the services that only those would have hit.
    fn note_open(&self) {
        let open = self.schedule().open;
        let mut results = self.shared.results.borrow_mut();
        results.not_covered.not_run = open.iter().map(Experiment::name).collect();
        let of_members = open
            .iter()
            .filter(|experiment| !experiment.scenario.is_of_link());
        let services = of_members.flat_map(|experiment| experiment.cast.services());
        results.not_covered.without_fault = services.cloned().collect();
    }

    fn require_progress(&self) -> Result<(), Failure> {
        let results = self.shared.results.borrow();
        let trials = results.experiments.iter().rev();
        let doubts: Vec<&String> = trials.map_while(|trial| trial.undecided.as_ref()).collect();
        if doubts.len() < MAX_UNDECIDED {
            return Ok(());
        }
        let message = format!(
            "{MAX_UNDECIDED} experiments in a row had no result; the last: {}",
            doubts[0]
        );
        Err(Failure::new(Cause::Infrastructure, message))
    }
}
