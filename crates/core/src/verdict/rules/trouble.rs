//! The measure of availability that heartbeats and workloads share: trouble begins with a lost
//! request, and lasts until the answers are steady again. Times are microseconds.

use super::stalls::{undisturbed_time, with_aftermath};
use super::steady::Streak;
use crate::timeline::{Period, Unsteady};

/// A change can cause the loss of a request that was sent this much earlier.
const IN_FLIGHT: u64 = 100_000;

/// What else happened while a heartbeat or workload ran.
#[derive(Debug, Default)]
pub struct Circumstances {
    /// When faults, and steps that change something, began or ended. Sorted.
    pub changes: Vec<u64>,
    pub stalls: Vec<Period>,
    /// When the last fault was undone, or 0. `None` while one is in force.
    pub healed: Option<u64>,
}

/// One outage, or several with too few answers between them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trouble {
    pub period: Period,
    /// The numbers of its first and last lost request.
    pub first: u64,
    pub last: u64,
    pub lost: u64,
    pub outages: u64,
    last_outage_began: u64,
    /// The most answers in a row within it.
    longest_streak: u64,
}

/// A way in which losses recur. The rarer they are, the more of them it takes to tell them from
/// separate outages.
pub struct Pattern {
    /// Losses belong together unless there are this many answers, and this much time, between them.
    least: Streak,
    repetitions: usize,
    only_single_losses: bool,
}

pub const FLAPPING: Pattern = Pattern {
    least: Streak {
        passes: 3,
        time: 250_000,
    },
    repetitions: 2,
    only_single_losses: false,
};
const FREQUENT: Pattern = Pattern {
    least: Streak {
        passes: 10,
        time: 1_000_000,
    },
    repetitions: 3,
    only_single_losses: false,
};
const SPORADIC: Pattern = Pattern {
    least: Streak {
        passes: 50,
        time: 5_000_000,
    },
    repetitions: 4,
    only_single_losses: true,
};
pub const ALL_PATTERNS: &[Pattern] = &[FLAPPING, FREQUENT, SPORADIC];

impl Trouble {
    /// The requests from `first` to `last` were all lost.
    pub fn outage(period: Period, first: u64, last: u64) -> Self {
        Self {
            period,
            first,
            last,
            lost: last - first + 1,
            outages: 1,
            last_outage_began: period.began,
            longest_streak: 0,
        }
    }

    /// The number of answers between its end and request `number`.
    fn answers_until(&self, number: u64) -> u64 {
        number.saturating_sub(self.last + 1)
    }

    fn join(self, next: &Self) -> Self {
        let streak = self.answers_until(next.first);
        Self {
            period: Period::new(self.period.began, next.period.ended.max(self.period.ended)),
            first: self.first,
            lost: self.lost + next.lost,
            outages: self.outages + next.outages,
            longest_streak: streak.max(self.longest_streak).max(next.longest_streak),
            ..*next
        }
    }

    /// Whether a streak of answers is clearly longer than those within the trouble.
    fn is_unusual(&self, streak: u64) -> bool {
        Streak::from_passes(streak).is_steady(Streak::from_passes(1), 2 * self.longest_streak)
    }

    /// Whether a further change explains `next`, as in a rolling restart. It does not explain losses
    /// that go on at the same rate.
    fn is_separate_from(&self, next: &Self, changes: &[u64]) -> bool {
        let later = changes.partition_point(|at| *at <= self.last_outage_began);
        changes
            .get(later)
            .is_some_and(|at| *at <= next.period.began + IN_FLIGHT)
            && self.is_unusual(self.answers_until(next.first))
    }

    /// Whether the losses still come at their usual rate after `sent` requests.
    pub(crate) fn is_recurring(&self, sent: u64) -> bool {
        !self.is_unusual(self.answers_until(sent))
    }

    pub(crate) fn touches(&self, stalls: &[Period]) -> bool {
        stalls
            .iter()
            .any(|it| with_aftermath(*it).overlaps(self.period))
    }

    pub(crate) fn exceeds(&self, limit: u64, stalls: &[Period]) -> bool {
        undisturbed_time(stalls, self.period) > limit
    }

    pub fn describe(&self, operation: Option<&str>) -> Unsteady {
        Unsteady {
            operation: operation.map(String::from),
            period: self.period,
            requests: self.last - self.first + 1,
            lost: self.lost,
        }
    }
}

