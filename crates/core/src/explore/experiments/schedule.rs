//! Lists the experiments for a map, and orders them by what they add to the coverage for their cost.
//! docs/design/explore.md has the reasons.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use super::experiment::{Effect, Experiment, Form, Hazard, Scenario};
use super::request::Request;
use super::survey::Survey;
use super::target::{Cast, Extent, Target};
use crate::explore::findings::merge::is_predicted;
use crate::explore::hash::hash;
use crate::explore::results::{Exploration, Severity};
use crate::explore::scenarios;
use crate::explore::stack::Stack;
use crate::timeline::work::MessageFault;

/// These factors reduce the worth of an experiment. The first applies each time that its hazard was tried there.
const REPEATED: f64 = 0.1;
const VARIED: f64 = 0.5;
const SPARE: f64 = 0.02;
const UNLIKELY: f64 = 0.05;
const ONE_REPLICA: f64 = 0.7;

/// A hazard in one form. It is tried on a place: a service, its replicas, or a link.
type Feature = (&'static str, Form);

/// How often each feature was tried, by place.
#[derive(Default)]
struct Coverage(HashMap<Feature, HashMap<String, i32>>);

pub(in crate::explore) struct Schedule {
    /// The wanted experiments that have neither a result nor a copy. The next one comes first.
    pub open: Vec<Experiment>,
    /// Whether a brief experiment is open that tries a hazard on a service for the first time.
    pub has_first_tries: bool,
}

impl Schedule {
    /// `taken` has the names of the experiments that run now, and `foreign` those of other parts.
    pub fn new(
        stack: &Stack,
        results: &Exploration,
        taken: &HashSet<String>,
        foreign: &HashSet<String>,
    ) -> Self {
        let trials = results.experiments.iter();
        let tried: HashSet<&String> = trials.map(|trial| &trial.name).chain(taken).collect();
        let mut coverage = Coverage::default();
        let mut open = Vec::new();
        for experiment in list_experiments(stack, results) {
            let name = experiment.name();
            if tried.contains(&name) {
                coverage.add(&experiment);
            } else if !foreign.contains(&name) && results.not_covered.is_possible(&name) {
                open.push(experiment);
            }
        }
        let times = Times::new(results);
        let seed = stack.settings.seed();
        let mut has_first_tries = false;
        open.sort_by_cached_key(|experiment| {
            let chance = (experiment.scenario.chance)(Request(&results.request), &experiment.cast);
            let worth = chance * coverage.worth_of(experiment);
            // It would fail for a known reason, and then cost new machines.
            let is_hidden = is_predicted(results, experiment);
            has_first_tries |= !is_hidden && !experiment.is_long() && worth >= VARIED;
            let seconds_for_worth = times.cost_of(experiment).as_secs_f64() / worth;
            let order = if experiment.variation() == Scenario::BASE.variation {
                0
            } else {
                hash(&format!("{seed} {}", experiment.name()))
            };
            // Positive numbers have the order of their bits.
            (is_hidden, seconds_for_worth.to_bits(), order)
        });
        move_crashes_forward(&mut open, results);
        for experiment in &mut open {
            if experiment.scenario.effect == Effect::Reorders {
                experiment.least_length =
                    experiment.length() + times.start_of(&experiment.cast.target);
            }
        }
        Self {
            open,
            has_first_tries,
        }
    }

    /// The time that one copy needs for all open experiments, on a cluster that starts at once.
    pub fn least_time(&self) -> Duration {
        let costs = self
            .open
            .iter()
            .map(|experiment| experiment.length() + experiment.scenario.cost);
        costs.sum()
    }
}

/// Puts the crash of each store before the first experiment that could make all its replicas save the prepared data.
fn move_crashes_forward(open: &mut [Experiment], results: &Exploration) {
    for index in 0..open.len() {
        let crash = &open[index];
        if !crash.needs_unsaved_data() || is_predicted(results, crash) {
            continue;
        }
        let hits_store = |earlier: &Experiment| {
            let mut targets = earlier.cast.targets().flat_map(Target::singles);
            !earlier.scenario.is_sweep()
                && targets.any(|target| {
                    target.extent == Extent::Service && target.service == crash.cast.target.service
                })
        };
        if let Some(first) = open[..index].iter().position(hits_store) {
            open[first..=index].rotate_right(1);
        }
    }
}

pub(in crate::explore) fn survey(stack: &Stack, results: &Exploration) -> Survey {
    // A known bug would hide those of the other services.
    let has_damage = |target: &Target| {
        let mut known = results.findings.iter().chain(&results.accepted);
        known.any(|finding| {
            finding.severity() == Severity::Damage && finding.causes.contains(&target.service)
        })
    };
    Survey::new(&results.map, &stack.outline, |target| {
        is_chosen(stack, target) && !runs_check(stack, target) && !has_damage(target)
    })
}

fn list_experiments(stack: &Stack, results: &Exploration) -> Vec<Experiment> {
    let survey = survey(stack, results);
    let mut list = Vec::new();
    for scenario in scenarios::ALL {
        if let Some((cast, form)) = (scenario.group)(&survey) {
            list.push(Experiment {
                is_for_all: true,
                ..Experiment::new(scenario, form, cast)
            });
        }
        let casts = (scenario.casts)(&survey);
        let forms = scenario.forms.iter().chain(scenario.spare_forms);
        for form in [&Form::Plain].into_iter().chain(forms) {
            let fitting = casts
                .iter()
                .filter(|cast| *form != Form::Longer || cast.target.extent == Extent::Service);
            list.extend(fitting.map(|cast| Experiment::new(scenario, *form, cast.clone())));
        }
    }
    // A group with one service, or a pair of two clients, can give an experiment again.
    let mut names = HashSet::new();
    list.retain(|experiment| is_wanted(stack, experiment) && names.insert(experiment.name()));
    list
}

/// Whether `--only` allows faults on `target`.
pub(in crate::explore) fn is_chosen(stack: &Stack, target: &Target) -> bool {
    let only = &stack.settings.only;
    let is_named = |member: &String| only.iter().any(|name| stack.is_named(member, name));
    only.is_empty() || target.members.iter().all(is_named)
}

fn runs_check(stack: &Stack, target: &Target) -> bool {
    let from = stack.settings.from.as_ref();
    from.is_some_and(|member| target.members.contains(member))
}

pub(in crate::explore) fn is_wanted(stack: &Stack, experiment: &Experiment) -> bool {
    let targets = || experiment.cast.targets();
    let is_allowed = match experiment.scenario.effect {
        Effect::AtMessages(MessageFault::KillClient) => is_chosen(stack, &experiment.cast.target),
        Effect::AtMessages(MessageFault::KillServer) => is_chosen(stack, &experiment.cast.other),
        Effect::CutsLink | Effect::SlowsLink | Effect::AtMessages(_) => {
            targets().any(|target| is_chosen(stack, target))
        }
        _ => targets().all(|target| is_chosen(stack, target)),
    };
    let needs_check = experiment.needs_luck() || experiment.form == Form::Idle;
    is_allowed
        && !targets().any(|target| runs_check(stack, target))
        && (stack.check.is_some() || !needs_check)
        && (stack.work.is_some() || !experiment.scenario.needs_work())
}

impl Coverage {
    fn add(&mut self, experiment: &Experiment) {
        for hazard in experiment.scenario.hazards {
            let places = self.0.entry(feature(experiment, *hazard)).or_default();
            for (place, _) in list_places(experiment) {
                *places.entry(place).or_default() += 1;
            }
        }
    }

    fn worth_of(&self, experiment: &Experiment) -> f64 {
        let scenario = experiment.scenario;
        let mut sum = 0.0;
        for hazard in scenario.hazards {
            let places = self.0.get(&feature(experiment, *hazard));
            // A short budget should see each hazard once, before it tries one everywhere.
            let novelty = if places.is_none() { 2.0 } else { 1.0 };
            for (place, target) in list_places(experiment) {
                let count = places.and_then(|places| places.get(&place));
                let count = count.copied().unwrap_or(0);
                // A worth above 1 is for the first try of the plain form.
                let worth = if count == 0 && experiment.form == Form::Plain {
                    scenario.worth
                } else {
                    scenario.worth.min(1.0)
                };
                let chance = likelihood(*hazard, &target);
                sum += worth * novelty * chance * REPEATED.powi(count);
            }
        }
        let form = match experiment.form {
            Form::Plain => 1.0,
            _ if experiment.is_for_all => 1.0,
            form if scenario.forms.contains(&form) => VARIED,
            _ => SPARE,
        };
        (form * sum).max(f64::MIN_POSITIVE)
    }
}

fn feature(experiment: &Experiment, hazard: Hazard) -> Feature {
    let form = if experiment.is_long() {
        Form::Long
    } else {
        experiment.form
    };
    (hazard.name(), form)
}

/// Each with its target.
fn list_places(experiment: &Experiment) -> Vec<(String, Target)> {
    let casts = if experiment.cast.has_group() {
        experiment
            .list_parts()
            .into_iter()
            .map(|part| part.cast)
            .collect()
    } else {
        vec![experiment.cast.clone()]
    };
    let describe = |Cast { target, other }| {
        let is_replica = target.extent != Extent::Service;
        (
            format!("{} {is_replica} {}", target.service, other.service),
            target,
        )
    };
    casts.into_iter().map(describe).collect()
}

fn likelihood(hazard: Hazard, target: &Target) -> f64 {
    let is_in_use = target.has_clients || target.is_entrance || !target.servers.is_empty();
    match hazard {
        Hazard::OfClients(_) if !target.has_clients => UNLIKELY,
        // The check probably does not need it.
        _ if !is_in_use => 4.0 * UNLIKELY,
        _ if target.extent == Extent::Replica => ONE_REPLICA,
        _ => 1.0,
    }
}

/// The quickest recovery after a restart, by target.
struct Times<'a>(HashMap<&'a str, f64>);

