//! The tests that a confirmation tries: the suspect itself, simpler ones, and harsher ones if none of these fails.

use std::time::Duration;

use super::inquiry::Suspicion;
use super::schedule::{is_chosen, is_wanted};
use super::state::Search;
use crate::explore::model::{
    Cast, Effect, Experiment, Extent, Form, Phase, Rounds, Severity, Survey, Timing, Traffic, split,
};
use crate::explore::rules::{FAILS_OVER, KEEPS, Purpose, RECOVERS, Rule, Symptom, are_related};
use crate::explore::scenarios::{self, BURST};
use crate::timeline::work::MessageFault;

/// The rounds of a repeated fault.
const ROUNDS: usize = 4;
/// A replay of more experiments would take too long.
const MAX_REPLAYED: usize = 12;
const MAX_ALTERNATIVES: usize = 7;
/// A fault that damages so many writes does not depend on meeting one at the right moment.
const MANY_WRITES: usize = 4;
/// A fault that has lasted so much longer than planned gets its real length in a reproducer.
const LENGTH_TOLERANCE: Duration = Duration::from_secs(1);

impl Search<'_> {
    pub(super) fn write_suspect(&self, suspicion: &Suspicion) -> Rounds {
        match list_forms_of_stage(&suspicion.experiment).pop() {
            Some(stage) => Rounds::once(&stage),
            None => self.to_rounds(suspicion, &suspicion.experiment),
        }
    }

    /// The writers without a fault, if they could have done the damage by themselves. A sweep writes one piece at a time.
    pub(super) fn list_controls(
        &self,
        Suspicion {
            experiment,
            symptom,
            ..
        }: &Suspicion,
    ) -> Vec<Rounds> {
        let Symptom { rule, breach } = symptom;
        let has_writers = self.stack.work.is_some()
            && experiment.stage.is_none()
            && !experiment.scenario.is_sweep()
            && experiment.fault() != BURST.fault;
        let is_damage = breach.severity == Severity::Damage
            && (rule.is_about_work() || rule.word == RECOVERS.word);
        if !has_writers || !is_damage {
            return Vec::new();
        }
        let casts = self.survey().entrance().into_iter();
        casts
            .map(|cast| Rounds::once(&BURST.on(&cast.target)))
            .collect()
    }

    /// The tests that would make a better reproducer than `shown`, the simplest first.
    pub(super) fn list_simpler(
        &self,
        suspicion: &Suspicion,
        shown: Option<&Rounds>,
    ) -> Vec<Rounds> {
        let (experiment, symptom) = (&suspicion.experiment, &suspicion.symptom);
        let mut list = list_forms_of_stage(experiment);
        match shown.map(|rounds| (rounds, &rounds.experiments[..])) {
            Some((_, [only])) if only.cast.has_group() => list = list_milder(only, symptom),
            Some((rounds, _)) => return list_shorter(rounds),
            None if experiment.stage.is_some() => return list.iter().map(Rounds::once).collect(),
            None => {
                if depends_on_moment(suspicion, experiment) {
                    list = list_exact(experiment, symptom, &self.survey());
                }
                for mut milder in list_milder(experiment, symptom) {
                    milder.least_aftermath = experiment.least_aftermath;
                    list.push(milder);
                }
                if symptom.breach.severity == Severity::Damage {
                    list.extend(suspicion.rivals.clone());
                }
                list.extend(list_plainer(experiment, symptom));
            }
        }
        list.iter()
            .map(|own| self.to_rounds(suspicion, own))
            .collect()
    }

    /// Not if it has passed in the search, or has a finding with another symptom.
    pub(super) fn is_worth_trying(&self, suspicion: &Suspicion, rounds: &Rounds) -> bool {
        let candidate = &rounds.experiments[0];
        let (name, suspect) = (candidate.name(), suspicion.experiment.name());
        if candidate.stage.is_some() || rounds.experiments.iter().any(|own| own.name() == suspect) {
            return true;
        }
        let has_run_there = suspicion.history.iter().any(|past| past.name() == name);
        let is_late = has_run_there && !candidate.least_aftermath.is_zero();
        let (rule, results) = (suspicion.symptom.rule, self.results());
        let has_finding = results.list_known().any(|finding| {
            are_related(&finding.rule, rule.word) && finding.evidence.kind == candidate.kind()
        });
        let case = self.writer.case(rule, candidate, Purpose::Search);
        is_wanted(self.stack, candidate)
            && self.writer.is_judged(rule, &case)
            && !has_finding
            && (is_late || !results.has_passed(&name, rule.word))
            && results.not_covered.is_possible(&name)
    }

    /// A reproducer must fail every time. So it repeats a fault that needs luck, and tries each replica, because
    /// another one may have the role of its target on new machines.
    fn to_rounds(&self, suspicion: &Suspicion, experiment: &Experiment) -> Rounds {
        let Cast { target, other } = &experiment.cast;
        if experiment.needs_luck() || depends_on_moment(suspicion, experiment) {
            return repeat(experiment);
        }
        if target.extent != Extent::Replica || !other.members.is_empty() {
            return Rounds::once(experiment);
        }
        // The role that `--only` has met can move to any replica. Machines of others stay protected.
        let follows_role = target.has_roles && self.stack.foreign_members.is_empty();
        let survey = self.survey();
        let others = survey.named_replicas(&target.service).filter(|replica| {
            replica.name != target.name
                && replica.is_redundant == target.is_redundant
                && (follows_role || is_chosen(self.stack, replica))
        });
        let all = [target].into_iter().chain(others).take(MAX_ALTERNATIVES);
        let faults = all.map(|replica| experiment.with_cast(Cast::one(replica)));
        Rounds {
            experiments: faults.collect(),
            are_alternatives: true,
        }
    }
}

