//! Keeps the results, and files each finding once. It leaves the output to its caller, as a list of notices.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::describe::to_delay;
use super::judge::to_seconds;
use crate::explore::model::{
    Experiment, Exploration, Finding, Line, Severity, Stack, Status, Trial, Update,
};
use crate::explore::rules::promises::is_enforced;
use crate::explore::rules::{Symptom, are_related};

pub(crate) enum Notice {
    Show(Update),
    /// The lines follow the setup.
    WriteReproducer(Box<Finding>, Vec<Line>),
    RemoveReproducer(String),
}

pub(crate) struct Register<'a> {
    stack: &'a Stack,
    pub results: Exploration,
    pub notices: Vec<Notice>,
    /// The reproducers that this run has written or taken over.
    files: BTreeSet<String>,
}

impl<'a> Register<'a> {
    pub fn new(stack: &'a Stack, results: Exploration) -> Self {
        let files = results.list_known().map(|known| known.reproducer.clone());
        Self {
            files: files.collect(),
            notices: Vec::new(),
            stack,
            results,
        }
    }

    pub fn show(&mut self, update: Update) {
        self.notices.push(Notice::Show(update));
    }

    pub fn note(&mut self, text: impl Into<String>) {
        self.show(Update::Note(text.into()));
    }

    /// They end with the removal of the reproducers that no finding has any more.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        let results = &self.results;
        let unused = self.files.extract_if(.., |file| {
            let mut all = results
                .list_known()
                .chain(&results.unconfirmed)
                .chain(&results.not_retested);
            all.all(|finding| finding.reproducer != *file)
        });
        self.notices.extend(unused.map(Notice::RemoveReproducer));
        std::mem::take(&mut self.notices)
    }

    pub fn find_trial(&mut self, experiment: &Experiment) -> Option<&mut Trial> {
        let name = experiment.name();
        let mut trials = self.results.experiments.iter_mut();
        trials.rfind(|trial| trial.name == name)
    }

    /// Adds a broken rule to the trial of `experiment`. Returns whether it would fail the run.
    pub fn add_symptom(&mut self, experiment: &Experiment, symptom: &Symptom) -> bool {
        let Symptom { rule, breach } = symptom;
        let is_delay = breach.severity == Severity::Delay;
        if let Some(trial) = self.find_trial(experiment) {
            trial.broken.retain(|word| !are_related(word, rule.word));
            let has_damage = !is_delay || (!trial.broken.is_empty() && trial.delay.is_none());
            let lasted = to_seconds(breach.lasted.as_micros() as u64);
            trial.delay = (!has_damage).then(|| lasted.max(trial.delay.unwrap_or_default()));
            let position = if is_delay { trial.broken.len() } else { 0 };
            trial.broken.insert(position, rule.word.into());
            let words = breach.words.clone().unwrap_or_else(|| symptom.describe());
            trial.symptoms.insert(rule.word.into(), words);
        }
        let settings = &self.stack.settings;
        let fails = match &experiment.stage {
            // Damaged work counts unless the user has ruled out this way to deploy.
            Some(stage) if rule.is_about_work() => {
                settings.promises.get(stage.promise) != Some(&false)
            }
            Some(stage) => is_enforced(stage.promise, self.stack, &self.results.map),
            None => settings.fails_on(rule.word, breach.severity),
        };
        if is_delay {
            let delay = to_delay(experiment, symptom, !fails);
            self.results.delays.push(delay);
        }
        fails
    }

    /// Lists a suspicion until it is confirmed, so that an interruption does not lose it.
    pub fn add_unconfirmed(&mut self, finding: &Finding, lines: Vec<Line>) {
        self.withdraw(finding);
        let is_same = |known: &Finding| known.reproducer == finding.reproducer;
        let earlier = &self.results.not_retested;
        if !self.results.list_known().chain(earlier).any(is_same) {
            self.write_reproducer(finding, lines);
        }
        self.results.unconfirmed.push(finding.clone());
    }

    pub fn withdraw(&mut self, suspicion: &Finding) {
        let unconfirmed = &mut self.results.unconfirmed;
        unconfirmed.retain(|other| other.reproducer != suspicion.reproducer);
    }

    /// The finding or suspicion with this reproducer.
    pub fn find(&mut self, reproducer: &str) -> Option<&mut Finding> {
        let results = &mut self.results;
        let known = results.findings.iter_mut().chain(&mut results.accepted);
        let mut all = known.chain(&mut results.unconfirmed);
        all.find(|finding| finding.reproducer == reproducer)
    }

    pub fn count_run(&mut self, reproducer: &str, has_failed: bool) -> Option<Finding> {
        let finding = self.find(reproducer)?;
        finding.runs += 1;
        finding.failed_runs += usize::from(has_failed);
        Some(finding.clone())
    }

    /// Files a finding of an earlier run whose reproducer has failed again.
    pub fn file_again(&mut self, finding: Finding) {
        if self.stack.accepts(&finding) {
            return self.results.accepted.push(finding);
        }
        let findings = &mut self.results.findings;
        findings.push(finding);
        findings.sort_by_key(|finding| Reverse(finding.severity()));
    }

    /// Returns whether a known finding explains `new`, and has taken its experiments.
    pub fn merge_into_confirmed(&mut self, new: &Finding) -> bool {
        self.merge_into(new, |known| known.confirmed)
    }

    fn merge_into(&mut self, new: &Finding, is_candidate: impl Fn(&Finding) -> bool) -> bool {
        let results = &mut self.results;
        let failing = results.findings.iter_mut().filter(|own| is_candidate(own));
        let mut known = failing.chain(&mut results.accepted);
        let found = known.find(|finding| self.stack.may_merge(finding, new));
        found.map(|finding| finding.add_experiments(new)).is_some()
    }

    /// Files `finding` in place of the one with the `earlier` reproducer. Returns false if a known one explains it.
    pub fn file(
        &mut self,
        mut finding: Finding,
        lines: Vec<Line>,
        earlier: Option<&String>,
    ) -> bool {
        let stack = self.stack;
        let is_own = |other: &mut Finding| Some(&other.reproducer) == earlier;
        let mut own: Vec<Finding> = self.results.findings.extract_if(.., is_own).collect();
        let was_shown = !own.is_empty();
        own.extend(self.results.accepted.extract_if(.., is_own));
        for other in &own {
            finding.absorb(other);
        }
        // If a known finding did not repeat, this one may give it a reproducer.
        if self.merge_into(&finding, |known| known.confirmed || !finding.confirmed) {
            return false;
        }
        let results = &mut self.results;
        let is_replaced = |other: &mut Finding| {
            finding.confirmed && !other.is_open && stack.may_merge(&finding, other)
        };
        let mut replaced: Vec<Finding> = results.findings.extract_if(.., is_replaced).collect();
        let is_announced = was_shown || !replaced.is_empty();
        replaced.extend(results.unconfirmed.extract_if(.., is_replaced));
        for other in &replaced {
            finding.absorb(other);
        }
        self.write_reproducer(&finding, lines);
        let mut before = self
            .results
            .not_retested
            .iter()
            .chain(&self.results.gone)
            .chain(&own);
        if before.any(|other| other.status != Status::New && finding.repeats(other)) {
            finding.status = Status::Known;
        }
        if stack.accepts(&finding) {
            finding.status = Status::Known;
            self.results.accepted.push(finding);
            return true;
        }
        if !is_announced {
            self.show(Update::Found(finding.clone().into()));
        } else if earlier != Some(&finding.reproducer) {
            self.show(Update::Reduced(finding.clone().into()));
        }
        let findings = &mut self.results.findings;
        findings.push(finding);
        findings.sort_by_key(|finding| Reverse(finding.severity()));
        true
    }

    pub fn write_reproducer(&mut self, finding: &Finding, mut lines: Vec<Line>) {
        // The fix may remove the link.
        for keys in lines.iter_mut().filter_map(|own| own.step.get_mut("sweep")) {
            keys["or_all"] = true.into();
        }
        self.files.insert(finding.reproducer.clone());
        let notice = Notice::WriteReproducer(finding.clone().into(), lines);
        self.notices.push(notice);
    }
}
