//! Counters: each read lies within the bounds that the additions allow.

use super::collections::{acknowledged, attempted};
use super::verdict::Verdict;
use crate::history::{Operation, Outcome};

/// For each line number, the sums of the negative and of the positive additions up to it.
struct Sums(Vec<(usize, (i128, i128))>);

impl Sums {
    fn of(adds: &[&Operation], line: fn(&Operation) -> usize) -> Self {
        let mut adds: Vec<_> = adds.iter().map(|it| (line(it), number(it))).collect();
        adds.sort_unstable();
        let sums = adds.into_iter().scan((0, 0), |sum, (line, by)| {
            *sum = (sum.0 + by.min(0), sum.1 + by.max(0));
            Some((line, *sum))
        });
        Self(sums.collect())
    }

    fn before(&self, line: usize) -> (i128, i128) {
        self.0[..self.0.partition_point(|it| it.0 < line)]
            .last()
            .map_or((0, 0), |it| it.1)
    }
}

/// `nil` counts as 0.
fn number(operation: &Operation) -> i128 {
    operation.value().parse().unwrap_or_default()
}

pub(super) fn check(all: &[&Operation]) -> Verdict {
    let (adds, reads) = (attempted(all, "add"), acknowledged(all, "read"));
    let (begun, ended) = (Sums::of(&adds, |it| it.call), Sums::of(&adds, |it| it.end));
    let mut checked = 0;
    for &read in &reads {
        let (certain, possible) = (ended.before(read.call), begun.before(read.end));
        let (least, most) = (certain.1 + possible.0, certain.0 + possible.1);
        if !(least..=most).contains(&number(read)) {
            let before = adds
                .iter()
                .copied()
                .rev()
                .filter(|it| it.call < read.end)
                .take(3);
            return Verdict::broken(
                format!(
                    "{} was read, but the sum was between {least} and {most}",
                    number(read)
                ),
                before.chain([read]),
            );
        }
        checked += usize::from(certain != (0, 0));
    }
    let last = reads.iter().map(|it| it.end).max();
    if adds
        .iter()
        .any(|it| it.outcome == Outcome::Ok && Some(it.call) > last)
    {
        return Verdict::Undecided("acknowledged writes came after the last `read`".into());
    }
    Verdict::Holds(checked)
}
