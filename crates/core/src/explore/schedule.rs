//! Chooses the next experiment from the catalog, by the results so far and the remaining time.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::time::Duration;

use super::catalog::{LATE_RANK, Limits, MINOR_RANKS, VARIATION_RANK, list_experiments};
use super::experiment::{Experiment, Fault, Rule, Target, Variation};
use super::results::{Exploration, Finding, Trial};
use super::script::fault_length;
use super::settings::Settings;
use super::stack::Stack;

/// After this part of the budget, the first variations go before the minor brief experiments.
const LATE: f64 = 0.45;

/// The wanted experiments that have no result, and are not `taken`.
pub(super) fn list_open(
    stack: &Stack,
    results: &Exploration,
    taken: &HashSet<String>,
) -> Vec<Experiment> {
    let closed: HashSet<_> = results
        .experiments
        .iter()
        .map(|it| &it.name)
        .chain(results.not_covered.unsupported.keys())
        .chain(taken)
        .collect();
    // A known bug would hide those of the other services.
    let has_finding = |target: &Target| {
        let mut known = results.findings.iter().chain(&results.accepted);
        known.any(|it| it.rule.is_related_to(Rule::Recovers) && it.causes.contains(&target.service))
    };
    let limits = Limits {
        may_join_group: &|it| is_chosen(stack, it) && !runs_check(stack, it) && !has_finding(it),
        has_restarts: results.experiments.iter().any(|it| it.restarted),
        may_be_off_longer: &|it| has_borne_long_outage(&results.experiments, it),
    };
    let mut list = list_experiments(&results.map, stack.settings.seed(), &limits);
    list.retain(|it| !closed.contains(&it.name()) && is_wanted(stack, it));
    for experiment in &mut list {
        let targets = experiment.target.singles().iter();
        let times = targets.filter_map(|it| fastest_restart(&results.experiments, &it.name));
        experiment.startup = Duration::from_secs(times.fold(0.0, f64::max) as u64);
    }
    list
}

/// The number of brief experiments, if they cannot all fit into the budget.
pub(super) fn count_excess(
    open: &[Experiment],
    settings: &Settings,
    copies: usize,
) -> Option<usize> {
    let brief = || open.iter().filter(|it| it.rank < VARIATION_RANK);
    // The recovery is watched for about as long as the fault.
    let least: Duration = brief().map(|it| 2 * fault_length(it)).sum();
    (least.div_f64(copies as f64) > settings.budget()).then(|| brief().count())
}

fn has_borne_long_outage(trials: &[Trial], target: &Target) -> bool {
    let name = Experiment::new(Fault::Kill, Variation::Long, target, None).name();
    trials
        .iter()
        .any(|it| it.name == name && it.recovery.is_some() && !it.restarted)
}

fn fastest_restart(trials: &[Trial], target: &str) -> Option<f64> {
    let restarts = trials
        .iter()
        .filter(|it| it.target == target && it.fault.switches_off());
    restarts.filter_map(|it| it.recovery).reduce(f64::min)
}

/// Whether a recovery took much longer than after a brief restart, as with a growing backoff. One outage
/// can end just before a retry, so the early starts of the clients count too.
fn has_slowed_down(trials: &[Trial], service: &str) -> bool {
    let fastest = |name: &str| fastest_restart(trials, name);
    let expected = |trial: &Trial| match (trial.fault, trial.variation) {
        (Fault::Kill, Variation::Long) if trial.target == service => fastest(service),
        (Fault::EarlyStart, _) => {
            let client = trial.target.strip_suffix(&format!(" > {service}"))?;
            Some(fastest(service)?.max(fastest(client)?))
        }
        _ => None,
    };
    trials
        .iter()
        .filter_map(|it| it.recovery.zip(expected(it)))
        .any(|(measured, expected)| measured > 2.0 * expected + 2.0)
}

pub(super) fn choose(
    open: Vec<Experiment>,
    settings: &Settings,
    results: &Exploration,
    elapsed: Duration,
    copies: usize,
) -> Option<Experiment> {
    if settings.fail_fast && !results.findings.is_empty() {
        return None;
    }
    let known = Vec::from_iter(
        results
            .findings
            .iter()
            .chain(&results.accepted)
            .filter(|it| it.rule.is_related_to(Rule::Recovers)),
    );
    let is_late = elapsed > settings.budget().mul_f64(LATE);
    // If all will run anyway, long variations go first, so that no copy runs one alone at the end.
    let prefers_long = copies > 1
        && !settings.fail_fast
        && elapsed + 2 * estimate_total(&open, &results.experiments).div_f64(copies as f64)
            < settings.budget();
    let fitting = open
        .into_iter()
        .filter(|it| elapsed + fault_length(it) < settings.budget());
    fitting.min_by_key(|next| {
        let rank = if is_late && MINOR_RANKS.contains(&next.rank) {
            LATE_RANK
        } else {
            next.rank
        };
        // Each experiment that a known bug fails costs new machines, so these come last.
        (
            !follows_up(next, &known, results),
            known.iter().any(|it| it.predicts(next)),
            (prefers_long && next.rank >= VARIATION_RANK)
                .then(|| Reverse(length_with_sequel(next))),
            rank,
        )
    })
}

