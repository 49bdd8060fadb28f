//! All steps.

use super::{blocks, checks, faults, lifecycle};
use crate::step::entry::Entry;

const FOLDERS: &[&[Entry]] = &[
    lifecycle::ENTRIES,
    blocks::ENTRIES,
    checks::ENTRIES,
    faults::ENTRIES,
    faults::power::ENTRIES,
    faults::network::ENTRIES,
];

pub(crate) fn entries() -> impl Iterator<Item = &'static Entry> {
    FOLDERS.iter().copied().flatten()
}

/// Constant, because the released array `ACTIONS` is built with it.
pub(crate) const fn find(word: &str) -> Option<&'static Entry> {
    let mut folders = FOLDERS;
    while let [folder, later @ ..] = folders {
        let mut entries = *folder;
        while let [entry, rest @ ..] = entries {
            // `==` is not constant, and all words are in lower case.
            if entry.form.word.eq_ignore_ascii_case(word) {
                return Some(entry);
            }
            entries = rest;
        }
        folders = later;
    }
    None
}
