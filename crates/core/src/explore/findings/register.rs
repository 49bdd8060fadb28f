//! Keeps the suspicions until a copy can confirm them, and files each finding once.

use std::cell::RefCell;
use std::collections::HashSet;
use std::time::Duration;

use banquet_system::files::remove_if_exists;

use super::describe::{Describer, describe_delay};
use super::judge::{Symptom, needs_control};
use crate::event::Failure;
use crate::explore::experiments::experiment::Experiment;
use crate::explore::experiments::schedule::survey;
use crate::explore::experiments::script::{Line, Phase};
use crate::explore::experiments::writer::{Rounds, Writer};
use crate::explore::lab::copy::Observation;
use crate::explore::lab::output::Shapes;
use crate::explore::results::{Finding, Severity};
use crate::explore::rules;
use crate::explore::shared::{Shared, Update};

/// A broken rule that no known finding explains.
#[derive(Clone)]
pub(in crate::explore) struct Suspicion {
    pub finding: Finding,
    pub experiment: Experiment,
    pub symptom: Symptom,
    /// The time for which the fault was in force.
    pub held: Duration,
    /// The moves of members that the fault has caused.
    pub side_effects: Vec<Experiment>,
    /// The experiments that the machines had been through.
    pub history: Vec<Experiment>,
    /// Whether a flaky check or an overload could explain it.
    pub needs_control: bool,
}

pub(in crate::explore) struct Register<'a> {
    pub shared: &'a Shared<'a>,
    pub writer: Writer<'a>,
    usual_lines: Shapes,
    waiting: RefCell<Vec<Suspicion>>,
    /// Those that a copy confirms now.
    running: RefCell<Vec<Finding>>,
    /// Each rule and service whose worst result is known.
    settled: RefCell<HashSet<(&'static str, String)>>,
}

impl<'a> Register<'a> {
    pub fn new(shared: &'a Shared<'a>, writer: Writer<'a>, usual_lines: Shapes) -> Self {
        Self {
            shared,
            writer,
            usual_lines,
            waiting: RefCell::default(),
            running: RefCell::default(),
            settled: RefCell::default(),
        }
    }

