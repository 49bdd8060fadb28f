//! Repeats a symptom on new machines, and makes the mildest test that shows it the reproducer.

use std::time::Duration;

use tokio::time::Instant;

use super::caveats::list_caveats;
use super::judge::{Symptom, find_symptoms};
use super::register::{Register, Suspicion};
use super::unrepeated;
use super::variants::{
    list_direct, list_exact, list_harsher, list_milder, list_shorter, repeat, to_rounds,
};
use crate::event::{Cause, Failure};
use crate::explore::experiments::experiment::Experiment;
use crate::explore::experiments::schedule::{is_chosen, is_wanted};
use crate::explore::experiments::script::{Line, Phase};
use crate::explore::experiments::writer::Rounds;
use crate::explore::lab::copy::{Lab, Observation};
use crate::explore::results::{Finding, Severity};
use crate::explore::rules::are_related;
use crate::explore::rules::rule::Purpose;
use crate::timeline::work::ProblemKind;

/// After this time, no milder test begins.
const MILDER_LIMIT: Duration = Duration::from_secs(5 * 60);
/// After this time, only the first attempt of the experiment itself begins.
const LIMIT: Duration = Duration::from_secs(10 * 60);
/// A test that could not run gets so many attempts.
const ATTEMPTS: usize = 3;

/// The search for the reproducer of one suspicion.
struct Confirmation<'a> {
    register: &'a Register<'a>,
    lab: &'a Lab<'a>,
    suspicion: &'a Suspicion,
    began: Instant,
    /// The mildest test that has failed so far.
    best: Option<(Finding, Vec<Line>)>,
    /// The last test in which the failure ended by itself.
    delay: Option<(Experiment, Symptom, Observation)>,
    /// Why the last test had no result.
    doubt: Option<String>,
    is_flaky: bool,
}

/// Files `suspicion` as a finding, as a delay, or as unconfirmed.
pub(in crate::explore) async fn confirm(
    register: &Register<'_>,
    lab: &Lab<'_>,
    suspicion: &Suspicion,
) -> Result<(), Failure> {
    let shared = register.shared;
    shared.note(format!(
        "Confirming on new machines: {}",
        suspicion.finding.message
    ));
    let mut confirmation = Confirmation {
        register,
        lab,
        suspicion,
        began: Instant::now(),
        best: None,
        delay: None,
        doubt: None,
        is_flaky: false,
    };
    let searched = confirmation.search().await;
    register.end_confirmation(suspicion);
    if let Some((finding, lines)) = confirmation.best {
        register.add_confirmed(finding, &suspicion.finding, &lines)?;
        return searched;
    }
    searched?;
    if let Some((experiment, symptom, seen)) = &confirmation.delay {
        shared.note(format!(
            "It ends by itself, so it is a delay: {}",
            symptom.breach.message
        ));
        register.withdraw(&suspicion.finding);
        register.unsettle(suspicion);
        return register.add_symptom(experiment, symptom, seen, &[]);
    }
    register.unsettle(suspicion);
    unrepeated::file(shared, &suspicion.finding, confirmation.doubt);
    Ok(())
}

