//! Sets. Every read is judged, as by `set-full` of Jepsen: a value is known from the first moment at
//! which its `add` was acknowledged or a read returned it, and each later read should have it.

use std::collections::{HashMap, HashSet};

use super::collections::{acknowledged, attempted, loss};
use super::verdict::Verdict;
use crate::history::Operation;

pub(super) fn check(all: &[&Operation]) -> Verdict {
    let (added, reads) = (acknowledged(all, "add"), acknowledged(all, "read"));
    let Some(&last) = reads.last() else {
        return Verdict::Undecided("no `read` has ended with `ok`".into());
    };
    let seen: HashSet<_> = last.values().collect();
    let missing = added
        .iter()
        .copied()
        .filter(|it| !seen.contains(it.value()));
    let (lost, late): (Vec<_>, Vec<_>) = missing.partition(|it| it.end < last.call);
    if !lost.is_empty() {
        return Verdict::broken(loss(&lost, added.len()), [last].into_iter().chain(lost));
    }
    if let Some((value, read)) = find_unexpected_value(all, &reads) {
        return Verdict::broken(
            format!("{value} was read, but nobody added it, or only with `fail`"),
            [read],
        );
    }
    for read in reads.iter().filter(|it| it.end < last.call) {
        if let Some(value) = elements(read).find(|it| !seen.contains(it)) {
            return Verdict::broken(
                format!("{value} was read, and is lost in the last `read`"),
                [*read, last],
            );
        }
    }
    if late.iter().any(|it| it.call > last.end) {
        return Verdict::Undecided(format!(
            "{} acknowledged writes came after the last `read`",
            late.len()
        ));
    }
    Verdict::Holds(added.len() - late.len())
}

fn elements(read: &Operation) -> impl Iterator<Item = &str> {
    read.values().filter(|value| *value != "nil")
}

/// A value that a read returned before any `add` of it had begun.
fn find_unexpected_value<'a>(
    all: &[&'a Operation],
    reads: &[&'a Operation],
) -> Option<(&'a str, &'a Operation)> {
    let mut first_add = HashMap::new();
    for add in attempted(all, "add") {
        first_add.entry(add.value()).or_insert(add.call);
    }
    reads.iter().find_map(|read| {
        let value = elements(read)
            .find(|value| first_add.get(value).is_none_or(|call| *call > read.end))?;
        Some((value, *read))
    })
}

/// The values, sorted, that some read lacked although they were known before it began.
pub(super) fn stale_values<'a>(all: &[&'a Operation]) -> Vec<&'a str> {
    let reads = acknowledged(all, "read");
    let added = acknowledged(all, "add")
        .into_iter()
        .map(|add| (add.value(), add.end));
    let returned = reads
        .iter()
        .flat_map(|read| elements(read).map(|value| (value, read.end)));
    // For each value: the line from which it is known, and how many later reads have it.
    let mut known: HashMap<&str, (usize, usize)> = HashMap::new();
    for (value, line) in added.chain(returned) {
        let (since, _) = known.entry(value).or_insert((line, 0));
        *since = line.min(*since);
    }
    for read in &reads {
        for value in elements(read).collect::<HashSet<_>>() {
            if let Some((since, count)) = known.get_mut(value) {
                *count += usize::from(read.call > *since);
            }
        }
    }
    let reads_after = |line: usize| reads.len() - reads.partition_point(|read| read.call < line);
    let stale = known
        .into_iter()
        .filter(|(_, (since, count))| *count < reads_after(*since));
    let mut stale: Vec<_> = stale.map(|(value, _)| value).collect();
    stale.sort_unstable();
    stale
}