impl<'a> Times<'a> {
    fn new(results: &'a Exploration) -> Self {
        let restarts: BTreeSet<&str> = scenarios::ALL
            .iter()
            .filter(|scenario| scenario.effect == Effect::SwitchesOff)
            .map(|scenario| scenario.fault)
            .collect();
        let mut times = HashMap::new();
        for trial in &results.experiments {
            if let Some(recovery) = trial.recovery.filter(|_| restarts.contains(&*trial.fault)) {
                let quickest = times.entry(trial.target.as_str()).or_insert(recovery);
                *quickest = recovery.min(*quickest);
            }
        }
        Self(times)
    }

    fn start_of(&self, target: &Target) -> Duration {
        let times = target
            .singles()
            .iter()
            .filter_map(|single| self.0.get(&*single.name));
        Duration::from_secs(times.copied().fold(0.0, f64::max) as u64)
    }

    fn cost_of(&self, experiment: &Experiment) -> Duration {
        let start = match experiment.scenario.effect {
            Effect::Silences
            | Effect::CutsLink
            | Effect::SlowsLink
            | Effect::AtMessages(MessageFault::Cut | MessageFault::Hold) => Duration::ZERO,
            _ => self.start_of(&experiment.cast.target),
        };
        experiment.length() + experiment.scenario.cost + start
    }
}
