//! Tries cures on the machines of a run that has shown lasting damage, before its result counts.

use std::time::Duration;

use super::copy::Task;
use super::inquiry::Role;
use super::state::Search;
use crate::explore::causes::cures::list_next;
use crate::explore::findings::judge::find_symptoms;
use crate::explore::model::{Experiment, Observation, Phase, Severity, Side, Treatment};
use crate::explore::rules::Purpose;

/// For all cures of one failure.
const TIME_LIMIT: Duration = Duration::from_secs(29);
/// No cure gets a result in less time.
const LEAST_TIME: Duration = Duration::from_secs(4);

impl Search<'_> {
    /// The next cure for the copy whose job has ended with `seen`.
    pub fn choose_cure(&mut self, number: usize, seen: &Observation) -> Option<Treatment> {
        let spent: Duration = seen.attempts.iter().map(|attempt| attempt.took).sum();
        let limit = TIME_LIMIT
            .checked_sub(spent)
            .filter(|rest| *rest >= LEAST_TIME)?;
        let trace = &seen.trace;
        trace.failure()?;
        let (faults, purpose) = self.recall_faults(number, seen)?;
        let last = faults.last()?;
        let symptom = find_symptoms(&self.writer, last, purpose, trace)
            .into_iter()
            .next()?;
        // Nothing brings damaged work back, and a delay would end by itself.
        let is_outage = symptom.rule.phase >= Phase::Recovery && !symptom.rule.is_about_work();
        // The cause of a leak is known, and no cure mends the data of a race.
        let is_known = trace.find_leak().is_some()
            || (!last.scenario.has_fault() && symptom.breach.problem.is_none());
        let is_checked = last.stage.as_ref().is_none_or(|stage| {
            trace.last_phase() == Phase::Recovery && stage.checks[1] == Side::New
        });
        if !is_outage || is_known || !is_checked || symptom.breach.severity != Severity::Damage {
            return None;
        }
        let mut steps = self.writer.steps();
        if symptom.breach.problem.is_some() {
            steps = steps.with_work();
        } else if last.stage.is_some() {
            steps.check = self.stack.check.as_ref();
        }
        let describer = self.describer();
        let facts = describer.gather_facts(&faults, &symptom, seen);
        let treatment = list_next(&facts).into_iter().find_map(|cure| {
            let lines = self.writer.write_cure(&cure, &describer.survey, steps)?;
            Some(Treatment { cure, lines, limit })
        })?;
        if seen.attempts.is_empty() {
            let note = format!("Looking for what cures the damage of {}.", last.name());
            self.register.note(note);
        }
        Some(treatment)
    }

    /// The faults that the failure of a copy's job has needed, and the purpose of their steps.
    fn recall_faults(
        &self,
        number: usize,
        seen: &Observation,
    ) -> Option<(Vec<Experiment>, Purpose)> {
        let copy = &self.copies[number];
        match copy.task.as_ref()? {
            Task::Try(experiment) => Some((vec![(**experiment).clone()], Purpose::Search)),
            Task::Recheck => Some((
                vec![copy.life.history.last()?.experiment.clone()],
                Purpose::Search,
            )),
            Task::Confirm => {
                let (index, position) = self.find_candidate(number)?;
                let inquiry = &self.inquiries[index];
                let candidate = &inquiry.candidates[position];
                let faults = candidate.rounds.list_needed(&seen.trace).to_vec();
                let purpose = Purpose::Reproduce(inquiry.suspicion.symptom.breach.severity);
                (candidate.role != Role::Repeat).then_some((faults, purpose))
            }
            _ => None,
        }
    }
}
