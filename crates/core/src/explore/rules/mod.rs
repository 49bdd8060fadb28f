//! One file for each rule, and `rule` with what they share. Of the broken rules of one family, only the
//! first in [`ALL`] counts. `limits` reads their times from the settings, and `promises` has the rules of an upgrade.

mod answers;
mod fails_over;
mod limits;
pub(super) mod promises;
mod recovers;
mod returns;
mod rule;
mod steady;
mod stops;
mod work;

pub(super) use answers::ANSWERS;
pub(super) use fails_over::FAILS_OVER;
pub(super) use recovers::RECOVERS;
pub(super) use returns::{LOOP_WORDS, RETURNS, list_crashed};
pub(super) use rule::{Breach, Case, Purpose, Rule, Symptom, describe_event};
pub(super) use steady::STEADY;
pub(super) use stops::STOPS;
pub(super) use work::{KEEPS, ONCE};

pub(super) static ALL: &[&Rule] = &[
    &returns::RETURNS,
    &recovers::RECOVERS,
    &fails_over::FAILS_OVER,
    &answers::ANSWERS,
    &stops::STOPS,
    &work::KEEPS,
    &work::ONCE,
    &work::AGREES,
    &steady::STEADY,
];

pub(crate) fn find(word: &str) -> Option<&'static Rule> {
    let mut rules = ALL.iter().chain(&promises::ALL).copied();
    rules.find(|rule| rule.word == word)
}

/// Whether one bug commonly breaks either rule, depending on timing.
pub(crate) fn are_related(first: &str, second: &str) -> bool {
    let family = |word| find(word).map_or(word, |rule| rule.family);
    family(first) == family(second)
}
