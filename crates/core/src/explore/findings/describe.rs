//! Makes a finding of a symptom. It says only what was measured.

use std::collections::BTreeSet;
use std::time::Duration;

use super::judge::to_seconds;
use super::merge::{list_included, list_lost};
use super::upgrade::judge::{HOLD_HINT, name_changed_service};
use crate::explore::causes;
use crate::explore::model::{
    DIRECTORY, Delay, Effect, Evidence, Experiment, Exploration, Finding, Observation, Response,
    Severity, Stack, Survey, hash,
};
use crate::explore::rules::{Breach, Symptom};
use crate::explore::scenarios::NEW_ADDRESS;
use crate::news::Shapes;
use crate::timeline::growth::Verdict;
use crate::timeline::work::{Piece, Problem};

/// A file name must stay below the limits of file systems.
const NAME_LENGTH: usize = 120;
const CACHE_HINT: &str =
    "If this is a cache that stops later, make it smaller for the test, or raise `--budget`.";

/// The inputs of a finding, besides its run.
pub(crate) struct Describer<'a> {
    pub stack: &'a Stack,
    pub survey: Survey,
    /// The lines that a healthy cluster prints.
    pub usual_lines: &'a Shapes,
    pub results: &'a Exploration,
    /// The paths of the user's code.
    pub files: &'a [String],
}