/// Whether `experiment` damages work only if it meets a write at the right moment.
fn depends_on_moment(suspicion: &Suspicion, experiment: &Experiment) -> bool {
    let finding = &suspicion.finding;
    finding.has_damaged_work()
        && !finding.has_lost_finished_work()
        && finding.work.len() < MANY_WRITES
        && experiment.has_requests
        && !experiment.scenario.needs_work()
}

/// A request that hung, a slow failover or a slow engine makes a fault longer, and a bug may need that time.
pub(super) fn with_real_length(experiment: &Experiment, rule: &Rule, held: Duration) -> Experiment {
    let mut measured = experiment.clone();
    let is_longer = held > experiment.length() + LENGTH_TOLERANCE;
    let has_length = ![Effect::Overloads, Effect::Upgrades].contains(&experiment.scenario.effect);
    if is_longer && has_length && rule.phase >= Phase::Recovery {
        measured.least_length = Duration::from_millis(held.as_millis() as u64 / 100 * 100);
    }
    measured
}

/// The simplest comes first, and the last stands for the stage itself. A fault has none.
fn list_forms_of_stage(experiment: &Experiment) -> Vec<Experiment> {
    let Some(stage) = experiment.stage.as_deref() else {
        return Vec::new();
    };
    let mut forms = stage.substitutes.clone();
    if forms.is_empty() {
        forms = vec![stage.clone(); 2];
        if stage.traffic == Traffic::Lenient {
            forms[0].traffic = Traffic::Absent;
        }
    }
    for form in &mut forms {
        form.lead.clone_from(&stage.lead);
    }
    forms.into_iter().map(Experiment::from_stage).collect()
}

/// The mildest comes first. For a group, they are only one step milder.
fn list_milder(experiment: &Experiment, symptom: &Symptom) -> Vec<Experiment> {
    let mut list = experiment.list_milder();
    if experiment.cast.has_group() {
        return list;
    }
    let mut index = 0;
    while index < list.len() {
        for milder in list[index].list_milder() {
            if list.iter().all(|known| known.name() != milder.name()) {
                list.push(milder);
            }
        }
        index += 1;
    }
    list.reverse();
    // Each loss of a replica needs a failover.
    if symptom.rule.word == FAILS_OVER.word && experiment.scenario.effect == Effect::Silences {
        list.insert(0, scenarios::RESTART.on(&experiment.cast.target));
    }
    // A plain fault would damage the work only by luck.
    if experiment.scenario.is_exact && symptom.rule.is_about_work() {
        list.retain(|milder| milder.scenario.is_exact);
    }
    let is_of_check = symptom.breach.members.is_empty() && !symptom.rule.is_about_service;
    if experiment.scenario.is_distinct && is_of_check {
        list.retain(|milder| milder.scenario.is_distinct);
    }
    list
}

