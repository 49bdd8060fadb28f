//! Decides when the work in a book has come to its end, and whether it is damaged. It runs no command.
//!
//! A new piece of work must get through first: the cluster then works, and its queues have passed the older pieces.
//! The limits of the rules count from the last progress, so a backlog may take any time while it shrinks.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::book::{Book, Entry};
use super::contract::{REPAIR_TIME, Rules};
use crate::timeline::work::{Problem, ProblemKind};

/// The least time after which an acknowledged piece is followed by another, because it may be lost.
const LEAST_RETRY_TIME: Duration = Duration::from_secs(1);
/// A line such as `17 waiting` gets this time to become `17`.
const MIXED_LINE_TIME: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) enum Next {
    Write,
    Read,
    Done,
    Failed(Problem),
}

/// Its times count from its start.
pub(super) struct Settlement {
    rules: Rules,
    /// Whether nothing has disturbed the cluster yet, so that the commands are to blame for a problem.
    is_first_use: bool,
    first_new_piece: usize,
    /// The most pieces that were complete at once.
    most_complete: usize,
    progress_at: Duration,
    written_at: Duration,
    /// Since when acknowledged work has not appeared.
    lagging_since: Option<Duration>,
    doubled_since: Option<Duration>,
    /// When the first new piece was done.
    pub flows_since: Option<Duration>,
    /// The time from the last decision until the first rule fails, if that decision has waited for a repair.
    pub time_left: Option<Duration>,
}

impl Settlement {
    pub fn new(book: &Book, rules: Rules, is_first_use: bool) -> Self {
        Self {
            rules,
            is_first_use,
            first_new_piece: book.entries.len(),
            most_complete: 0,
            progress_at: Duration::ZERO,
            written_at: Duration::ZERO,
            lagging_since: None,
            doubled_since: None,
            flows_since: None,
            time_left: None,
        }
    }

    /// Call it after each read, with the time at which that began.
    pub fn decide(&mut self, book: &Book, now: Duration) -> Next {
        match (self.choose_next(book, now), book.explain_unreadable()) {
            // The ids that seem to be missing may be in that line.
            (Next::Failed(_), Some(reason)) => {
                Next::Failed(Problem::new(ProblemKind::Unusable, reason))
            }
            (next, _) => next,
        }
    }

    fn choose_next(&mut self, book: &Book, now: Duration) -> Next {
        self.time_left = None;
        let (older, new) = book.entries.split_at(self.first_new_piece);
        let complete = older.iter().filter(|entry| entry.is_complete()).count()
            + new.iter().filter(|entry| entry.is_done()).count();
        if complete > self.most_complete {
            self.most_complete = complete;
            self.progress_at = now;
        }
        if self.flows_since.is_none() && new.iter().any(Entry::is_done) {
            self.flows_since = Some(now);
            self.progress_at = now;
        }
        if self.flows_since.is_none() {
            self.await_new_work(book, now)
        } else if let Some(error) = &book.read_error {
            let limits = [self.rules.keeps, self.rules.agrees, self.rules.once];
            let repair_time = limits.into_iter().flatten().max().unwrap_or_default();
            if now - self.progress_at < self.rules.recovers + repair_time {
                return Next::Read;
            }
            Next::Failed(Problem::new(ProblemKind::Unavailable, error))
        } else if self.is_first_use {
            self.judge_commands(book)
        } else {
            self.judge_work(book, now)
        }
    }

    fn await_new_work(&mut self, book: &Book, now: Duration) -> Next {
        let reason = book.explain_newest();
        if self.is_first_use
            && let Some(index) = book.find_lagging()
        {
            let limit = match book.sources[index].mixed_line {
                Some(_) => MIXED_LINE_TIME,
                None => self.rules.keeps.unwrap_or(REPAIR_TIME),
            };
            if now - *self.lagging_since.get_or_insert(now) >= limit {
                let summary = format!(
                    "no written id appears within {}, even without a fault: {reason}",
                    time(limit)
                );
                return Next::Failed(Problem::new(ProblemKind::Unusable, summary));
            }
        }
        let waited = now - self.progress_at;
        if waited >= self.rules.recovers {
            let summary = format!(
                "no new work gets through for {}: {reason}",
                time(self.rules.recovers)
            );
            let kind = if self.is_first_use {
                ProblemKind::Unusable
            } else {
                ProblemKind::Unavailable
            };
            return Next::Failed(Problem::new(kind, summary));
        }
        let is_acknowledged = book
            .entries
            .last()
            .is_some_and(|entry| entry.is_acknowledged);
        let retry_time = LEAST_RETRY_TIME.max(waited / 3);
        if is_acknowledged && now < self.written_at.max(self.progress_at) + retry_time {
            return Next::Read;
        }
        self.written_at = now;
        Next::Write
    }

    fn judge_commands(&self, book: &Book) -> Next {
        let doubled = book.list_damaged(ProblemKind::Doubled, &self.rules);
        if doubled.is_empty() {
            return Next::Done;
        }
        Next::Failed(Problem {
            kind: ProblemKind::Unusable,
            summary: "an id is there more than once, even without a fault. If one write has several effects, give a `read` for each".into(),
            ..book.describe_damage(ProblemKind::Doubled, &doubled)
        })
    }

