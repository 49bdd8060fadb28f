//! Lists the open experiments. One of each kind comes first, and then what adds most to the coverage for its cost.
//! docs/design/explore.md has the reasons.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use super::state::Search;
use crate::explore::findings::merge::is_predicted;
use crate::explore::model::{
    Cast, Effect, Experiment, Exploration, Extent, FAILOVER, Form, Hazard, Request, Scenario,
    Severity, Stack, Survey, Target, Timing, hash,
};
use crate::explore::rules::STEADY;
use crate::explore::scenarios::{self, RECREATE, REPEAT, SOAK, switches_off};
use crate::timeline::work::MessageFault;
use crate::verdict::duration;

/// These factors reduce the worth of an experiment. The first applies each time that its hazard was tried there.
const REPEATED: f64 = 0.1;
const VARIED: f64 = 0.5;
const SPARE: f64 = 0.02;
const UNLIKELY: f64 = 0.05;
const ONE_REPLICA: f64 = 0.7;
/// These raise it: for the first fault of a service, and for the crash of a store that has not saved its data yet.
const UNTOUCHED: f64 = 3.0;
const UNSAVED: f64 = 40.0;
/// The worth of the wrong answers of an outside service, which every team gets sooner or later, is raised by this.
const OUTSIDE: f64 = 25.0;
/// A fault that must outlast a failover gets this time besides.
const FAILOVER_MARGIN: Duration = Duration::from_secs(5);
/// A leader returns after this part of the time in which its failover has ended.
const FAILOVER_SHARE: f64 = 0.8;

/// A hazard in one form. It is tried on a place: a service, its replicas, or a link.
type Feature = (&'static str, Form);

/// How often each feature was tried, by place.
#[derive(Default)]
struct Coverage(HashMap<Feature, HashMap<String, i32>>);

impl Search<'_> {
    /// The wanted experiments that have neither a result nor a copy. The next one comes first.
    pub(super) fn list_open(&self) -> Vec<Experiment> {
        let results = self.results();
        let running = self.list_running();
        let trials = results.experiments.iter().map(|trial| trial.name.clone());
        let tried: HashSet<String> = trials.chain(running.map(Experiment::name)).collect();
        let times = Times::new(results, self.expected_setup());
        let mut coverage = Coverage::default();
        let mut kinds = HashSet::new();
        let mut touched = HashSet::new();
        let mut open = Vec::new();
        let is_named = !self.stack.settings.experiments.is_empty();
        for mut experiment in [self.list_stages(), self.list_faults()].concat() {
            let name = experiment.name();
            if tried.contains(&name) {
                coverage.add(&experiment);
                kinds.insert(name_kind(&experiment));
                if !experiment.scenario.is_of_link() && experiment.scenario.has_fault() {
                    touched.extend(experiment.cast.services().cloned());
                }
            } else if !self.foreign.contains(&name)
                && results.not_covered.is_possible(&name)
                && let Some(length) = times.fit_length(&experiment, is_named)
            {
                experiment.least_length = length;
                open.push(experiment);
            }
        }
        let seed = self.stack.settings.seed();
        open.sort_by_cached_key(|experiment| {
            let is_second = kinds.contains(&name_kind(experiment));
            if experiment.stage.is_some() {
                return (false, is_second, 0, None);
            }
            if self.explains_replay(&experiment.name()) {
                return (false, false, 0, None);
            }
            let chance = (experiment.scenario.chance)(Request(&results.request), &experiment.cast);
            let mut worth = chance * coverage.worth_of(experiment);
            if experiment.needs_unsaved_data() {
                worth *= UNSAVED;
            }
            let service = &experiment.cast.target.service;
            if !experiment.scenario.is_of_link() && !touched.contains(service) {
                worth *= UNTOUCHED;
            }
            let has_outside = experiment.cast.targets().any(|target| target.is_outside);
            if has_outside && experiment.scenario.needs_http() {
                worth *= OUTSIDE;
            }
            let seconds_for_worth = times.cost_of(experiment).as_secs_f64() / worth;
            let is_varied = experiment.variation() != Scenario::BASE.variation;
            let order = is_varied.then(|| hash(&format!("{seed} {}", experiment.name())));
            // It would fail for a known reason, and then cost new machines.
            let is_hidden = is_predicted(results, experiment);
            // The first sweep shows which links have HTTP.
            let is_guess =
                experiment.scenario.needs_http() && results.request.is_empty() && !has_outside;
            // Positive numbers have the order of their bits.
            (
                is_hidden || is_guess,
                is_second,
                seconds_for_worth.to_bits(),
                order,
            )
        });
        open
    }

    pub(super) fn survey(&self) -> Survey {
        let (stack, results) = (self.stack, self.results());
        // A known bug would hide those of the other services.
        let has_damage = |target: &Target| {
            results.list_known().any(|finding| {
                finding.severity() == Severity::Damage && finding.causes.contains(&target.service)
            })
        };
        Survey::new(&results.map, &stack.outline, |target| {
            is_chosen(stack, target)
                && !target.is_outside
                && !runs_check(stack, target)
                && !has_damage(target)
        })
    }

    pub(super) fn list_faults(&self) -> Vec<Experiment> {
        let mut list = self.list_possible_faults();
        list.retain(|fault| self.is_selected(fault) && self.concerns_change(fault));
        list
    }

    /// Also those that `--experiment` leaves out.
    pub(super) fn list_possible_faults(&self) -> Vec<Experiment> {
        let mut list = Vec::new();
        if self.stack.is_upgrade() {
            return list;
        }
        let survey = self.survey();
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
                let is_whole = |cast: &Cast| cast.target.extent == Extent::Service;
                let fitting = casts
                    .iter()
                    .filter(|own| *form != Form::Longer || is_whole(own));
                list.extend(fitting.map(|cast| Experiment::new(scenario, *form, cast.clone())));
            }
        }
        // A group with one service, or a pair of two clients, can give an experiment again.
        let mut names = HashSet::new();
        list.retain(|fault| is_wanted(self.stack, fault) && names.insert(fault.name()));
        let request = Request(&self.results().request);
        list.retain(|fault| !fault.scenario.needs_http() || request.may_have_http(&fault.cast));
        list
    }

    /// Whether it hits a service that `--since` has found changed, or a link of one. The loss of a server is a fault
    /// for its clients too, but its disks are its own affair.
    pub(super) fn concerns_change(&self, experiment: &Experiment) -> bool {
        let has_changed = |member: &String| self.stack.has_changed(member);
        let is_of_all = !experiment.scenario.has_fault();
        if experiment.cast.members().any(has_changed)
            || (is_of_all && self.stack.suites().any(has_changed))
        {
            return true;
        }
        let (scenario, map) = (experiment.scenario, &self.results().map);
        let mut clients = map
            .services
            .iter()
            .filter(|own| own.members.iter().any(has_changed));
        let uses_target = |client: &str| {
            let mut servers = map.servers_of(client);
            // Without measured links, any service may be its server.
            map.edges.is_empty()
                || servers.any(|server| experiment.cast.services().any(|own| own == server))
        };
        !(scenario.is_of_link() || scenario.replaces_machines || scenario.fills_volumes)
            && clients.any(|client| uses_target(&client.name))
    }

    /// Whether `--experiment` allows it.
    pub(super) fn is_selected(&self, experiment: &Experiment) -> bool {
        let wanted = &self.stack.settings.experiments;
        wanted.is_empty() || wanted.iter().any(|word| is_called(experiment, word))
    }
}

