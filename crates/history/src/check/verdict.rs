//! What a check finds.

use crate::history::Operation;

/// Only [`Holds`](Self::Holds) is a success.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// So many acknowledged operations were checked.
    Holds(usize),
    /// What is wrong, and a few operations that show it, in the order of their start.
    Broken(String, Vec<Operation>),
    /// Why the history proves nothing.
    Undecided(String),
}

impl Verdict {
    /// Keeps the first eight of `witnesses`.
    pub(crate) fn broken<'a>(
        why: String,
        witnesses: impl IntoIterator<Item = &'a Operation>,
    ) -> Self {
        let mut first: Vec<_> = witnesses.into_iter().take(8).cloned().collect();
        first.sort_by_key(|it| it.call);
        first.dedup_by_key(|it| it.call);
        Self::Broken(why, first)
    }
}
