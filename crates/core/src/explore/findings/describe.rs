//! Makes a finding of a symptom. It says only what was measured.

use std::collections::BTreeSet;

use super::judge::Symptom;
use super::merge::{list_included, list_lost};
use crate::explore::experiments::experiment::{Effect, Experiment};
use crate::explore::experiments::survey::Survey;
use crate::explore::hash::hash;
use crate::explore::lab::copy::Observation;
use crate::explore::lab::output::Shapes;
use crate::explore::lab::template::DIRECTORY;
use crate::explore::results::{Delay, Evidence, Finding, Severity};
use crate::explore::scenarios::NEW_ADDRESS;
use crate::explore::stack::Stack;
use crate::timeline::work::ProblemKind;

/// A file name must stay below the limits of file systems.
const NAME_LENGTH: usize = 120;

/// The inputs of a finding, besides its run.
pub(in crate::explore) struct Describer<'a> {
    pub stack: &'a Stack,
    pub survey: Survey,
    /// The lines that a healthy cluster prints.
    pub usual_lines: &'a Shapes,
}

impl Describer<'_> {
    /// `earlier` are the faults that ran before `experiment`, and that the symptom needs.
    pub fn describe(
        &self,
        experiment: &Experiment,
        earlier: &[Experiment],
        symptom: &Symptom,
        seen: &Observation,
    ) -> Finding {
        let Symptom { rule, breach } = symptom;
        let hit = earlier
            .iter()
            .chain([experiment])
            .flat_map(|round| round.cast.members());
        let new_lines = seen.output.list_new(self.usual_lines);
        let mut members: BTreeSet<String> = hit.chain(&breach.members).cloned().collect();
        // The member that drops or repeats work is often a client of the one that was hit.
        if rule.is_about_work() || experiment.scenario.effect == Effect::Overloads {
            let troubled = new_lines.list_troubled().into_iter();
            members.extend(troubled.filter(|member| self.survey.service_of(member).is_some()));
        }
        let members: Vec<String> = members.into_iter().collect();
        let problem = seen.trace.work_problem().filter(|_| rule.is_about_work());
        let line_hashes = new_lines.last_shapes().into_iter().map(|shape| hash(shape));
        let line_hashes = line_hashes.collect();
        let error = breach.error.iter().map(|error| format!("check | {error}"));
        let (name, prelude) = name_with_earlier(experiment, earlier);
        let mut includes = list_included(experiment);
        for moved in self.list_milder_by_evidence(seen) {
            includes.extend(list_included(&moved));
        }
        let mut errors = seen.output.error_shapes();
        // All runs have hung.
        if breach.error.is_none() && errors.len() == 1 {
            errors.clear();
        }
        let advice = problem.map(|problem| match experiment.scenario.advice {
            Some(advice) if problem.kind == ProblemKind::Lost => advice,
            _ => problem.advice(),
        });
        let fault = experiment.scenario.fault;
        let member = self.name_in_accept(experiment);
        Finding {
            rule: rule.word.into(),
            symptom: Some(symptom.describe()),
            severity: Some(breach.severity),
            fault: fault.into(),
            reproducer: name_reproducer(rule.word, &name),
            confirmed: false,
            message: format!("{}{prelude}", breach.message),
            hint: self
                .find_missing_start(experiment, symptom)
                .or(advice.map(String::from))
                .unwrap_or_default(),
            logs: error.chain(new_lines.quote_for_finding(&members)).collect(),
            accept: format!("{{rule: {}, member: {member}, fault: {fault}}}", rule.word),
            shown_by: [(experiment.name(), fault.into())].into(),
            causes: earlier
                .iter()
                .chain([experiment])
                .flat_map(|round| list_lost(round, rule))
                .collect(),
            cumulative: !earlier.is_empty(),
            doubt: None,
            work: problem
                .map(|problem| problem.pieces.clone())
                .unwrap_or_default(),
            sweep: seen
                .trace
                .sweep()
                .filter(|sweep| sweep.culprit.is_some())
                .cloned(),
            evidence: Evidence {
                kind: experiment.kind(),
                includes,
                hazards: experiment
                    .scenario
                    .hazards
                    .iter()
                    .map(|hazard| hazard.name().into())
                    .collect(),
                is_distinct: experiment.scenario.is_distinct,
                broken: breach
                    .members
                    .iter()
                    .filter_map(|member| self.survey.service_of(member))
                    .map(|service| service.name.clone())
                    .collect(),
                errors: errors.into_iter().map(|shape| hash(shape)).collect(),
                lines: line_hashes,
            },
            members,
        }
    }

    /// An engine can give a member that restarts the address of another, so any restart may be a move.
    pub fn list_milder_by_evidence(&self, seen: &Observation) -> Vec<Experiment> {
        let moved = seen.trace.list_moved().into_iter();
        let services = moved.filter_map(|member| self.survey.service_of(member));
        let mut experiments: Vec<Experiment> = services
            .filter(|service| service.has_clients)
            .map(|service| NEW_ADDRESS.on(service))
            .collect();
        experiments.dedup_by_key(|experiment| experiment.name());
        experiments
    }

    fn name_in_accept<'e>(&self, experiment: &'e Experiment) -> &'e str {
        let lost = &experiment.lost_targets()[0].singles()[0];
        if self.stack.is_named(&lost.members[0], &lost.service) {
            &lost.service
        } else {
            &lost.members[0]
        }
    }

    fn find_missing_start(&self, experiment: &Experiment, symptom: &Symptom) -> Option<String> {
        // After a delay, the service has come back.
        if experiment.scenario.effect != Effect::SwitchesOff
            || symptom.breach.severity == Severity::Delay
        {
            return None;
        }
        let mut hit = experiment
            .cast
            .members()
            .filter_map(|suite| self.stack.cluster.member(suite));
        let unstarted =
            hit.find(|member| !member.is_compose_service() && member.service.start.is_empty())?;
        let suite = &unstarted.suite;
        Some(format!(
            "The suite {suite} has no `start`. If no init system starts its service, add one."
        ))
    }
}