pub(super) fn is_called(experiment: &Experiment, word: &str) -> bool {
    let variations = [experiment.variation(), experiment.scenario.variation];
    variations.contains(&word) || experiment.fault() == word || experiment.name() == word
}

/// Its fault. Each experiment with a leader is a kind of its own. So are cuts in a request, which its client can repeat,
/// and those of a worker, whose work is already acknowledged, and the wrong answers of each outside service.
fn name_kind(experiment: &Experiment) -> (&'static str, Option<bool>, Option<String>) {
    let Cast { target, other } = &experiment.cast;
    let is_of_outside = other.is_outside && experiment.scenario.needs_http();
    let branch = match experiment.scenario.effect {
        _ if experiment.scenario.variation == FAILOVER => Some(experiment.has_requests),
        Effect::AtMessages(MessageFault::Cut) => {
            Some(target.is_requested || target.members.is_empty())
        }
        _ => None,
    };
    (
        experiment.fault(),
        branch,
        is_of_outside.then(|| other.name.clone()),
    )
}

/// Whether `--only` allows faults on `target`.
pub(super) fn is_chosen(stack: &Stack, target: &Target) -> bool {
    target.members.iter().all(|member| stack.is_chosen(member))
}

fn runs_check(stack: &Stack, target: &Target) -> bool {
    let from = stack.settings.from.as_ref();
    from.is_some_and(|member| target.members.contains(member))
}

pub(super) fn is_wanted(stack: &Stack, experiment: &Experiment) -> bool {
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
        && spares_outside(experiment)
        && has_promise(stack, experiment)
        && !targets().any(|target| runs_check(stack, target))
        && (stack.check.is_some() || !needs_check)
        && (stack.work.is_some() || !experiment.scenario.needs_work())
}

