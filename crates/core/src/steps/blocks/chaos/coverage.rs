//! Compares a schedule with the faults and members that `chaos` lists.

use std::collections::HashSet;

use super::schedule::{Chaos, format_with_sides, list_sides, strikes};
use crate::plan::and_more;
use crate::step::Fault;
use crate::steps::faults::step::format_keys;

const MAX_LISTED_SUITES: usize = 8;
/// The search for a better seed reads this many faults of this many schedules.
const SEARCHED_FAULTS: usize = 200;
const SEARCHED_SEEDS: u64 = 200;

/// With its keys, because the list may have one fault with different keys.
pub(super) fn name_fault(fault: &dyn Fault) -> String {
    format_with_sides(fault).unwrap_or_else(|| fault.word().into()) + &format_keys(fault)
}

pub(super) fn name_faults(chaos: &Chaos) -> Vec<String> {
    let faults = chaos.faults.iter();
    faults.map(|fault| name_fault(&**fault)).collect()
}

/// The names of the listed faults and suites that the first `limit` faults of the schedule leave out.
pub(super) fn find_left_out<'a>(
    chaos: &Chaos,
    suites: &'a [String],
    limit: usize,
) -> (Vec<String>, Vec<&'a String>) {
    let mut faults = name_faults(chaos);
    let mut hit = HashSet::new();
    for strike in strikes(chaos, suites).take(limit) {
        let name = name_fault(&*strike.fault);
        faults.retain(|listed| *listed != name);
        hit.extend(list_sides(&*strike.fault).concat());
        hit.insert(strike.victim);
        if faults.is_empty() && hit.len() == suites.len() {
            break;
        }
    }
    (
        faults,
        suites.iter().filter(|it| !hit.contains(*it)).collect(),
    )
}

/// If the schedule lacks a fault: a seed that has all of them, and hits the most members.
pub(super) fn find_better_seed(chaos: &Chaos, suites: &[String]) -> Option<u64> {
    let count_spared_members = |seed| {
        let other = Chaos {
            seed,
            ..chaos.clone()
        };
        let (faults, members) = find_left_out(&other, suites, SEARCHED_FAULTS);
        faults.is_empty().then_some(members.len())
    };
    if count_spared_members(chaos.seed).is_some() {
        return None;
    }
    let complete =
        (1..=SEARCHED_SEEDS).filter_map(|seed| Some((count_spared_members(seed)?, seed)));
    complete.min().map(|(_, seed)| seed)
}

/// A line that names the suites without a fault, if there are any.
pub(super) fn describe_spared(suites: &[&String]) -> Option<String> {
    let shown = Vec::from_iter(suites.iter().take(MAX_LISTED_SUITES).map(|it| it.as_str()));
    let others = and_more(suites.len() - shown.len());
    (!shown.is_empty()).then(|| format!("never hit: {}{others}", shown.join(", ")))
}
