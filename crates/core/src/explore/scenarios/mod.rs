//! One file for each scenario. Of two experiments that are worth the same, the earlier one in [`ALL`] runs first.
//! `upgrade` has the experiments of `--upgrade-from`.

mod backlog;
mod blocked;
mod cold_start;
mod cut;
mod early_start;
mod failover;
mod full_volume;
mod host_crash;
mod in_turn;
mod isolate;
mod kill;
mod new_address;
mod pair;
mod pause;
mod races;
mod recreate;
mod restart;
mod silent_kill;
mod slow;
mod soak;
mod sweep;
pub(super) mod upgrade;
mod waiting_work;
mod while_starting;
mod wrong_answers;

pub(super) use early_start::START_ORDER;
pub(super) use kill::KILL;
pub(super) use new_address::NEW_ADDRESS;
pub(super) use races::{BURST, IN_SINGLE_FILE, REPEAT};
pub(super) use recreate::RECREATE;
pub(super) use restart::RESTART;
pub(super) use silent_kill::SILENT_KILL;
pub(super) use soak::SOAK;
pub(super) use sweep::SWEEP_CUT;

use crate::explore::model::{Effect, FAILOVER, Scenario};

pub(super) static ALL: &[&Scenario] = &[
    &restart::RESTART,
    &kill::KILL,
    &silent_kill::SILENT_KILL,
    &pause::PAUSE,
    &isolate::ISOLATE,
    &recreate::RECREATE,
    &new_address::NEW_ADDRESS,
    &early_start::EARLY_START,
    &cut::CUT,
    &slow::SLOW,
    &slow::VERY_SLOW,
    &blocked::KILL_WHILE_BLOCKED,
    &pair::KILL_BOTH,
    &pair::PAUSE_AND_KILL,
    &in_turn::KILL_IN_TURN,
    &while_starting::KILL_WHILE_STARTING,
    &host_crash::HOST_CRASH,
    &failover::SPLIT_BRAIN,
    &failover::FROZEN_LEADER,
    &failover::RETURNING_LEADER,
    &waiting_work::KILL_WITH_WAITING_WORK,
    &waiting_work::RECREATE_WITH_WAITING_WORK,
    &cold_start::COLD_START,
    &backlog::BACKLOG,
    &full_volume::FULL_VOLUME,
    &full_volume::RESTART_ON_FULL_VOLUME,
    &races::BURST,
    &races::IN_SINGLE_FILE,
    &races::REPEAT,
    &soak::SOAK,
    &sweep::SWEEP_CUT,
    &sweep::SWEEP_HOLD,
    &sweep::SWEEP_CLIENT,
    &sweep::SWEEP_SERVER,
    &wrong_answers::SWEEP_ANSWER,
    &wrong_answers::SWEEP_HANG,
    &wrong_answers::SWEEP_TWICE,
];

/// The words of the faults of members, or of links.
pub fn list_faults(of_links: bool) -> Vec<&'static str> {
    let mut faults = Vec::new();
    for scenario in ALL {
        if scenario.is_of_link() == of_links && !faults.contains(&scenario.fault) {
            faults.push(scenario.fault);
        }
    }
    faults
}

/// The effect of `fault` on its member or link, such as "loses power".
pub fn describe_fault(fault: &str) -> &'static str {
    let first = ALL.iter().find(|scenario| scenario.fault == fault);
    first.map_or("", |scenario| scenario.title)
}

pub(super) fn switches_off(fault: &str) -> bool {
    let mut own = ALL.iter().filter(|scenario| scenario.fault == fault);
    own.any(|scenario| scenario.effect == Effect::SwitchesOff)
}

/// Whether the experiments with this word in place of a fault only do work.
pub fn is_only_work(fault: &str) -> bool {
    ALL.iter()
        .any(|scenario| scenario.fault == fault && !scenario.has_fault())
}

/// Whether `fault` is tried only with `--write`, or only on a replicated store.
pub fn is_optional(fault: &str) -> bool {
    let mut own = ALL.iter().filter(|scenario| scenario.fault == fault);
    own.all(|scenario| scenario.needs_work() || scenario.variation == FAILOVER)
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn each_scenario_has_its_own_words_and_a_hazard() {
        let mut words = HashSet::new();
        for scenario in ALL {
            assert!(words.insert((scenario.fault, scenario.variation)));
            assert!(!scenario.fault.is_empty() && !scenario.hazards.is_empty());
            assert_ne!(describe_fault(scenario.fault), "", "{}", scenario.fault);
        }
    }

    #[test]
    fn contributing_shows_a_scenario_and_a_rule_as_they_are() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../CONTRIBUTING.md");
        let page = std::fs::read_to_string(page).unwrap();
        for example in [
            include_str!("new_address.rs"),
            include_str!("../rules/stops.rs"),
        ] {
            assert!(page.contains(&format!("```rs\n{example}```")), "{example}");
        }
    }
}