/// A long outage that the cluster survives is followed by one of twice the length.
fn length_with_sequel(experiment: &Experiment) -> Duration {
    match (experiment.fault, experiment.variation) {
        (Fault::Kill, Variation::Long) => 3 * fault_length(experiment),
        _ => fault_length(experiment),
    }
}

/// The time that one copy needs for `open`, if each takes as long as a mean trial besides its fault.
fn estimate_total(open: &[Experiment], trials: &[Trial]) -> Duration {
    let mean = trials.iter().map(|it| it.seconds).sum::<f64>() / trials.len().max(1) as f64;
    let overhead = Duration::try_from_secs_f64(mean).unwrap_or_default();
    open.iter()
        .map(|it| length_with_sequel(it) + overhead)
        .sum()
}

fn follows_up(next: &Experiment, known: &[&Finding], results: &Exploration) -> bool {
    let hits_cause =
        |finding: &Finding| !next.is_of_edge() && finding.causes.contains(&next.target.name);
    match (next.fault, next.variation) {
        // A plain restart tells whether later symptoms have the same cause.
        (Fault::Stop, Variation::Brief) => known.iter().copied().any(hits_cause),
        (_, Variation::Longer) => has_slowed_down(&results.experiments, &next.target.name),
        _ => false,
    }
}

/// Whether `--only` allows faults on `target`.
fn is_chosen(stack: &Stack, target: &Target) -> bool {
    let only = &stack.settings.only;
    let is_named = |member: &String| only.iter().any(|it| stack.is_named(member, it));
    only.is_empty() || target.members.iter().all(is_named)
}

fn runs_check(stack: &Stack, target: &Target) -> bool {
    let from = stack.settings.from.as_ref();
    from.is_some_and(|it| target.members.contains(it))
}

fn is_wanted(stack: &Stack, experiment: &Experiment) -> bool {
    if experiment.targets().any(|it| runs_check(stack, it)) {
        return false;
    }
    let mut targets = experiment.targets().map(|it| is_chosen(stack, it));
    let is_allowed = if matches!(experiment.fault, Fault::Cut | Fault::Slow) {
        targets.any(|it| it)
    } else {
        targets.all(|it| it)
    };
    let needs_check = experiment.interrupts_requests() || experiment.variation == Variation::Idle;
    is_allowed && (stack.check.is_some() || !needs_check)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn suspects_backoff(long_outage: f64, early_start: f64, client_restart: f64) -> bool {
        let rows = [
            ("db", "kill", "brief", 0.5),
            ("db", "kill", "long", long_outage),
            ("web > db", "early-start", "brief", early_start),
            ("web", "kill", "brief", client_restart),
            ("web > cache", "early-start", "brief", 29.0),
        ];
        let trials = rows.map(|(target, fault, variation, recovery)| {
            from_value(json!({
                "name": "", "target": target, "fault": fault, "variation": variation, "recovery": recovery,
                "broken": [], "noticed": true, "restarted": false, "seconds": 0.0,
            }))
            .unwrap()
        });
        has_slowed_down(&trials, "db")
    }

    #[test]
    fn either_slow_recovery_suggests_a_backoff() {
        assert!(!suspects_backoff(1.0, 1.0, 0.5));
        assert!(suspects_backoff(8.0, 1.0, 0.5));
        assert!(suspects_backoff(1.0, 8.0, 0.5));
    }

    #[test]
    fn copies_begin_with_long_variations_only_if_all_fit() {
        let order = |copies: usize, remaining: u64| {
            let (settings, results) = (Settings::default(), Exploration::default());
            let elapsed = settings
                .budget()
                .saturating_sub(Duration::from_secs(remaining));
            let kill = |(variation, rank)| Experiment {
                rank,
                ..Experiment::new(Fault::Kill, variation, &Target::default(), None)
            };
            let all = [
                (Variation::Brief, 0),
                (Variation::Busy, VARIATION_RANK),
                (Variation::Long, VARIATION_RANK + 1),
            ]
            .map(kill);
            [&all[..], &all[1..]].map(|open| {
                choose(open.to_vec(), &settings, &results, elapsed, copies)
                    .unwrap()
                    .variation
            })
        };
        assert_eq!(order(4, 300), [Variation::Brief, Variation::Long]);
        assert_eq!(order(4, 50), [Variation::Brief, Variation::Busy]);
        assert_eq!(order(1, 300), [Variation::Brief, Variation::Busy]);
    }

    #[test]
    fn client_that_always_starts_slowly_suggests_none() {
        assert!(!suspects_backoff(1.0, 8.0, 9.0));
    }
}