pub(in crate::explore) fn describe_delay(
    experiment: &Experiment,
    symptom: &Symptom,
    is_allowed: bool,
) -> Delay {
    let breach = &symptom.breach;
    let members: BTreeSet<&String> = experiment.cast.members().chain(&breach.members).collect();
    Delay {
        rule: symptom.rule.word.into(),
        experiment: experiment.name(),
        members: members.into_iter().cloned().collect(),
        causes: experiment.lost_services(),
        seconds: (breach.lasted.as_secs_f64() * 10.0).round() / 10.0,
        is_lower_bound: breach.is_lower_bound,
        message: breach.message.clone(),
        is_allowed,
    }
}

/// The name of the reproducer, and a sentence about its `earlier` faults.
fn name_with_earlier(experiment: &Experiment, earlier: &[Experiment]) -> (String, String) {
    let name = experiment.name();
    match earlier {
        [] => (name, String::new()),
        all if all.iter().all(|round| round.name() == name) => (
            format!("{name}, repeated"),
            format!(" The fault is set up to {} times in a row.", all.len() + 1),
        ),
        [only] => (
            format!("{name} after {}", only.name()),
            format!(" That follows {}.", only.describe()),
        ),
        all => (
            format!("{name} after {} faults", all.len()),
            format!(" That follows {} other faults.", all.len()),
        ),
    }
}

/// Relative to the project.
pub(in crate::explore) fn name_reproducer(rule: &str, experiment: &str) -> String {
    format!("{DIRECTORY}/{rule}-{}.yml", file_stem(experiment))
}

/// A digest stands for what the name loses, so that one reproducer does not replace another.
fn file_stem(experiment: &str) -> String {
    let is_kept = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    let words = experiment.split(|letter| !is_kept(letter));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let stem = words.join("-");
    let is_whole = experiment
        .chars()
        .all(|letter| is_kept(letter) || " ,>:*?()".contains(letter));
    if stem.len() <= NAME_LENGTH && is_whole {
        stem
    } else {
        format!("{stem:.NAME_LENGTH$}-{:08x}", hash(experiment))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_members_get_different_reproducers() {
        assert_eq!(file_stem("cut web > db, long"), "cut-web-db-long");
        assert_eq!(file_stem("kill busiest:db*"), "kill-busiest-db");
        let long = ["a", "b"].map(|end| "x".repeat(300) + end);
        for [first, second] in [["a_b", "a-b"], ["数据", "缓存"], [&long[0], &long[1]]] {
            assert_ne!(file_stem(first), file_stem(second));
            assert!(file_stem(first).len() < 200);
        }
    }
}