    pub fn describer(&self) -> Describer<'_> {
        Describer {
            stack: self.shared.stack,
            survey: survey(self.shared.stack, &self.shared.results.borrow()),
            usual_lines: &self.usual_lines,
        }
    }

    /// The rules that `experiment` need not wait for, because it could only show a known result again.
    pub fn list_settled(&self, experiment: &Experiment) -> Vec<&'static str> {
        let settled = self.settled.borrow();
        let is_settled = |word: &&'static str| {
            let mut services = experiment.lost_services().into_iter();
            services.any(|service| settled.contains(&(*word, service)))
        };
        rules::ALL
            .iter()
            .map(|rule| rule.word)
            .filter(is_settled)
            .collect()
    }

    pub fn add_symptom(
        &self,
        experiment: &Experiment,
        symptom: &Symptom,
        seen: &Observation,
        history: &[Experiment],
    ) -> Result<(), Failure> {
        let describer = self.describer();
        self.settle(experiment, symptom);
        self.update_trial(experiment, symptom);
        let settings = &self.shared.stack.settings;
        let is_allowed = !settings.fails_on(symptom.rule.word, symptom.breach.severity);
        if symptom.breach.severity == Severity::Delay {
            let delay = describe_delay(experiment, symptom, is_allowed);
            self.shared.results.borrow_mut().delays.push(delay);
        }
        if is_allowed {
            return Ok(());
        }
        let suspicion = Suspicion {
            finding: describer.describe(experiment, &[], symptom, seen),
            experiment: experiment.clone(),
            symptom: symptom.clone(),
            held: seen.trace.time_of(Phase::Watch),
            side_effects: describer.list_milder_by_evidence(seen),
            history: history.to_vec(),
            needs_control: needs_control(&seen.trace, self.writer.usual_check),
        };
        let finding = &suspicion.finding;
        if self.merge_into_known(finding) {
            return Ok(());
        }
        if !self.has_known_file(finding) {
            let lines = self.write_test(&suspicion, &Rounds::once(experiment));
            self.writer.store_reproducer(finding, &lines)?;
        }
        let mut results = self.shared.results.borrow_mut();
        // In a group, the guilty service may be another than the accepted one.
        if self.shared.stack.accepts(finding) && !experiment.cast.has_group() {
            results.accepted.push(suspicion.finding);
        } else {
            // Stored first, so that an interruption does not lose it.
            results.unconfirmed.push(finding.clone());
            self.waiting.borrow_mut().push(suspicion);
        }
        Ok(())
    }

    /// Damage can show late, and a confirmation can show that it was a delay.
    fn update_trial(&self, experiment: &Experiment, symptom: &Symptom) {
        let name = experiment.name();
        let trials = &mut self.shared.results.borrow_mut().experiments;
        if let Some(trial) = trials.iter_mut().rfind(|trial| trial.name == name) {
            let rule = symptom.rule.word.into();
            trial.symptoms.insert(rule, symptom.describe());
        }
    }

    fn settle(&self, experiment: &Experiment, symptom: &Symptom) {
        let rule = symptom.rule;
        let accept = &self.shared.stack.settings.accept;
        let depends_on_fault = accept
            .iter()
            .any(|known| known.rule == rule.word && known.fault.is_some());
        // The loss of one replica does not show the time that a request can hang.
        let is_measured = rule.worst == Severity::Damage || !experiment.takes_one_replica();
        let services = experiment.lost_services();
        if rule.is_about_service
            && symptom.breach.severity == rule.worst
            && is_measured
            && !depends_on_fault
            && services.len() == 1
        {
            let keys = services.into_iter().map(|service| (rule.word, service));
            self.settled.borrow_mut().extend(keys);
        }
    }

    /// The worst suspicion of at least this severity that need not wait for another confirmation.
    pub fn take_next(&self, least: Severity) -> Option<Suspicion> {
        let mut waiting = self.waiting.borrow_mut();
        for suspicion in std::mem::take(&mut *waiting) {
            if self.merge_into_known(&suspicion.finding) {
                self.withdraw(&suspicion.finding);
            } else {
                waiting.push(suspicion);
            }
        }
        let mut running = self.running.borrow_mut();
        // A delay must not end an exploration with `--fail-fast` while damage is being confirmed.
        let has_damage = running
            .iter()
            .any(|finding| finding.severity() == Severity::Damage);
        let least = if has_damage { Severity::Damage } else { least };
        let due = waiting.iter().enumerate().filter(|(_, suspicion)| {
            let finding = &suspicion.finding;
            finding.severity() >= least && !running.iter().any(|other| other.is_near(finding))
        });
        let (index, _) = due.min_by_key(|(_, suspicion)| {
            let finding = &suspicion.finding;
            (
                std::cmp::Reverse(finding.severity()),
                finding.evidence.includes.len(),
            )
        })?;
        let suspicion = waiting.remove(index);
        running.push(suspicion.finding.clone());
        Some(suspicion)
    }

    /// Gives a suspicion from [`Self::take_next`] to another copy.
    pub fn give_back(&self, suspicion: Suspicion) {
        self.end_confirmation(&suspicion);
        self.waiting.borrow_mut().push(suspicion);
    }

    pub fn end_confirmation(&self, suspicion: &Suspicion) {
        let reproducer = &suspicion.finding.reproducer;
        self.running
            .borrow_mut()
            .retain(|finding| finding.reproducer != *reproducer);
    }

    pub fn unsettle(&self, suspicion: &Suspicion) {
        let rule = suspicion.symptom.rule.word;
        let causes = &suspicion.finding.causes;
        self.settled
            .borrow_mut()
            .retain(|(word, service)| *word != rule || !causes.contains(service));
    }

    /// Removes an unconfirmed finding, and its file.
    pub fn withdraw(&self, finding: &Finding) {
        let mut results = self.shared.results.borrow_mut();
        results
            .unconfirmed
            .retain(|other| other.reproducer != finding.reproducer);
        drop(results);
        if !self.has_known_file(finding) {
            // A leftover file does no harm.
            let _ = remove_if_exists(&self.shared.stack.root().join(&finding.reproducer));
        }
    }

    /// Whether its reproducer has the name of a known finding's.
    fn has_known_file(&self, finding: &Finding) -> bool {
        let results = self.shared.results.borrow();
        let mut known = results.findings.iter().chain(&results.accepted);
        known.any(|other| other.reproducer == finding.reproducer)
    }

    pub fn add_confirmed(
        &self,
        mut finding: Finding,
        suspicion: &Finding,
        lines: &[Line],
    ) -> Result<(), Failure> {
        finding.absorb(suspicion);
        self.withdraw(suspicion);
        // Another copy may have been faster.
        if self.merge_into_known(&finding) {
            return Ok(());
        }
        let stack = self.shared.stack;
        let results = &self.shared.results;
        let unconfirmed = results.borrow().unconfirmed.clone();
        for other in unconfirmed {
            if stack.may_merge(&finding, &other) {
                finding.absorb(&other);
                self.withdraw(&other);
            }
        }
        let is_replaced = |other: &mut Finding| stack.may_merge(&finding, other);
        let replaced: Vec<Finding> = results
            .borrow_mut()
            .findings
            .extract_if(.., is_replaced)
            .collect();
        for other in &replaced {
            finding.absorb(other);
            self.withdraw(other);
        }
        self.writer.store_reproducer(&finding, lines)?;
        if stack.accepts(&finding) {
            results.borrow_mut().accepted.push(finding);
            return Ok(());
        }
        (self.shared.report)(Update::Found(&finding));
        let findings = &mut results.borrow_mut().findings;
        findings.push(finding);
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity()));
        if stack.settings.fail_fast {
            self.shared.ending.cancel();
        }
        Ok(())
    }

    /// Returns whether a known finding explains `new`, and has taken its experiments.
    fn merge_into_known(&self, new: &Finding) -> bool {
        let results = &mut *self.shared.results.borrow_mut();
        // If a finding did not repeat, `new` may give it a better reproducer.
        let confirmed = results.findings.iter_mut().filter(|known| known.confirmed);
        let mut known = confirmed.chain(&mut results.accepted);
        let found = known.find(|finding| self.shared.stack.may_merge(finding, new));
        found.map(|finding| finding.add_experiments(new)).is_some()
    }

    /// The steps of a reproducer after its setup. They end with those of its rule.
    pub fn write_test(&self, suspicion: &Suspicion, rounds: &Rounds) -> Vec<Line> {
        let Symptom { rule, breach } = &suspicion.symptom;
        let mut lines =
            self.writer
                .reproducer(rounds, (rule, breach.severity), suspicion.needs_control);
        let last = lines.iter().rposition(|line| line.phase == rule.phase);
        let mut later = lines.split_off(last.map_or(lines.len(), |index| index + 1));
        later.retain(|line| line.phase == Phase::Audit);
        lines.extend(later);
        lines
    }
}
