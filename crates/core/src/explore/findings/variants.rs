//! The tests that a confirmation tries: milder ones first, then the experiment itself, and harsher ones if
//! that does not repeat.

use std::time::Duration;

use super::judge::Symptom;
use crate::explore::experiments::experiment::{Effect, Experiment, Form};
use crate::explore::experiments::script::Phase;
use crate::explore::experiments::survey::Survey;
use crate::explore::experiments::target::{Cast, Extent, Target};
use crate::explore::experiments::writer::Rounds;
use crate::explore::rules::KEEPS;
use crate::explore::scenarios;
use crate::timeline::work::MessageFault;

/// The rounds of a repeated fault.
const ROUNDS: usize = 4;
/// A replay of more experiments would take too long.
const MAX_REPLAYED: usize = 12;
const MAX_ALTERNATIVES: usize = 7;
/// A replay is split into so many parts, to find the fault that matters.
const PARTS: usize = 3;

/// The mildest comes first. For a group, they are only one step milder.
pub(super) fn list_milder(experiment: &Experiment, symptom: &Symptom) -> Vec<Experiment> {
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
    // A plain fault would damage the work only by luck.
    if experiment.scenario.is_exact && symptom.rule.is_about_work() {
        list.retain(|milder| milder.scenario.is_exact);
    }
    if experiment.scenario.is_distinct
        && symptom.breach.members.is_empty()
        && !symptom.rule.is_about_service
    {
        list.retain(|milder| milder.scenario.is_distinct);
    }
    list
}

/// Forms of `experiment` with the same name, the simplest first. In the search, its fault lasted for `held`.
pub(super) fn list_direct(
    experiment: &Experiment,
    symptom: &Symptom,
    held: Duration,
) -> Vec<Experiment> {
    let mut list = Vec::new();
    if symptom.rule.phase < Phase::Recovery || experiment.scenario.is_sweep() {
        return vec![experiment.clone()];
    }
    if experiment.form == Form::Plain
        && experiment.scenario.effect == Effect::SwitchesOff
        && !symptom.rule.is_about_work()
    {
        list.push(Experiment {
            has_requests: false,
            ..experiment.clone()
        });
    }
    list.push(experiment.clone());
    // A request that hung, or a slow failover, has made the fault longer.
    let held = Duration::from_secs(held.as_secs());
    if held > experiment.length() + experiment.scenario.length {
        list.push(Experiment {
            least_length: held,
            ..experiment.clone()
        });
    }
    list
}

/// A reproducer must fail every time. So it repeats a fault that needs luck, and tries each of the `replicas`,
/// because another one may have the role of its target on new machines.
pub(super) fn to_rounds<'a>(
    experiment: &'a Experiment,
    replicas: impl Iterator<Item = &'a Target>,
) -> Rounds {
    let Cast { target, other } = &experiment.cast;
    if experiment.needs_luck() {
        return repeat(experiment);
    }
    if target.extent != Extent::Replica || !other.members.is_empty() {
        return Rounds::once(experiment);
    }
    let others = replicas.filter(|replica| {
        replica.name != target.name && replica.is_redundant == target.is_redundant
    });
    let all = [target].into_iter().chain(others).take(MAX_ALTERNATIVES);
    Rounds {
        experiments: all
            .map(|replica| experiment.with_cast(Cast::one(replica)))
            .collect(),
        are_alternatives: true,
    }
}

/// The cheapest first. `history` has the experiments that the machines had been through.
pub(super) fn list_harsher(experiment: &Experiment, history: &[Experiment]) -> Vec<Rounds> {
    let mut list = Vec::new();

    if !experiment.is_long() && !experiment.needs_luck() && !experiment.scenario.is_sweep() {
        list.push(repeat(experiment));
    }
    // Damage such as a leak adds up over brief experiments, and a long one does as much.
    if experiment.form == Form::Plain
        && experiment.scenario.effect != Effect::Replaces
        && !experiment.scenario.needs_work()
    {
        list.push(Rounds::once(&experiment.with_form(Form::Long)));
    }
    if !history.is_empty() {
        let earlier = &history[history.len().saturating_sub(MAX_REPLAYED)..];
        list.push(replay(earlier, experiment));
    }
    list
}

/// Each has a part of the earlier faults of `rounds`, the latest first.
pub(super) fn list_shorter(rounds: &Rounds) -> Vec<Rounds> {
    let Some((last, earlier)) = rounds.experiments.split_last() else {
        return Vec::new();
    };
    if earlier.len() < 2 || earlier.iter().all(|round| round.name() == last.name()) {
        return Vec::new();
    }
    let parts = earlier.chunks(earlier.len().div_ceil(PARTS)).rev();
    parts.map(|part| replay(part, last)).collect()
}

/// Shows bugs that need a second restart, or a fault at the right moment.
pub(super) fn repeat(experiment: &Experiment) -> Rounds {
    Rounds::series(vec![experiment.clone(); ROUNDS])
}

fn replay(earlier: &[Experiment], last: &Experiment) -> Rounds {
    Rounds::series([earlier, std::slice::from_ref(last)].concat())
}

/// The experiments that set the fault of `experiment` at exact moments.
pub(super) fn list_exact(
    experiment: &Experiment,
    symptom: &Symptom,
    survey: &Survey,
) -> Vec<Experiment> {
    let lost = experiment.lost_services();
    let kills = matches!(
        experiment.scenario.effect,
        Effect::SwitchesOff | Effect::TakesBoth | Effect::Replaces | Effect::Reorders
    );
    let is_loss = symptom.rule.family == KEEPS.family;
    let mut list = Vec::new();
    for scenario in scenarios::ALL.iter().filter(|scenario| scenario.is_exact) {
        let mut casts = (scenario.casts)(survey);
        casts.retain(|cast| match scenario.effect {
            Effect::AtMessages(MessageFault::Cut) => {
                cast.services().any(|service| lost.contains(service))
            }
            // A restart also makes the clients wait, so that a lease may expire and the work run again.
            Effect::AtMessages(MessageFault::Hold) => {
                !(kills && is_loss) && lost.contains(&cast.other.service)
            }
            Effect::AtMessages(MessageFault::KillServer) => {
                kills && lost.contains(&cast.other.service)
            }
            Effect::AtMessages(MessageFault::KillClient) => {
                kills && lost.contains(&cast.target.service)
            }
            // The others lose work that waits.
            _ => kills && is_loss && lost.contains(&cast.target.service),
        });
        list.extend(
            casts
                .into_iter()
                .map(|cast| Experiment::new(scenario, Form::Plain, cast)),
        );
    }
    list
}