impl Describer<'_> {
    /// The symptom needs all of these `faults`, and has shown after the last one.
    pub fn describe(
        &self,
        faults: &[Experiment],
        symptom: &Symptom,
        seen: &Observation,
    ) -> Finding {
        let Symptom { rule, breach } = symptom;
        let (earlier, experiment) = (&faults[..faults.len() - 1], &faults[faults.len() - 1]);
        let stage = experiment.stage.as_ref();
        let problem = breach.problem.as_ref().filter(|_| rule.is_about_work());
        let work = problem.map_or(Vec::new(), |problem| problem.pieces.clone());
        let news = seen
            .output
            .list_new(self.usual_lines, &work, stage.is_some());
        let troubled = news.list_troubled();
        // The member that drops or repeats work is often a client of the one that was hit.
        let has_clients = rule.is_about_work() || experiment.scenario.effect == Effect::Overloads;
        let involved = troubled.iter().filter(|member| match stage {
            Some(stage) => stage.old_members.contains(member),
            None => has_clients && self.survey.service_of(member).is_some(),
        });
        let hit = faults.iter().flat_map(|round| round.cast.members());
        let members: BTreeSet<&String> = hit.chain(&breach.members).chain(involved).collect();
        let members: Vec<String> = members.into_iter().cloned().collect();
        let mut quoted = news.quote_for_finding(&members);
        // A mock complains about the resets of a wrong answer, which says nothing about the user's code.
        quoted.retain(|line| {
            let is_of_mock = line
                .split(' ')
                .next()
                .is_some_and(|source| self.stack.is_outside(source));
            !is_of_mock || work.iter().any(|piece| line.contains(&piece.id))
        });
        let error = breach.error.iter().map(|error| format!("check | {error}"));
        let (name, prelude) = name_with_earlier(experiment, earlier);
        let may_be_cache = seen
            .trace
            .find_leak()
            .is_some_and(|leak| leak.verdict == Verdict::Leak);
        let advice = problem
            .map(Problem::advice)
            .or(may_be_cache.then_some(CACHE_HINT));
        let is_held = stage.is_some_and(|stage| !stage.controls.is_empty());
        let advice = advice.or(is_held.then_some(HOLD_HINT)).unwrap_or_default();
        let hint = self.find_missing_start(experiment, symptom);
        let fault = experiment.fault();
        let (member, causes) = if stage.is_some() {
            let sources = quoted.iter().filter_map(|line| line.split(' ').next());
            let suspects = [troubled, sources.map(String::from).collect()].concat();
            let service = name_changed_service(self.stack, &members, &suspects, &seen.trace);
            (service, members.iter().cloned().collect())
        } else {
            let lost = faults.iter().flat_map(|round| list_lost(round, rule));
            (self.name_in_accept(experiment), lost.collect())
        };
        let sweep = breach.sweep.as_ref().or(seen.trace.sweep());
        let mut evidence = self.gather_evidence(experiment, breach, seen);
        evidence.lines = news.last_shapes().iter().map(|shape| hash(shape)).collect();
        let mut finding = Finding {
            reads: self.list_damaged_reads(&work),
            rule: rule.word.into(),
            symptom: Some(symptom.describe()),
            severity: Some(breach.severity),
            fault: fault.into(),
            reproducer: format!("{DIRECTORY}/{}-{}.yml", rule.word, file_stem(&name)),
            message: format!("{}{prelude}", breach.message),
            hint: hint.unwrap_or(advice.into()),
            logs: error.chain(quoted).collect(),
            shown_by: [(experiment.name(), fault.into())].into(),
            causes,
            cumulative: !earlier.is_empty(),
            work,
            sweep: sweep.filter(|sweep| sweep.culprit.is_some()).cloned(),
            evidence,
            members: members.clone(),
            ..Finding::default()
        };
        // The run of a failure that still lasts has no timeline yet.
        if !seen.trace.entries.is_empty() {
            self.add_diagnosis(&mut finding, faults, symptom, seen);
        }
        finding.identify(member);
        finding
    }

    fn add_diagnosis(
        &self,
        finding: &mut Finding,
        faults: &[Experiment],
        symptom: &Symptom,
        seen: &Observation,
    ) {
        let facts = self.gather_facts(faults, symptom, seen);
        let (mut diagnosis, suspects) = causes::diagnose(&facts, self.files);
        let took: Duration = seen.attempts.iter().map(|attempt| attempt.took).sum();
        diagnosis.seconds = to_seconds(took.as_micros() as u64);
        finding.diagnosis = Some(diagnosis);
        finding.suspects = suspects;
        let failed = seen
            .attempts
            .iter()
            .filter(|own| own.response == Response::Fails);
        finding.evidence.failed_cures = failed.map(|own| own.cure.to_string()).collect();
        finding.evidence.cure = facts.find_cure().map(ToString::to_string);
    }

    /// Empty if there is only one read, and that has no name.
    fn list_damaged_reads(&self, pieces: &[Piece]) -> Vec<String> {
        let settings = &self.stack.settings;
        if settings.read.len() < 2 && settings.read_names.is_empty() {
            return Vec::new();
        }
        // A piece that is doubled may still be on its way to the other reads.
        let shows_damage = |piece: &Piece, position: usize| {
            let is_doubled = piece.counts.iter().any(|count| *count > 1);
            let count = piece.counts.get(position);
            count.is_some_and(|count| if is_doubled { *count > 1 } else { *count == 0 })
        };
        let positions = 0..settings.read.len();
        let damaged = positions.filter(|own| pieces.iter().any(|piece| shows_damage(piece, *own)));
        let names: BTreeSet<String> = damaged.map(|own| settings.name_read(own)).collect();
        names.into_iter().collect()
    }

    fn gather_evidence(&self, fault: &Experiment, breach: &Breach, seen: &Observation) -> Evidence {
        let moves = self.list_moves(seen);
        let mut errors = seen.output.error_shapes();
        // All runs have hung.
        if breach.error.is_none() && errors.len() == 1 {
            errors.clear();
        }
        let hazards = fault.scenario.hazards.iter();
        let broken = breach.members.iter();
        let broken = broken.filter_map(|member| self.survey.service_of(member));
        Evidence {
            kind: fault.kind(),
            includes: moves
                .iter()
                .chain([fault])
                .flat_map(list_included)
                .collect(),
            hazards: hazards.map(|hazard| hazard.name().into()).collect(),
            is_distinct: fault.scenario.is_distinct,
            restarted: fault.restarted_services(),
            broken: broken.map(|service| service.name.clone()).collect(),
            errors: errors.into_iter().map(|shape| hash(shape)).collect(),
            ..Evidence::default()
        }
    }

    /// An engine can give a member that restarts the address of another, so any restart may be a move.
    pub fn list_moves(&self, seen: &Observation) -> Vec<Experiment> {
        let moved = seen.trace.list_moved().into_iter();
        let services = moved.filter_map(|member| self.survey.service_of(member));
        let servers = services.filter(|service| service.has_clients);
        servers.map(|service| NEW_ADDRESS.on(service)).collect()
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
        let is_off = experiment.scenario.effect == Effect::SwitchesOff
            && symptom.breach.severity == Severity::Damage;
        let suite = experiment.cast.members().find(|suite| {
            let member = self.stack.cluster.member(suite).filter(|_| is_off);
            member.is_some_and(|own| !own.is_compose_service() && own.service.start.is_empty())
        })?;
        Some(format!(
            "The suite {suite} has no `start`. If no init system starts its service, add one."
        ))
    }
}

pub(crate) fn to_delay(experiment: &Experiment, symptom: &Symptom, is_allowed: bool) -> Delay {
    let breach = &symptom.breach;
    let members: BTreeSet<&String> = experiment.cast.members().chain(&breach.members).collect();
    Delay {
        rule: symptom.rule.word.into(),
        experiment: experiment.name(),
        members: members.into_iter().cloned().collect(),
        causes: experiment.lost_services(),
        seconds: to_seconds(breach.lasted.as_micros() as u64),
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

/// A digest stands for what the name loses, so that one reproducer does not replace another.
pub(crate) fn file_stem(experiment: &str) -> String {
    let is_kept = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    let words = experiment.split(|letter| !is_kept(letter));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let stem = words.join("-");
    let mut letters = experiment.chars();
    let is_whole = letters.all(|letter| is_kept(letter) || " ,>:*?()".contains(letter));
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
