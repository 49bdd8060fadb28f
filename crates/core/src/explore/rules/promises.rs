//! The rules of an upgrade. Each stage tests one of them, and has the steps for that.

use super::rule::Rule;
use crate::explore::model::{ServiceMap, Stack};

/// The new release works after the upgrade.
pub(crate) static UPGRADES: Rule = promise("upgrades", "upgrades", "does not survive the upgrade");
/// Old and new members work together.
pub(crate) static COEXISTS: Rule = promise(
    "coexists",
    "coexists",
    "fails while old and new members mix",
);
/// The polite restart of a new member loses no request.
pub(crate) static DRAINS: Rule =
    promise("drains", "drains", "loses requests when a replica restarts");
/// The old release works again after the new one.
pub(crate) static ROLLS_BACK: Rule =
    promise("rolls-back", "rolls_back", "does not survive a rollback");

pub(crate) static ALL: [&Rule; 4] = [&UPGRADES, &COEXISTS, &DRAINS, &ROLLS_BACK];

const fn promise(word: &'static str, key: &'static str, damage: &'static str) -> Rule {
    Rule {
        word,
        key,
        family: word,
        damage: Some(damage),
        ..Rule::BASE
    }
}

/// Whether a broken promise is a finding. By default, only a cluster with replicas makes two of them.
pub(crate) fn is_enforced(promise: &str, stack: &Stack, map: &ServiceMap) -> bool {
    let has_replicas = map.services.iter().any(|service| service.members.len() > 1);
    let needs_replicas = [COEXISTS.word, DRAINS.word].contains(&promise);
    let written = stack.settings.promises.get(promise).copied();
    written.unwrap_or(has_replicas || !needs_replicas)
}
