//! Blocks that passed, or failed as they may: what failed in them fails no build.

use std::collections::{HashMap, HashSet};

use crate::event::Cause;

use super::part::{Ended, Part, Test};

/// Marks what failed in such blocks as failed as it may, so that all reports agree with the exit
/// code.
pub(super) fn forgive(parts: &mut [Part], tests: &mut [Test]) {
    let is_good = |part: &Part| matches!(part.result, Ended::Passed | Ended::Allowed);
    let blocks = Blocks::of(parts, is_good);
    // A step that passed or may fail forgives its own tests too.
    let inside = parts
        .iter()
        .filter(|part| is_good(part) || blocks.have(part));
    let forgiven: HashSet<usize> = inside.map(|part| part.number).collect();
    let parts = parts.iter_mut().filter(|it| forgiven.contains(&it.number));
    let inside = |test: &&mut Test| test.part.is_some_and(|part| forgiven.contains(&part));
    let tests = tests.iter_mut().filter(inside);
    let results = parts.map(|it| &mut it.result);
    for result in results.chain(tests.map(|it| &mut it.result)) {
        if *result == Ended::Failed {
            *result = Ended::Allowed;
        }
    }
}

/// What a part that was done again by a block around it is replaced by, each by its number: of
/// attempts the last one counts, of rounds the last that failed, else the last.
pub(super) fn done_again(parts: &[Part]) -> HashMap<usize, usize> {
    let around = Blocks::of(parts, |_| true);
    let attempts = Blocks::of(parts, |block| block.attempts > 1);
    // What the end of the last round cut off says less than what came to its end.
    let weight = |it: &Part| match it.result {
        Ended::Failed => 2,
        Ended::Allowed | Ended::Stopped | Ended::Skipped if was_cut(it) => 0,
        _ => 1,
    };
    let repeated: Vec<&Part> = parts.iter().filter(|part| around.have(part)).collect();
    let mut counts: HashMap<_, &Part> = HashMap::new();
    for &part in &repeated {
        let earlier = counts.entry(identity(part)).or_insert(part);
        if weight(earlier) <= weight(part) || attempts.have(part) {
            *earlier = part;
        }
    }
    let replaced = repeated
        .into_iter()
        .map(|part| (part.number, counts[&identity(part)].number));
    replaced.filter(|(part, later)| part != later).collect()
}

/// What all rounds and attempts of a step have in common.
fn identity(part: &Part) -> (&[usize], Option<&str>, &str) {
    (&part.step, part.instance.as_deref(), &part.title)
}

/// Whether something else ended it before it came to its end.
fn was_cut(part: &Part) -> bool {
    let cause = part.failure.as_ref().map(|failure| failure.cause);
    part.result != Ended::Allowed || matches!(cause, Some(Cause::Timeout | Cause::Interrupted))
}

/// Marks as flaky what passed in a later attempt of the block around it; `replaced` is what
/// [`done_again`] found, and parts are in the order of their numbers.
pub(super) fn mark_flaky(replaced: &HashMap<usize, usize>, parts: &mut [Part], tests: &mut [Test]) {
    let bad = |result: Ended| matches!(result, Ended::Failed | Ended::Allowed);
    let earlier: Vec<(usize, Part)> = parts
        .iter()
        .filter(|part| bad(part.result))
        .filter_map(|part| Some((*replaced.get(&part.number)?, part.clone())))
        .collect();
    for (later, part) in earlier {
        let found = parts.binary_search_by_key(&later, |it| it.number);
        let found = found.ok().map(|index| &mut parts[index]);
        if let Some(later) = found.filter(|it| it.result == Ended::Passed) {
            later.flaky = true;
            later.retried.extend(part.failure);
        }
    }
    let mut failed: HashMap<(usize, String), Vec<String>> = HashMap::new();
    for test in tests.iter().filter(|test| bad(test.result)) {
        if let Some(later) = test.part.and_then(|part| replaced.get(&part)) {
            let message = test.message.clone().unwrap_or_else(|| "failed".into());
            failed
                .entry((*later, test.name.clone()))
                .or_default()
                .push(message);
        }
    }
    for test in tests.iter_mut().filter(|test| test.result == Ended::Passed) {
        let key = test.part.map(|part| (part, test.name.clone()));
        if let Some(messages) = key.and_then(|key| failed.remove(&key)) {
            test.flaky = true;
            test.retried.extend(messages);
        }
    }
}

/// Steps of blocks, by which what is in them is found without a search.
struct Blocks<'a>(HashSet<&'a [usize]>);

impl<'a> Blocks<'a> {
    fn of(parts: &'a [Part], chosen: impl Fn(&Part) -> bool) -> Self {
        let blocks = parts.iter().filter(|part| part.block && chosen(part));
        Self(blocks.map(|block| block.step.as_slice()).collect())
    }

    /// Whether one of them is around the part.
    fn have(&self, part: &Part) -> bool {
        (1..part.step.len()).any(|depth| self.0.contains(&part.step[..depth]))
    }
}
