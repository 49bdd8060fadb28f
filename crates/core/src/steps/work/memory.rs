//! All work that the steps of a search have written to one copy of the cluster. Each later read is compared with it.

use tokio::time::Instant;

use super::book::{Book, Entry, Source};
use super::contract::Rules;
use super::listing::Listing;
use crate::timeline::work::Damage;

#[derive(Default)]
pub(crate) struct Memory {
    /// The pieces of the steps that have ended, each with its id.
    entries: Vec<(u64, Entry)>,
    sources: Vec<Source>,
    /// Those of the last step that had any.
    pub(super) rules: Option<Rules>,
    /// When a piece that an earlier read had lacked last appeared.
    pub repaired_at: Option<Instant>,
    pub read_at: Option<Instant>,
}

impl Memory {
    pub(super) fn add_book(&mut self, book: &Book) {
        self.sources.clone_from(&book.sources);
        let ids = (0..).map(|piece| book.ids.number(piece));
        let entries = ids.zip(book.entries.iter().cloned());
        self.entries.extend(entries.skip(book.first_judged));
    }

    /// Takes one listing for each source.
    pub(super) fn add_listings(&mut self, listings: &[Listing]) {
        self.read_at = Some(Instant::now());
        for (id, entry) in &mut self.entries {
            let was_missing = entry.is_deferred && !entry.is_complete();
            let count = |listing: &Listing| listing.all_counts.get(id).copied().unwrap_or(0);
            entry.update(listings.iter().map(count).collect());
            if was_missing && entry.is_complete() {
                self.repaired_at = Some(Instant::now());
            }
        }
    }

    /// The lines that each `read` has last printed.
    pub fn list_lengths(&self) -> Vec<usize> {
        self.sources.iter().map(|source| source.lines).collect()
    }

    /// The oldest piece comes first.
    pub fn list_damage(&self) -> Vec<Damage> {
        let describe = |(id, entry): &(u64, Entry)| {
            Some(Damage {
                since: entry.amiss_since?,
                kind: entry.find_damage(self.rules.as_ref()?)?,
                written_at: entry.written_at?,
                point: entry.point,
                piece: entry.describe(id.to_string(), &self.sources),
            })
        };
        let mut damage: Vec<Damage> = self.entries.iter().filter_map(describe).collect();
        damage.sort_by_key(|damage| damage.written_at);
        damage
    }
}
