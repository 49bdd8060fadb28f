//! One file for each rule, and `rule` with what they share. Of the broken rules of one family, only the
//! first in [`ALL`] counts.

mod answers;
mod fails_over;
mod recovers;
mod returns;
pub(super) mod rule;
mod stops;
mod work;

pub(super) use answers::ANSWERS;
pub(super) use fails_over::FAILS_OVER;
pub(super) use recovers::RECOVERS;
pub(super) use returns::{RETURNS, list_crashed};
pub(super) use work::KEEPS;

use self::rule::Rule;

pub(super) static ALL: &[&Rule] = &[
    &returns::RETURNS,
    &recovers::RECOVERS,
    &fails_over::FAILS_OVER,
    &answers::ANSWERS,
    &stops::STOPS,
    &work::KEEPS,
    &work::ONCE,
    &work::AGREES,
];

pub(super) fn find(word: &str) -> Option<&'static Rule> {
    ALL.iter().copied().find(|rule| rule.word == word)
}

/// Whether one bug commonly breaks either rule, depending on timing.
pub(super) fn are_related(first: &str, second: &str) -> bool {
    let family = |word| find(word).map_or(word, |rule| rule.family);
    family(first) == family(second)
}
