//! The relatives of an experiment that a confirmation tries: harsher ones if a symptom does not repeat,
//! and simpler ones if it needs many faults.

use super::catalog::group_with_clients;
use super::experiment::{Experiment, Fault, Target, Variation};
use super::results::ServiceMap;

/// The rounds of a repeated fault.
const ROUNDS: usize = 4;
/// A replay of more experiments would take too long.
const MAX_REPLAYED: usize = 12;
/// Each round of a search tries so many parts.
const PARTS: usize = 3;

/// Shows bugs that need a second restart, or a fault at the right moment.
pub(super) fn repeated(experiment: &Experiment) -> Experiment {
    Experiment {
        earlier: vec![experiment.clone(); ROUNDS - 1],
        ..experiment.clone()
    }
}

/// The cheapest first. `history` has the experiments that the machines had been through.
pub(super) fn list_harsher(experiment: &Experiment, history: &[Experiment]) -> Vec<Experiment> {
    let mut list = Vec::new();
    if !experiment.is_long() && !experiment.interrupts_requests() {
        list.push(repeated(experiment));
    }
    // Damage such as a leak adds up over brief experiments, and a long one does as much.
    if experiment.variation == Variation::Brief && experiment.fault != Fault::Recreate {
        list.push(Experiment {
            fault: if experiment.fault.switches_off() {
                Fault::Kill
            } else {
                experiment.fault
            },
            variation: Variation::Long,
            ..experiment.clone()
        });
    }
    let earlier = &history[history.len().saturating_sub(MAX_REPLAYED)..];
    if !earlier.is_empty() {
        list.push(Experiment {
            earlier: earlier.to_vec(),
            ..experiment.clone()
        });
    }
    list
}

/// Each has fewer earlier experiments, fewer services or a briefer fault. The most promising comes first.
pub(super) fn list_simpler(experiment: &Experiment, map: &ServiceMap) -> Vec<Experiment> {
    if experiment.earlier.len() > 1 && !experiment.is_repeated() {
        let parts = split(&experiment.earlier).into_iter().rev();
        return Vec::from_iter(parts.map(|earlier| Experiment {
            earlier,
            ..experiment.clone()
        }));
    }
    if !experiment.is_of_group() {
        return Vec::new();
    }
    let with = |(target, other)| Experiment {
        target,
        other,
        ..experiment.clone()
    };
    if let Some(servers) = experiment.other.as_ref().filter(|it| !it.parts.is_empty()) {
        let links = split(&servers.parts)
            .into_iter()
            .filter_map(|it| group_with_clients(map, experiment.target.singles(), join(it)?));
        return links.map(|it| with((it.0, Some(it.1)))).collect();
    }
    let parts = &experiment.target.parts;
    // Each service has had this fault briefly by itself, so the brief one shows a bug that needs several.
    let brief = (experiment.is_long() && !experiment.is_of_edge()).then(|| Experiment {
        variation: Variation::Brief,
        ..experiment.clone()
    });
    let mut groups = split(parts);
    if experiment.variation == Variation::Brief {
        for group in &mut groups {
            let is_kept = |part: &&Target| group.iter().all(|it| it.name != part.name);
            *group = parts.iter().filter(is_kept).cloned().collect();
        }
    }
    let smaller = groups.into_iter().filter_map(join);
    brief
        .into_iter()
        .chain(smaller.map(|it| with((it, experiment.other.clone()))))
        .collect()
}

fn split<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    let length = items.len().div_ceil(PARTS);
    items.chunks(length).map(<[T]>::to_vec).collect()
}

fn join(parts: Vec<Target>) -> Option<Target> {
    let name = Vec::from_iter(parts.iter().map(|it| it.name.as_str())).join(", ");
    Target::group(&name, parts)
}