/// Forms of `experiment` with the same name: without requests, and with its usual length.
fn list_plainer(experiment: &Experiment, Symptom { rule, .. }: &Symptom) -> [Experiment; 2] {
    let mut plain = experiment.clone();
    if plain.scenario.timing == Timing::Fixed {
        plain.least_length = Duration::ZERO;
    }
    let mut quiet = plain.clone();
    let is_restart = plain.form == Form::Plain && plain.scenario.effect == Effect::SwitchesOff;
    quiet.has_requests &= !is_restart || rule.phase < Phase::Recovery || rule.is_about_work();
    [quiet, plain]
}

/// The cheapest first.
pub(super) fn list_harsher(suspicion: &Suspicion) -> Vec<Rounds> {
    let (experiment, history) = (&suspicion.experiment, &suspicion.history);
    let scenario = experiment.scenario;
    let mut list = Vec::new();
    if experiment.fault() == scenarios::SOAK.fault {
        return list;
    }
    if !experiment.is_long() && !experiment.needs_luck() && !scenario.is_sweep() {
        list.push(repeat(experiment));
    }
    // Damage such as a leak adds up over brief experiments, and a long one does as much.
    let has_length = !experiment.is_replacement() && !scenario.needs_work();
    if experiment.form == Form::Plain && has_length {
        list.push(Rounds::once(&experiment.with_form(Form::Long)));
    }
    let earlier = &history[history.len().saturating_sub(MAX_REPLAYED)..];
    list.push(replay(earlier, experiment));
    list
}

/// Each has a part of the earlier faults of `rounds`, the latest first.
fn list_shorter(rounds: &Rounds) -> Vec<Rounds> {
    match &rounds.experiments[..] {
        [earlier @ .., last]
            if earlier.len() > 1
                && !rounds.are_alternatives
                && earlier.iter().any(|own| own.name() != last.name()) =>
        {
            split(earlier).rev().map(|own| replay(own, last)).collect()
        }
        _ => Vec::new(),
    }
}

/// Shows bugs that need a second restart, or a fault at the right moment.
pub(super) fn repeat(experiment: &Experiment) -> Rounds {
    Rounds::series(vec![experiment.clone(); ROUNDS])
}

fn replay(earlier: &[Experiment], last: &Experiment) -> Rounds {
    Rounds::series([earlier, std::slice::from_ref(last)].concat())
}

/// The experiments that set the fault of `experiment` at exact moments.
fn list_exact(experiment: &Experiment, symptom: &Symptom, survey: &Survey) -> Vec<Experiment> {
    use MessageFault::{Cut, Hold, KillClient, KillServer};

    let lost = experiment.lost_services();
    let kills = !experiment.restarted_services().is_empty();
    let is_loss = symptom.rule.family == KEEPS.family;
    let mut list = Vec::new();
    for scenario in scenarios::ALL.iter().filter(|scenario| scenario.is_exact) {
        for cast in (scenario.casts)(survey) {
            let has_target = lost.contains(&cast.target.service);
            let has_server = lost.contains(&cast.other.service);
            let fits = match scenario.effect {
                // A client that crashes cannot handle a cut, so it has other bugs.
                Effect::AtMessages(Cut) => has_server || (!kills && has_target),
                // A restart also makes the clients wait, so that a lease may expire and the work run again.
                Effect::AtMessages(Hold) => !(kills && is_loss) && has_server,
                Effect::AtMessages(KillServer) => kills && has_server,
                Effect::AtMessages(KillClient) => kills && has_target,
                // The others lose work that waits.
                _ => kills && is_loss && has_target,
            };
            list.extend(fits.then(|| Experiment::new(scenario, Form::Plain, cast)));
        }
    }
    list
}
