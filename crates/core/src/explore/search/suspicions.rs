//! Opens an inquiry for each broken rule that no known finding explains, as soon as a failure lasts unusually long.

use std::time::Duration;

use banquet_sdk::wording::time;
use tokio::time::Instant;

use super::copy::Past;
use super::inquiry::{Inquiry, Role, Suspicion};
use super::state::Search;
use super::variants::with_real_length;
use crate::explore::findings::judge::needs_control;
use crate::explore::model::{Experiment, Finding, Observation, Phase, Progress, Severity, Update};
use crate::explore::rules::{
    Breach, FAILS_OVER, Purpose, RECOVERS, RETURNS, Rule, STEADY, Symptom,
};

pub(super) const EXPLAINED: &str = "Another finding explains it.";
const ALLOWED_DELAY: &str = "It is only a delay, which these settings allow.";

impl Search<'_> {
    /// Takes the progress of a running job.
    pub fn observe(&mut self, number: usize, progress: Progress, now: Instant) {
        self.copies[number].progress = progress;
        let running = self.copies[number].find_experiment();
        let Some(experiment) = running.filter(|experiment| experiment.stage.is_none()) else {
            return;
        };
        let (rule, when) = match progress.phase {
            Phase::Watch if experiment.has_requests => (&FAILS_OVER, "During"),
            Phase::Recovery => (&RECOVERS, "After"),
            Phase::Return => (&RETURNS, "After"),
            // A backlog may take any time.
            Phase::Audit if !experiment.scenario.needs_work() => (&RECOVERS, "After"),
            _ => return,
        };
        let waited = Duration::from_secs(progress.waited(now).as_secs());
        let case = self.writer.case(rule, experiment, Purpose::Search);
        if waited < self.time_for_suspicion(rule) + case.steps.usual_check
            || !self.writer.is_judged(rule, &case)
            || self.find_inquiry(experiment, rule).is_some()
        {
            return;
        }
        let (event, waited) = (experiment.describe(), time(waited));
        let message = format!("{when} {event}, the cluster has not worked for {waited}.");
        let breach = Breach::damage(message);
        let measured = with_real_length(experiment, rule, progress.held);
        let seen = Observation::empty(now);
        let suspicion = self.suspect(&measured, Symptom { rule, breach }, &seen, &[]);
        self.open_inquiry(suspicion, Some(number));
    }

    /// `history` has the experiments that the machines had been through.
    pub(super) fn add_symptom(
        &mut self,
        experiment: &Experiment,
        symptom: Symptom,
        seen: &Observation,
        history: &[Past],
    ) {
        self.settle(experiment, &symptom);
        self.raise(self.suspect(experiment, symptom, seen, history));
    }

    pub(super) fn suspect(
        &self,
        experiment: &Experiment,
        symptom: Symptom,
        seen: &Observation,
        history: &[Past],
    ) -> Suspicion {
        let describer = self.describer();
        let mut rivals = describer.list_moves(seen);
        rivals.retain(|moved| moved.fault() != experiment.fault());
        let is_doubtful = needs_control(experiment, &seen.trace, self.writer.usual_check);
        Suspicion {
            finding: describer.describe(std::slice::from_ref(experiment), &symptom, seen),
            experiment: with_real_length(experiment, symptom.rule, seen.trace.time_of_fault()),
            needs_control: is_doubtful && !symptom.rule.is_about_work(),
            history: history.iter().map(|past| past.experiment.clone()).collect(),
            symptom,
            rivals,
        }
    }

    /// Takes a suspicion whose time is up.
    pub(super) fn raise(&mut self, new: Suspicion) {
        let fails = self.register.add_symptom(&new.experiment, &new.symptom);
        let is_known = !fails || self.register.merge_into_confirmed(&new.finding);
        if let Some(index) = self.find_inquiry(&new.experiment, new.symptom.rule) {
            let Inquiry {
                suspicion, filed, ..
            } = &self.inquiries[index];
            // Tests that have begun on a guess count only if that was right.
            let was_right = suspicion.finding.severity() == new.finding.severity()
                && suspicion.needs_control == new.needs_control;
            if filed.is_none() && (is_known || !was_right) {
                let reason = match (fails, is_known) {
                    (false, _) if new.finding.severity() == Severity::Delay => ALLOWED_DELAY,
                    (false, _) => "These settings allow it.",
                    (_, true) => EXPLAINED,
                    _ => "It has ended otherwise than expected.",
                };
                self.drop_inquiry(index, reason);
            }
        }
        if !is_known {
            self.open_inquiry(new, None);
        }
    }

    /// Opens an inquiry, or brings that of the same failure up to date.
    pub(super) fn open_inquiry(&mut self, mut suspicion: Suspicion, origin: Option<usize>) {
        suspicion.finding.is_open = origin.is_some();
        let rounds = self.write_suspect(&suspicion);
        let mut finding = suspicion.finding.clone();
        // A check can fail by itself, but damaged work and a leak are facts.
        let is_fact =
            origin.is_none() && (finding.has_damaged_work() || finding.rule == STEADY.word);
        let mut inquiry = match self.find_inquiry(&suspicion.experiment, suspicion.symptom.rule) {
            Some(index) if self.inquiries[index].best.is_some() => return,
            Some(index) => self.inquiries.remove(index),
            None => {
                let mut inquiry = Inquiry::new(suspicion.clone());
                if !is_fact && !self.stack.accepts(&finding) && !self.is_expected(&finding) {
                    let update = Update::Suspected(finding.clone().into());
                    self.register.show(update);
                    inquiry.is_shown = true;
                }
                inquiry.offer(&self.writer, Role::Suspect, vec![rounds.clone()]);
                inquiry.offer(&self.writer, Role::Control, self.list_controls(&suspicion));
                inquiry
            }
        };
        let listed = self.register.find(&inquiry.suspicion.finding.reproducer);
        (finding.runs, finding.doubt) =
            listed.map_or((0, None), |own| (own.runs, own.doubt.clone()));
        self.register.withdraw(&inquiry.suspicion.finding);
        if !inquiry.has_begun || origin.is_none() {
            let simpler = self.list_simpler(&suspicion, None);
            inquiry.offer(&self.writer, Role::Simpler, simpler);
        }
        // The guilty service of a group, or the guilty one of two experiments, may be another than the accepted one.
        let is_clear =
            !suspicion.experiment.cast.has_group() && (suspicion.rivals.is_empty() || !is_fact);
        let is_accepted = is_clear && self.stack.accepts(&finding);
        (inquiry.suspicion, inquiry.origin) = (suspicion, origin);
        let lines = inquiry.write(&self.writer, &rounds);
        if is_fact || (is_accepted && origin.is_none()) {
            let reproducer = finding.reproducer.clone();
            if !self.register.file(finding, lines, inquiry.filed.as_ref()) || is_accepted {
                if is_accepted && inquiry.is_shown {
                    let name = inquiry.suspicion.experiment.name();
                    self.register
                        .note(format!("No longer suspected: {name}. It is accepted."));
                }
                return;
            }
            inquiry.filed = Some(reproducer);
        } else {
            self.register.add_unconfirmed(&finding, lines);
        }
        self.inquiries.push(inquiry);
    }

    /// Whether a known finding is likely to explain a suspicion, once all its evidence is there.
    pub(super) fn is_expected(&self, suspicion: &Finding) -> bool {
        let mut known = self.results().list_known();
        suspicion.is_open
            && !suspicion.has_damaged_work()
            && known.any(|known| known.is_near(suspicion))
    }

    fn find_inquiry(&self, experiment: &Experiment, rule: &Rule) -> Option<usize> {
        let mut inquiries = self.inquiries.iter();
        inquiries.position(|inquiry| inquiry.is_about(experiment, rule))
    }

    pub(super) fn drop_inquiry(&mut self, index: usize, reason: &str) {
        let inquiry = self.inquiries.remove(index);
        self.register.withdraw(&inquiry.suspicion.finding);
        if inquiry.is_shown {
            let name = inquiry.suspicion.experiment.name();
            let note = format!("No longer suspected: {name}. {reason}");
            self.register.note(note);
        }
    }

    /// The failure has ended in time.
    pub(super) fn clear_suspicion(&mut self, experiment: &Experiment, rule: &Rule) {
        let index = self.find_inquiry(experiment, rule);
        if let Some(index) = index.filter(|index| self.inquiries[*index].filed.is_none()) {
            self.drop_inquiry(index, "It has ended by itself.");
        }
    }

    /// Call it when a job has ended. Its failures are over, or cannot be watched any more.
    pub(super) fn release_origin(&mut self, number: usize) {
        let has_losses = self.copies[number].has_losses();
        let is_over = |inquiry: &Inquiry| {
            inquiry.origin == Some(number) && !(inquiry.is_about_work() && has_losses)
        };
        while let Some(index) = self.inquiries.iter().position(is_over) {
            self.inquiries[index].origin = None;
            let own = self.inquiries[index].suspicion.clone();
            let has_result = self.results().find_trial(&own.experiment.name()).is_some();
            if has_result && !own.symptom.rule.is_about_work() {
                self.clear_suspicion(&own.experiment, own.symptom.rule);
            }
        }
    }

    fn settle(&mut self, experiment: &Experiment, symptom: &Symptom) {
        let rule = symptom.rule;
        let mut accepted = self.stack.settings.accept.iter();
        let depends_on_fault = accepted.any(|known| {
            known.rule == rule.word && (known.fault.is_some() || known.cause.is_some())
        });
        // The loss of one replica does not show the time that a request can hang.
        let is_measured = rule.worst == Severity::Damage || !experiment.takes_one_replica();
        let is_worst = rule.is_about_service && symptom.breach.severity == rule.worst;
        let services = experiment.lost_services();
        if is_worst && is_measured && !depends_on_fault && services.len() == 1 {
            let pairs = services.into_iter().map(|service| (rule.word, service));
            self.settled.extend(pairs);
        }
    }
}