    fn judge_work(&mut self, book: &Book, now: Duration) -> Next {
        let limits = [
            (ProblemKind::Doubled, self.rules.once),
            (ProblemKind::Lost, self.rules.keeps),
            (ProblemKind::HalfDone, self.rules.agrees),
        ];
        let doubled_since = self.doubled_since.take().unwrap_or(now);
        let mut next = Next::Done;
        for (kind, limit) in limits {
            let pieces = book.list_damaged(kind, &self.rules);
            if pieces.is_empty() {
                continue;
            }
            let since = match kind {
                ProblemKind::Doubled => *self.doubled_since.insert(doubled_since),
                _ => self.progress_at,
            };
            let left = limit.unwrap_or_default().saturating_sub(now - since);
            if left.is_zero() {
                return Next::Failed(book.describe_damage(kind, &pieces));
            }
            self.time_left = Some(self.time_left.map_or(left, |other| other.min(left)));
            next = Next::Read;
        }
        next
    }
}

#[cfg(test)]
mod tests {
    use super::super::listing::Listing;
    use super::*;

    const RULES: Rules = Rules {
        keeps: Some(Duration::from_secs(10)),
        once: Some(Duration::from_secs(2)),
        agrees: Some(Duration::from_secs(20)),
        recovers: Duration::from_secs(60),
    };

    /// `shown` gives the counts of a piece in two reads at a second. Returns the second of the result, and its text.
    fn settle(
        rules: Rules,
        acknowledged: &[bool],
        shown: impl Fn(usize, u64) -> [u32; 2],
    ) -> (u64, String) {
        let mut book = Book::new(vec!["charges".into(), "parcels".into()]);
        let write = |book: &mut Book, is_acknowledged| {
            book.entries.push(Entry {
                is_acknowledged,
                ..Entry::default()
            });
        };
        for is_acknowledged in acknowledged {
            write(&mut book, *is_acknowledged);
        }
        let mut settlement = Settlement::new(&book, rules, acknowledged.is_empty());
        write(&mut book, true);
        for second in 0..1000 {
            let listings = [0, 1].map(|read| Listing {
                counts: (0..book.entries.len())
                    .map(|piece| (piece, shown(piece, second)[read]))
                    .collect(),
                ..Listing::default()
            });
            book.add_listings(listings.into());
            let announced = settlement.time_left;
            match settlement.decide(&book, Duration::from_secs(second)) {
                Next::Write => write(&mut book, true),
                Next::Read => {}
                Next::Done => return (second, "Done".into()),
                Next::Failed(problem) => {
                    let is_damage = !problem.pieces.is_empty() && !acknowledged.is_empty();
                    assert_eq!(announced, is_damage.then_some(Duration::from_secs(1)));
                    return (second, format!("{:?}", problem.kind));
                }
            }
        }
        panic!("it never ends");
    }

    fn with_first(counts: [u32; 2]) -> impl Fn(usize, u64) -> [u32; 2] {
        move |piece, _| if piece == 0 { counts } else { [1, 1] }
    }

    #[test]
    fn each_rule_waits_for_its_own_limit() {
        assert_eq!(
            settle(RULES, &[true], with_first([0, 0])),
            (10, "Lost".into())
        );
        assert_eq!(
            settle(RULES, &[false], with_first([2, 1])),
            (2, "Doubled".into())
        );
        assert_eq!(
            settle(RULES, &[false], with_first([1, 0])),
            (20, "HalfDone".into())
        );
    }

    #[test]
    fn work_that_got_an_error_may_be_there_or_not() {
        for counts in [[0, 0], [1, 1]] {
            assert_eq!(
                settle(RULES, &[false], with_first(counts)),
                (0, "Done".into())
            );
        }
    }

    #[test]
    fn rule_that_is_off_hides_no_other() {
        let rules = Rules {
            once: None,
            agrees: None,
            ..RULES
        };
        assert_eq!(
            settle(rules, &[true], with_first([2, 1])),
            (0, "Done".into())
        );
        assert_eq!(
            settle(rules, &[true], with_first([2, 0])),
            (10, "Lost".into())
        );
    }

    #[test]
    fn backlog_may_outlast_all_limits_while_it_shrinks() {
        let slow_worker = |piece, second| [u32::from(second >= 5 * piece as u64); 2];
        let (second, result) = settle(RULES, &[true; 30], slow_worker);
        assert_eq!(result, "Done");
        assert!(second >= 150, "{second}");
    }

    #[test]
    fn double_that_is_undone_in_time_passes() {
        let refund = |_, second| [if second < 2 { 2 } else { 1 }, 1];
        assert_eq!(settle(RULES, &[true], refund), (2, "Done".into()));
    }

    #[test]
    fn new_work_that_the_recovery_loses_counts() {
        let stale_connection = |piece, _| [u32::from(piece != 1); 2];
        assert_eq!(
            settle(RULES, &[true], stale_connection),
            (12, "Lost".into())
        );
    }

    #[test]
    fn dead_worker_is_an_outage_and_not_a_loss() {
        assert_eq!(
            settle(RULES, &[true], |_, _| [1, 0]),
            (60, "Unavailable".into())
        );
    }

    #[test]
    fn commands_are_to_blame_before_any_fault() {
        assert_eq!(settle(RULES, &[], |_, _| [0, 0]), (10, "Unusable".into()));
        assert_eq!(settle(RULES, &[], |_, _| [2, 1]), (0, "Unusable".into()));
    }
}
