//! Each verified member, each listed fault and each updated service needs evidence of its own.

use std::collections::HashSet;

use super::evidence::Evidence;
use crate::matrix::{WarningCode, WeakPass};
use crate::plan::and_more;
use crate::timeline::{Entry, Observed};

const MAX_LISTED_NAMES: usize = 8;

/// Names of faults or members, each with the step that has tried it.
type Tried<'a> = HashSet<(&'a [usize], &'a str)>;

pub(super) fn unkept_promises(evidence: &Evidence) -> Vec<WeakPass> {
    let (mut tried, mut hit) = (Tried::new(), Tried::new());
    for entry in &evidence.entries {
        if let Observed::FaultTried { fault, member } = &entry.observed {
            tried.insert((&entry.step, fault));
            hit.insert((&entry.step, member));
        }
    }
    let warning = |Entry { step, observed, .. }: &Entry| match observed {
        Observed::NotTested { member } => Some(WeakPass::new(
            WarningCode::MemberNotTested,
            step,
            format!("{member} was verified without a test that can fail"),
            "Check the groups and conditions that choose its tests. If it needs none, leave it out of the step, or write `allow_empty: true`.",
        )),
        Observed::TestsLeftOut { message, help } => Some(WeakPass::new(
            WarningCode::TestsNotRun,
            step,
            message.clone(),
            help,
        )),
        Observed::NotPrepared { member, reason } => Some(WeakPass::new(
            WarningCode::NotPrepared,
            step,
            format!("{member} was tested on another machine than Test Kitchen makes: {reason}"),
            "Repair the package sources of the image, and create the instance again. If the image is right as it is, write `prepare: false`.",
        )),
        Observed::FaultsListed {
            faults,
            members,
            better_seed,
        } => Some(untried_warning(
            step,
            &list_missing(faults, step, &tried)?,
            list_missing(members, step, &hit),
            *better_seed,
        )),
        Observed::FaultIneffective { message, help } => Some(WeakPass::new(
            WarningCode::FaultIneffective,
            step,
            message.clone(),
            help,
        )),
        Observed::FaultDoubtful { message, help } => {
            let warning = WeakPass::new(WarningCode::FaultIneffective, step, message.clone(), help);
            Some(warning.fails_if(false))
        }
        Observed::ExitAfterUpdate { member, how } if !has_known_crash(evidence, member) => {
            Some(WeakPass::new(
                WarningCode::MemberDown,
                step,
                format!("{member} did not stay up after its update: it {how}").replace('\n', " "),
                "Fix the service. With a `healthcheck`, the converge itself fails.",
            ))
        }
        _ => None,
    };
    let warnings = evidence.entries.iter().filter_map(warning);
    warnings.chain(find_idle_upgrades(evidence)).collect()
}

/// A move to a release can take several steps, of which one must change something.
fn find_idle_upgrades(evidence: &Evidence) -> Vec<WeakPass> {
    let mut moves = Vec::new();
    for entry in &evidence.entries {
        if let Observed::Upgraded {
            release, changes, ..
        } = &entry.observed
        {
            moves.push((release, &entry.step, changes.is_empty()));
        }
    }
    let effective = moves.iter().filter(|(.., is_idle)| !is_idle);
    let mut settled: HashSet<&String> = effective.map(|(release, ..)| *release).collect();
    moves.retain(|(release, ..)| settled.insert(release));
    let warn = |(release, step, _): (&String, &Vec<usize>, bool)| {
        WeakPass::new(
            WarningCode::FaultIneffective,
            step,
            format!("the upgrade to {release} has changed no member"),
            "Start the cluster at another `release`, and check the names of its variables.",
        )
    };
    moves.into_iter().map(warn).collect()
}

/// Such a crash has a warning of its own.
fn has_known_crash(evidence: &Evidence, member: &str) -> bool {
    let mut states = evidence
        .members
        .incidents
        .iter()
        .map(|incident| &incident.state);
    states.any(|it| it.member == member && !it.is_planned && it.change.is_crash())
}

fn list_missing(listed: &[String], step: &[usize], tried: &Tried<'_>) -> Option<String> {
    let mut missing = listed
        .iter()
        .filter(|it| !tried.contains(&(step, it.as_str())));
    let shown = Vec::from_iter(
        missing
            .by_ref()
            .take(MAX_LISTED_NAMES)
            .map(|it| format!("`{it}`")),
    );
    (!shown.is_empty()).then(|| shown.join(", ") + &and_more(missing.count()))
}

fn untried_warning(
    step: &[usize],
    faults: &str,
    members: Option<String>,
    better_seed: Option<u64>,
) -> WeakPass {
    let members = members
        .map(|it| format!(", and never hit {it}"))
        .unwrap_or_default();
    let help = match better_seed {
        Some(seed) => format!("Write `seed: {seed}`, whose schedule has every fault, or make `for` longer."),
        None => "Give it more time, make `every` shorter, or list fewer faults. `kitchen plan` prints the schedule.".into(),
    };
    WeakPass::new(
        WarningCode::FaultNotTried,
        step,
        format!("the step never tried {faults}{members}"),
        help,
    )
}