impl Confirmation<'_> {
    async fn search(&mut self) -> Result<(), Failure> {
        let Suspicion {
            experiment,
            symptom,
            held,
            history,
            needs_control,
            finding,
            ..
        } = self.suspicion;
        self.try_milder().await?;
        if self.best.is_some() {
            return Ok(());
        }
        // Only the experiment itself can show that its failure ends.
        self.delay = None;
        for direct in list_direct(experiment, symptom, *held) {
            if self.repeats(&self.to_rounds(&direct)).await?
                || self.doubt.is_some()
                || self.is_flaky
            {
                return Ok(());
            }
        }
        // More faults would only give a flaky check or an overload more chances.
        if *needs_control || self.delay.is_some() || finding.severity() == Severity::Delay {
            return Ok(());
        }
        self.try_harsher(list_harsher(experiment, history)).await?;
        // The experiment itself has had its result.
        self.doubt = None;
        self.delay = None;
        Ok(())
    }

    async fn try_milder(&mut self) -> Result<(), Failure> {
        let suspicion = self.suspicion;
        let mut candidates = list_milder(&suspicion.experiment, &suspicion.symptom);
        if suspicion.finding.severity() == Severity::Damage {
            let others = suspicion
                .side_effects
                .iter()
                .filter(|moved| moved.scenario.fault != suspicion.finding.fault);
            candidates.extend(others.cloned());
        }
        if self.depends_on_moment(&suspicion.experiment) {
            candidates.splice(
                ..0,
                list_exact(
                    &suspicion.experiment,
                    &suspicion.symptom,
                    &self.register.describer().survey,
                ),
            );
        }
        while !candidates.is_empty() && self.began.elapsed() < MILDER_LIMIT {
            let candidate = candidates.remove(0);
            if self.is_worth_trying(&candidate)
                && self.try_variant(&self.to_rounds(&candidate)).await?
            {
                if !candidate.cast.has_group() {
                    break;
                }
                candidates = list_milder(&candidate, &suspicion.symptom);
            }
        }
        Ok(())
    }

    async fn try_harsher(&mut self, mut candidates: Vec<Rounds>) -> Result<(), Failure> {
        while !candidates.is_empty() && self.began.elapsed() < LIMIT && self.doubt.is_none() {
            let candidate = candidates.remove(0);
            if self.try_variant(&candidate).await? {
                candidates = list_shorter(&candidate);
            }
        }
        Ok(())
    }

    /// Not if it has passed in the search, or has a finding with another symptom.
    fn is_worth_trying(&self, candidate: &Experiment) -> bool {
        let Register { shared, writer, .. } = self.register;
        let rule = self.suspicion.symptom.rule;
        let name = candidate.name();
        let results = shared.results.borrow();
        let mut known = results.findings.iter().chain(&results.accepted);
        let has_finding = known.any(|finding| {
            are_related(&finding.rule, rule.word) && finding.evidence.kind == candidate.kind()
        });
        is_wanted(shared.stack, candidate)
            && writer.is_judged(rule, &writer.case(rule, candidate, Purpose::Search))
            && !has_finding
            && !results.has_passed(&name, rule.word)
            && results.not_covered.is_possible(&name)
    }

    /// Whether `experiment` damages work only if it meets a write at the right moment.
    fn depends_on_moment(&self, experiment: &Experiment) -> bool {
        let finding = &self.suspicion.finding;
        finding.has_damaged_work()
            && !finding.has_lost_finished_work()
            && experiment.has_requests
            && !experiment.scenario.needs_work()
    }

    fn to_rounds(&self, experiment: &Experiment) -> Rounds {
        if self.depends_on_moment(experiment) {
            return repeat(experiment);
        }
        let describer = self.register.describer();
        let replicas = describer
            .survey
            .named_replicas(&experiment.cast.target.service);
        let stack = self.register.shared.stack;
        // The role that `--only` has met can move to any replica. Machines of others stay protected.
        let follows_role = experiment.cast.target.has_roles && stack.foreign_members().is_empty();
        to_rounds(
            experiment,
            replicas.filter(|replica| follows_role || is_chosen(stack, replica)),
        )
    }

    async fn try_variant(&mut self, rounds: &Rounds) -> Result<bool, Failure> {
        let first = rounds.experiments[0].describe();
        self.register.shared.note(match rounds.experiments.len() {
            count if count > 1 && !rounds.are_alternatives => {
                format!("Trying {count} faults in a row, beginning with {first}")
            }
            _ => format!("Trying {first}"),
        });
        self.repeats(rounds).await
    }

    async fn repeats(&mut self, rounds: &Rounds) -> Result<bool, Failure> {
        let lines = self.register.write_test(self.suspicion, rounds);
        let Some(seen) = self.run(rounds, &lines).await? else {
            return Ok(false);
        };
        let own = &self.suspicion.symptom;
        let experiment = &rounds.experiments[seen.trace.last_round()];
        let purpose = Purpose::Reproduce(own.breach.severity);
        let symptoms = find_symptoms(&self.register.writer, experiment, purpose, &seen.trace);
        let Some(symptom) = symptoms
            .into_iter()
            .find(|symptom| symptom.rule.family == own.rule.family)
        else {
            return Ok(false);
        };
        // The search waits for less, and cannot tell damage from a long delay.
        if symptom.breach.severity < own.breach.severity {
            self.delay = Some((experiment.clone(), symptom, seen));
            return Ok(false);
        }
        if seen.trace.failure().is_none() {
            return Ok(false);
        }
        let earlier = match rounds.experiments.split_last() {
            Some((_, earlier)) if !rounds.are_alternatives && seen.trace.last_round() > 0 => {
                earlier
            }
            _ => &[],
        };
        let mut finding = self
            .register
            .describer()
            .describe(experiment, earlier, &symptom, &seen);
        if self.would_hide_suspicion(&finding) {
            return Ok(false);
        }
        finding.confirmed = true;
        if finding.hint.is_empty() {
            finding.hint = self.describe_milder(experiment, &symptom);
        }
        let shared = self.register.shared;
        let map = &shared.results.borrow().map;
        finding.add_caveats(list_caveats(
            shared.stack,
            map,
            experiment,
            earlier,
            &symptom,
            &seen,
        ));
        self.best = Some((finding, lines));
        Ok(true)
    }

    /// Whether the `finding` of a milder test is an accepted one with another symptom, and so maybe another bug.
    fn would_hide_suspicion(&self, finding: &Finding) -> bool {
        let stack = self.register.shared.stack;
        let suspicion = self.suspicion;
        stack.accepts(finding)
            && !stack.accepts(&suspicion.finding)
            && !suspicion.experiment.cast.has_group()
            && finding.evidence.kind != suspicion.finding.evidence.kind
            && !finding.covers(&suspicion.finding)
    }

    /// Returns `None` if the test has no result.
    async fn run(
        &mut self,
        rounds: &Rounds,
        lines: &[Line],
    ) -> Result<Option<Observation>, Failure> {
        let Register { shared, writer, .. } = self.register;
        let name = format!("confirm {}", rounds.experiments[0].name());
        self.doubt = None;
        for attempt in 1..=ATTEMPTS {
            if attempt > 1 && self.began.elapsed() >= LIMIT {
                break;
            }
            if let Some(doubt) = self.doubt.take() {
                shared.note(format!("{name} had no result, and runs again: {doubt}"));
            }
            let seen = match self.lab.run_on_new_machines(writer, &name, lines).await {
                Ok(seen) => seen,
                Err(failure) if failure.cause == Cause::Interrupted => return Err(failure),
                Err(failure) => {
                    self.doubt = Some(failure.message);
                    continue;
                }
            };
            self.is_flaky = seen.trace.failed_phase() == Some(Phase::Control);
            if self.is_flaky || seen.trace.has_work_problem(ProblemKind::NotReached) {
                return Ok(None);
            }
            self.doubt = seen.trace.find_doubt();
            if self.doubt.is_none() {
                return Ok(Some(seen));
            }
        }
        Ok(None)
    }

    /// The known results of the milder forms of a confirmed experiment.
    fn describe_milder(&self, experiment: &Experiment, symptom: &Symptom) -> String {
        let results = self.register.shared.results.borrow();
        let milder = experiment
            .list_milder()
            .into_iter()
            .map(|milder| milder.name());
        let passed = milder.filter(|name| results.has_passed(name, symptom.rule.word));
        let passed: Vec<String> = passed.map(|name| format!("`{name}`")).collect();
        if passed.is_empty() {
            return String::new();
        }
        format!(
            "It does not happen after milder faults: {}.",
            passed.join(", ")
        )
    }
}