impl Pattern {
    /// Whether the answers between `trouble` and request `number` at `moment` end this pattern.
    fn is_steady(&self, trouble: &Trouble, number: u64, moment: u64) -> bool {
        let streak = Streak {
            passes: trouble.answers_until(number),
            time: moment.saturating_sub(trouble.period.ended),
        };
        streak.is_steady(self.least, 0)
    }

    fn continues(&self, trouble: &Trouble, next: &Trouble, changes: &[u64]) -> bool {
        let fits = |it: &Trouble| !self.only_single_losses || it.lost < 2 * it.outages;
        fits(trouble)
            && fits(next)
            && !self.is_steady(trouble, next.first, next.period.began)
            && !trouble.is_separate_from(next, changes)
    }

    fn join_all(&self, mut parts: &[Trouble], changes: &[u64]) -> Vec<Trouble> {
        let mut troubles = Vec::new();
        while let Some(mut joined) = parts.first().copied() {
            let mut count = 1;
            while let Some(next) = parts
                .get(count)
                .filter(|it| self.continues(&joined, it, changes))
            {
                joined = joined.join(next);
                count += 1;
            }
            if count >= self.repetitions {
                troubles.push(joined);
            } else {
                troubles.extend(&parts[..count]);
            }
            parts = &parts[count..];
        }
        troubles
    }
}

/// Joins the sorted `outages` that follow one of the `patterns`.
pub fn find_troubles(outages: &[Trouble], patterns: &[Pattern], changes: &[u64]) -> Vec<Trouble> {
    let join = |parts: Vec<_>, pattern: &Pattern| pattern.join_all(&parts, changes);
    patterns.iter().fold(outages.to_vec(), join)
}

/// The last of `troubles`, unless it is over after `sent` requests at `moment`. One answer ends a
/// single outage. After repeated ones, the answers must be steady.
pub fn find_unfinished(
    troubles: &[Trouble],
    sent: u64,
    moment: u64,
    changes: &[u64],
) -> Option<Trouble> {
    let last = match troubles {
        [.., before, last] if FREQUENT.continues(before, last, changes) => before.join(last),
        _ => *troubles.last()?,
    };
    let is_over =
        !last.is_recurring(sent) && (last.outages == 1 || FREQUENT.is_steady(&last, sent, moment));
    troubles.last().copied().filter(|_| !is_over)
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    const EVERY: u64 = 50_000;

    /// The longest trouble among 400 requests, in requests. `changes` are numbers of requests too.
    fn longest_trouble(mut is_lost: impl FnMut(u64) -> bool, changes: &[u64]) -> u64 {
        let lost = Vec::from_iter((0..400).filter(|it| is_lost(*it)));
        let outages = Vec::from_iter(lost.chunk_by(|a, b| a + 1 == *b).map(|run| {
            let (first, last) = (run[0], run[run.len() - 1]);
            Trouble::outage(Period::new(first * EVERY, (last + 1) * EVERY), first, last)
        }));
        let changes = Vec::from_iter(changes.iter().map(|it| it * EVERY));
        let troubles = find_troubles(&outages, ALL_PATTERNS, &changes);
        troubles
            .iter()
            .map(|it| it.period.length() / EVERY)
            .max()
            .unwrap()
    }

    #[test]
    fn regular_losses_are_one_trouble_across_changes() {
        for period in [2, 3, 10, 40] {
            assert!(
                longest_trouble(|it| it % period == 0, &[100, 200, 300]) > 350,
                "1 in {period}"
            );
        }
    }

    #[test]
    fn random_losses_are_long_trouble() {
        for seed in 0..50 {
            let mut random = StdRng::seed_from_u64(seed);
            for share in [0.05, 0.1, 0.5, 0.9] {
                assert!(
                    longest_trouble(|_| random.random_bool(share), &[]) > 40,
                    "{share}, seed {seed}"
                );
            }
        }
    }

    #[test]
    fn each_restart_has_its_own_outage() {
        let restarts = Vec::from_iter((0..400).step_by(10));
        assert_eq!(longest_trouble(|it| it % 10 < 8, &restarts), 8);
        assert_eq!(
            longest_trouble(|it| [0, 2, 4].contains(&(it % 10)), &restarts),
            5
        );
        assert_eq!(longest_trouble(|it| it % 10 < 8, &[]), 398);
    }

    #[test]
    fn steady_answers_separate_outages() {
        assert_eq!(longest_trouble(|it| it % 30 < 6, &[]), 6);
    }

    #[test]
    fn stray_loss_does_not_prolong_a_failover() {
        assert_eq!(
            longest_trouble(|it| (it < 20 && it % 2 == 0) || it == 35, &[]),
            19
        );
    }
}