/// Only the user's own services are tested. So a mock gets no fault, and as a client it only repeats its requests.
fn spares_outside(experiment: &Experiment) -> bool {
    let Cast { target, other } = &experiment.cast;
    match experiment.scenario.effect {
        Effect::AtMessages(MessageFault::Twice) => !other.is_outside,
        Effect::AtMessages(MessageFault::KillServer) => !target.is_outside && !other.is_outside,
        Effect::CutsLink | Effect::SlowsLink | Effect::AtMessages(_) => {
            !target.is_outside && (!other.is_outside || !target.members.is_empty())
        }
        _ => !target.is_outside && !other.is_outside,
    }
}

/// Whether the user demands what `experiment` tests. Each sender of webhooks repeats some, whatever the user says.
fn has_promise(stack: &Stack, experiment: &Experiment) -> bool {
    let settings = &stack.settings;
    match experiment.scenario.effect {
        Effect::AtMessages(MessageFault::Twice) => {
            settings.idempotent || experiment.cast.target.is_outside
        }
        _ if experiment.fault() == REPEAT.fault => settings.idempotent,
        _ if experiment.fault() == SOAK.fault => settings.is_on(&STEADY),
        _ => true,
    }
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
                let worth = match (count, experiment.form) {
                    (0, Form::Plain) => scenario.worth,
                    (0, Form::Idle) if scenario.variation == FAILOVER => scenario.worth,
                    _ => scenario.worth.min(1.0),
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
    match experiment.form {
        Form::Longer => (hazard.name(), Form::Long),
        form => (hazard.name(), form),
    }
}

/// Each with its target.
fn list_places(experiment: &Experiment) -> Vec<(String, Target)> {
    let mut casts = vec![experiment.cast.clone()];
    if experiment.cast.has_group() {
        let parts = experiment.list_parts().into_iter();
        casts = parts.map(|part| part.cast).collect();
    }
    let describe = |Cast { target, other }| {
        let is_replica = target.extent != Extent::Service;
        let place = format!("{} {is_replica} {}", target.service, other.service);
        (place, target)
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
        // The experiments of a leader have tried its failover.
        _ if target.extent == Extent::Busiest && !target.peers.is_empty() => ONE_REPLICA,
        _ => 1.0,
    }
}

/// What the trials have measured.
struct Times<'a> {
    /// The quickest recovery after a restart, by target.
    starts: HashMap<&'a str, f64>,
    /// The slowest one, by service.
    failovers: HashMap<&'a str, f64>,
    /// The start of all members stands for one that is not measured yet.
    setup: Duration,
}

impl<'a> Times<'a> {
    fn new(results: &'a Exploration, setup: Duration) -> Self {
        let mut starts = HashMap::new();
        let mut failovers = HashMap::new();
        for trial in &results.experiments {
            let is_restart = switches_off(&trial.fault) || trial.fault == RECREATE.fault;
            if let Some(recovery) = trial.recovery.filter(|_| is_restart) {
                let quickest = starts.entry(trial.target.as_str()).or_insert(recovery);
                *quickest = recovery.min(*quickest);
            }
            if let ([service], Some(outage)) = (&trial.services[..], trial.find_failover()) {
                let slowest = failovers.entry(service.as_str()).or_insert(outage);
                *slowest = outage.max(*slowest);
            }
        }
        Self {
            starts,
            failovers,
            setup,
        }
    }

    /// The least length of its fault. `None` if that cannot be known yet, unless the user has named the experiment.
    fn fit_length(&self, experiment: &Experiment, is_named: bool) -> Option<Duration> {
        let target = &experiment.cast.target;
        let failover = self.failovers.get(&*target.service).copied();
        Some(match experiment.scenario.timing {
            Timing::Fixed => Duration::ZERO,
            Timing::AfterStart => experiment.length() + self.start_of(target).unwrap_or(self.setup),
            Timing::AfterFailover => {
                duration(failover.unwrap_or_default().ceil()) + FAILOVER_MARGIN
            }
            Timing::DuringFailover if is_named && failover.is_none() => FAILOVER_MARGIN,
            Timing::DuringFailover => duration((failover? * FAILOVER_SHARE * 10.0).round() / 10.0),
        })
    }

    fn start_of(&self, target: &Target) -> Option<Duration> {
        let singles = target.singles().iter();
        let times = singles.filter_map(|single| self.starts.get(&*single.name));
        times.map(|time| Duration::from_secs(*time as u64)).max()
    }

    fn cost_of(&self, experiment: &Experiment) -> Duration {
        let mut cost = experiment.length() + experiment.scenario.cost;
        if !experiment.restarted_services().is_empty() {
            cost += self.start_of(&experiment.cast.target).unwrap_or_default();
        }
        cost
    }
}
