//! Tries the candidates of each inquiry on new machines, and makes the simplest one that fails the reproducer.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use tokio::time::Instant;

use super::choice::Assignment;
use super::copy::Task;
use super::inquiry::{Candidate, Inquiry, Role, Suspicion};
use super::state::{GRACE, Search};
use super::suspicions::EXPLAINED;
use super::variants::{list_harsher, repeat, with_real_length};
use crate::explore::findings::caveats::list_caveats;
use crate::explore::findings::judge::{find_doubt, find_symptoms};
use crate::explore::model::{
    Experiment, Finding, JobEnd, Observation, Phase, Rounds, Severity, Trace, hash,
};
use crate::explore::rules::{Purpose, Symptom};
use crate::timeline::work::ProblemKind;

/// A test that could not run gets so many attempts.
const ATTEMPTS: usize = 3;
/// So many tests of one inquiry may run at once.
const MAX_PARALLEL: usize = 3;
/// A reproducer runs so often, if there is time.
const WANTED_RUNS: usize = 3;

impl Search<'_> {
    /// The positions of the inquiry and of its candidate that a copy runs.
    pub(super) fn find_candidate(&self, number: usize) -> Option<(usize, usize)> {
        let mut inquiries = self.inquiries.iter().enumerate();
        inquiries.find_map(|(index, inquiry)| {
            let mut candidates = inquiry.candidates.iter();
            Some((index, candidates.position(|own| own.copy == Some(number))?))
        })
    }

    /// Drops the candidates that are needless or too late, and ends the inquiries that have none left.
    pub(super) fn advance_inquiries(&mut self, now: Instant) {
        for index in (0..self.inquiries.len()).rev() {
            self.prune_candidates(index, now);
            let inquiry = &self.inquiries[index];
            let finding = &inquiry.suspicion.finding;
            let is_explained = match &inquiry.filed {
                Some(own) => self.register.find(own).is_none(),
                None => !finding.is_open && self.register.merge_into_confirmed(finding),
            };
            if is_explained {
                self.drop_inquiry(index, EXPLAINED);
            } else if inquiry.candidates.is_empty() && inquiry.origin.is_none() {
                self.conclude_inquiry(index);
            }
        }
    }

    /// If nothing has failed and no candidate is left, the harsher tests follow.
    fn prune_candidates(&mut self, index: usize, now: Instant) {
        let mut candidates = std::mem::take(&mut self.inquiries[index].candidates);
        candidates.retain(|own| self.is_still_wanted(&self.inquiries[index], own, now));
        let inquiry = &mut self.inquiries[index];
        inquiry.candidates = candidates;
        if inquiry.candidates.is_empty() && inquiry.origin.is_none() && !inquiry.is_exhausted {
            inquiry.is_exhausted = true;
            let harsher = list_harsher(&inquiry.suspicion);
            inquiry.offer(&self.writer, Role::Harsher, harsher);
            self.prune_candidates(index, now);
        }
    }

    fn is_still_wanted(&self, inquiry: &Inquiry, candidate: &Candidate, now: Instant) -> bool {
        let Symptom { rule, breach } = &inquiry.suspicion.symptom;
        let mut findings = self.results().findings.iter();
        let is_decisive = findings.all(|known| Some(&known.reproducer) == inquiry.filed.as_ref());
        let is_needed = candidate.role <= Role::Suspect;
        let may_end_late = is_needed && (is_decisive || !rule.is_about_work());
        let end = self.deadline + GRACE;
        let first = &candidate.rounds.experiments[0];
        let wait = match breach.severity {
            _ if self.is_ending() && inquiry.filed.is_none() => return false,
            _ if candidate.copy.is_some() => return is_needed || now < end,
            _ if may_end_late => return is_decisive || now < end,
            _ if first.stage.is_some() && !rule.is_about_work() => self.writer.stages().window,
            // A member that has ended fails a test at once.
            Severity::Damage if breach.members.is_empty() => {
                self.stack.settings.time_for_damage(rule)
            }
            _ => breach.lasted.min(GRACE),
        };
        now + self.expected_setup() + first.length() + wait < end
            && (candidate.role != Role::Simpler
                || self.is_worth_trying(&inquiry.suspicion, &candidate.rounds))
    }

    /// Ends an inquiry that has no candidate left.
    fn conclude_inquiry(&mut self, index: usize) {
        let inquiry = self.inquiries.remove(index);
        let finding = &inquiry.suspicion.finding;
        if inquiry.best.is_some() {
            return;
        }
        let settled = &mut self.settled;
        settled
            .retain(|(rule, service)| *rule != finding.rule || !finding.causes.contains(service));
        if let Some((experiment, symptom, seen)) = inquiry.delay {
            let message = &symptom.breach.message;
            self.register
                .note(format!("It ends by itself, so it is a delay: {message}"));
            self.register.withdraw(finding);
            return self.add_symptom(&experiment, symptom, &seen, &[]);
        }
        let listed = self.register.find(&finding.reproducer);
        let result = match listed.map(|listed| (listed.doubt.clone(), listed.runs)) {
            Some((Some(doubt), _)) => format!("The confirmation could not run ({doubt})"),
            None | Some((_, 0)) => return,
            _ if inquiry.filed.is_some() => "It did not repeat, but the damage was seen".into(),
            _ => "It did not repeat, so it is listed as unconfirmed".into(),
        };
        self.register.note(format!("{result}: {}", finding.message));
    }

    /// The suspect itself comes first, and needs `room` only on a saturated workstation. A delay and a repetition wait
    /// unless `has_time`.
    pub(super) fn choose_test(&mut self, has_room: bool, has_time: bool) -> Option<Assignment> {
        let number = self.find_free()?;
        let mut tests = Vec::new();
        for (index, inquiry) in self.inquiries.iter().enumerate() {
            let finding = &inquiry.suspicion.finding;
            let mut others = self.inquiries.iter();
            let must_wait = others.any(|other| other.is_searching() && other.may_explain(inquiry))
                || self.is_expected(finding)
                || (finding.is_open && self.stack.accepts(finding));
            let running = inquiry.candidates.iter().filter(|own| own.copy.is_some());
            if (must_wait && !inquiry.has_begun) || running.count() >= MAX_PARALLEL {
                continue;
            }
            let rank = (Reverse(finding.severity()), finding.evidence.includes.len());
            for (position, Candidate { role, copy, .. }) in inquiry.candidates.iter().enumerate() {
                let is_urgent = finding.severity() == Severity::Damage && *role != Role::Repeat;
                let is_extra = *role <= Role::Suspect && !self.is_saturated;
                if copy.is_none() && (has_room || is_extra) && (has_time || is_urgent) {
                    tests.push((*role, rank, index, position));
                }
            }
        }
        let (role, _, index, position) = tests.into_iter().min()?;
        self.inquiries[index].has_begun = true;
        let candidate = &mut self.inquiries[index].candidates[position];
        candidate.copy = Some(number);
        let faults = &candidate.rounds.experiments;
        let (name, event) = (faults[0].name(), faults[0].describe());
        self.register.note(match (role, faults.len()) {
            (Role::Control, _) => "Trying the writers without a fault, in case of a race".into(),
            (Role::Suspect, _) => format!("Confirming on new machines: {name}"),
            (Role::Repeat, _) => format!("Repeating the reproducer of {name}"),
            _ if !faults[0].has_requests => format!("Trying without requests: {name}"),
            (_, count) if count == 1 || candidate.rounds.are_alternatives => {
                format!("Trying {event}")
            }
            (_, count) if !faults[0].scenario.has_fault() => {
                format!("Trying {count} series of {event}")
            }
            (_, count) => format!("Trying {count} faults in a row, beginning with {event}"),
        });
        let lines = candidate.lines.clone();
        self.assign(number, Task::Confirm, &format!("confirm {name}"), lines)
    }

    pub(super) fn finish_test(&mut self, number: usize, end: JobEnd) {
        let Some((index, position)) = self.find_candidate(number) else {
            return;
        };
        let inquiry = &mut self.inquiries[index];
        let mut candidate = inquiry.candidates.remove(position);
        candidate.copy = None;
        let doubt = match end {
            JobEnd::Ran(seen) if seen.trace.failed_phase() == Some(Phase::Control) => {
                return self.blame_control(index, &seen.trace);
            }
            JobEnd::Ran(seen) if seen.trace.has_work_problem(ProblemKind::NotReached) => return,
            JobEnd::Ran(seen) => match find_doubt(&candidate.rounds.experiments[0], &seen.trace) {
                Some(doubt) => doubt,
                None => return self.judge_test((index, position), candidate, seen),
            },
            JobEnd::Refused(failure) => {
                candidate.doubts = ATTEMPTS;
                failure.message
            }
            JobEnd::NotSetUp(failure) => failure.message,
            JobEnd::Done | JobEnd::Cancelled => return,
        };
        // A copy that has never worked does not use up the attempts.
        candidate.doubts += usize::from(self.copies[number].has_worked);
        if candidate.doubts < ATTEMPTS {
            let name = candidate.rounds.experiments[0].name();
            self.register.note(format!(
                "confirm {name} had no result, and runs again: {doubt}"
            ));
            inquiry.candidates.insert(position, candidate);
        } else if candidate.role == Role::Suspect {
            inquiry.is_exhausted = true;
            inquiry.candidates.clear();
            if let Some(listed) = self.register.find(&inquiry.suspicion.finding.reproducer) {
                listed.doubt = Some(doubt);
            }
        }
    }

    /// The cluster fails without the fault: its check is flaky, or it does not bear the delays of a stage.
    fn blame_control(&mut self, index: usize, trace: &Trace) {
        let inquiry = &mut self.inquiries[index];
        inquiry.candidates.clear();
        let stage = inquiry.suspicion.experiment.stage.clone();
        let (Some(stage), Some(failure), None) = (stage, trace.failure(), &inquiry.best) else {
            let reproducer = &inquiry.suspicion.finding.reproducer;
            self.register.count_run(reproducer, false);
            return;
        };
        let (name, message) = (stage.name(), &failure.message);
        let reason = format!("a short delay of its servers fails by itself: {message}");
        let results = &mut self.register.results;
        results.experiments.retain(|trial| trial.name != name);
        let gaps = &mut results.not_covered;
        gaps.unsupported.insert(stage.name_held_stops(), reason);
        self.drop_inquiry(index, "It runs again without its delays.");
    }

    fn judge_test(
        &mut self,
        (index, position): (usize, usize),
        test: Candidate,
        seen: Box<Observation>,
    ) {
        let inquiry = &mut self.inquiries[index];
        let own = &inquiry.suspicion.symptom;
        let experiment = &test.rounds.experiments[test.rounds.find_last(&seen.trace)];
        let purpose = Purpose::Reproduce(own.breach.severity);
        let mut symptoms = find_symptoms(&self.writer, experiment, purpose, &seen.trace);
        symptoms.retain(|symptom| symptom.rule.family == own.rule.family);
        let is_as_bad = |symptom: &Symptom| symptom.breach.severity >= own.breach.severity;
        let has_failed = seen.trace.failure().is_some() && symptoms.iter().any(is_as_bad);
        let errors: BTreeSet<u32> = seen
            .output
            .error_shapes()
            .into_iter()
            .map(|shape| hash(shape))
            .collect();
        let known = &inquiry.suspicion.finding.evidence.errors;
        let is_other_failure =
            !own.rule.is_about_work() && !known.is_empty() && known.is_disjoint(&errors);
        match (test.role, symptoms.pop()) {
            (Role::Control, _) if is_other_failure => {}
            (Role::Repeat, _) => self.count_repetition(index, has_failed),
            (_, Some(symptom)) if has_failed => {
                self.take_failure((index, position), test.rounds, &symptom, &seen);
            }
            // The search waits for less, and cannot tell damage from a long delay.
            (Role::Suspect, Some(symptom)) if !is_as_bad(&symptom) && inquiry.best.is_none() => {
                inquiry.delay = Some((experiment.clone(), symptom, seen));
                inquiry.is_exhausted = true;
                inquiry.candidates.clear();
            }
            (Role::Suspect, _) => {
                let reproducer = &inquiry.suspicion.finding.reproducer;
                self.register.count_run(reproducer, false);
            }
            _ => {}
        }
    }

    /// Makes `rounds` the reproducer, without the faults that it has not needed.
    fn take_failure(
        &mut self,
        (index, position): (usize, usize),
        mut rounds: Rounds,
        symptom: &Symptom,
        seen: &Observation,
    ) {
        let round = rounds.find_last(&seen.trace);
        let faults = &mut rounds.experiments;
        let mut last = with_real_length(&faults[round], symptom.rule, seen.trace.time_of_fault());
        let culprit = seen.trace.sweep().and_then(|sweep| sweep.culprit);
        last.first_message = culprit.map(|point| point.message);
        if faults.iter().all(|other| other.name() == last.name()) {
            faults.fill(last.clone());
        } else if !rounds.are_alternatives {
            faults.truncate(round + 1);
        }
        faults[round] = last.clone();
        let needed = match round {
            _ if round > 0 && !rounds.are_alternatives => &rounds.experiments[..],
            _ => rounds.list_needed(&seen.trace),
        };
        let mut finding = self.describer().describe(needed, symptom, seen);
        let suspicion = &self.inquiries[index].suspicion;
        if self.would_hide(&finding, suspicion) {
            return;
        }
        (finding.confirmed, finding.runs, finding.failed_runs) = (true, 1, 1);
        if finding.hint.is_empty() {
            finding.add_caveats(self.describe_milder(&last, symptom));
        }
        let map = &self.results().map;
        finding.add_caveats(list_caveats(self.stack, map, needed, symptom, seen));
        finding.absorb(&suspicion.finding);
        let simpler = self.list_simpler(suspicion, Some(&rounds));

        let inquiry = &mut self.inquiries[index];
        let lines = inquiry.write(&self.writer, &rounds);
        let is_brief = self.stack.settings.fail_fast || self.stack.accepts(&finding);
        let earlier = inquiry.filed.replace(finding.reproducer.clone());
        self.register.withdraw(&inquiry.suspicion.finding);
        if !self.register.file(finding, lines, earlier.as_ref()) {
            return self.drop_inquiry(index, EXPLAINED);
        }
        inquiry.candidates.truncate(position);
        inquiry.offer(&self.writer, Role::Simpler, simpler);
        if !is_brief {
            let repeats = vec![rounds.clone(); WANTED_RUNS - 1];
            inquiry.offer(&self.writer, Role::Repeat, repeats);
        }
        (inquiry.best, inquiry.is_exhausted) = (Some(rounds), true);
    }

    /// A reproducer that has passed needs luck, so it gets more rounds.
    fn count_repetition(&mut self, index: usize, has_failed: bool) {
        let inquiry = &mut self.inquiries[index];
        let filed = inquiry.filed.as_ref();
        let finding = filed.and_then(|own| self.register.count_run(own, has_failed));
        let Some((finding, best)) = finding.zip(inquiry.best.clone()) else {
            return;
        };
        let lines = inquiry.write(&self.writer, &best);
        self.register.write_reproducer(&finding, lines);
        if let [only] = &best.experiments[..]
            && only.stage.is_none()
            && !has_failed
        {
            inquiry.offer(&self.writer, Role::Harsher, vec![repeat(only)]);
        }
    }

    /// Whether the `finding` of a milder test is an accepted one with another symptom, and so maybe another bug.
    fn would_hide(&self, finding: &Finding, suspicion: &Suspicion) -> bool {
        let mut accepted = self.results().accepted.iter();
        (self.stack.accepts(finding) || accepted.any(|known| self.stack.may_merge(known, finding)))
            && !self.stack.accepts(&suspicion.finding)
            && !suspicion.experiment.cast.has_group()
            && finding.evidence.kind != suspicion.finding.evidence.kind
            && !finding.covers(&suspicion.finding)
    }

    /// The known results of the milder forms of a confirmed experiment.
    fn describe_milder(&self, experiment: &Experiment, symptom: &Symptom) -> Option<String> {
        let milder = experiment.list_milder();
        let names = milder.iter().map(Experiment::name);
        let passed = names.filter(|name| self.results().has_passed(name, symptom.rule.word));
        let passed = Vec::from_iter(passed).join("`, `");
        (!passed.is_empty()).then(|| format!("It does not happen after milder faults: `{passed}`."))
    }
}
