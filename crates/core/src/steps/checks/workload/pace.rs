//! Fits the rate of the writers to the cluster, so that their own backlog does not look like a slow recovery.

use std::time::Duration;

use crate::step::clock::micros;

/// The pause grows to this part of the time since the last change. A long outage of a worker then leaves about thirty jobs.
const SLOWDOWN: u64 = 6;
/// Work that is refused does not pile up, and leaks show only after many errors.
const LONGEST_PAUSE_AFTER_ERROR: Duration = Duration::from_millis(500);

/// Its times are microseconds.
pub(super) struct Pace {
    /// A worker that takes one job at a time is then busy for half of the time.
    least_pause: u64,
    first_write: Option<u64>,
    last_write: Option<u64>,
    /// Whether the last write that has ended got an error.
    pub is_refused: bool,
}

impl Pace {
    /// `usual_time` is that of one piece of work without a fault.
    pub fn new(usual_time: Duration) -> Self {
        Self {
            least_pause: micros(2 * usual_time),
            first_write: None,
            last_write: None,
            is_refused: false,
        }
    }

    /// Whether to write now. A step or fault last began or ended at `changed_at`, and each such change gets a write.
    pub fn claim(&mut self, now: u64, changed_at: u64) -> bool {
        let calm_since = changed_at.max(*self.first_write.get_or_insert(now));
        let pause = if self.is_refused {
            self.least_pause.min(micros(LONGEST_PAUSE_AFTER_ERROR))
        } else {
            self.least_pause
                .max(now.saturating_sub(calm_since) / SLOWDOWN)
        };
        let is_due = self
            .last_write
            .is_none_or(|last| last < changed_at || last + pause <= now);
        if is_due {
            self.last_write = Some(now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TICK: u64 = 100_000;

    fn count_writes_in_a_minute(usual_millis: u64, is_refused: bool) -> usize {
        let mut pace = Pace {
            is_refused,
            ..Pace::new(Duration::from_millis(usual_millis))
        };
        (0..600).filter(|tick| pace.claim(tick * TICK, 0)).count()
    }

    #[test]
    fn outage_leaves_a_backlog_of_less_than_half_its_length() {
        assert!((20..40).contains(&count_writes_in_a_minute(10, false)));
        assert!(count_writes_in_a_minute(2000, false) < 15);
        assert_eq!(count_writes_in_a_minute(2000, true), 120);
    }

    #[test]
    fn slow_cluster_still_gets_a_write_after_each_change() {
        let mut pace = Pace::new(Duration::from_secs(5));
        assert!(pace.claim(TICK, 0));
        assert!(!pace.claim(2 * TICK, 0));
        assert!(pace.claim(4 * TICK, 3 * TICK));
    }
}
