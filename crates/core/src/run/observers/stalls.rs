//! Notices when the kitchen itself does not run, as on a build machine that is frozen or swapping.
//!
//! A task reads the clock at short intervals, and a long gap between two readings is a stall. Each
//! query is a reading too, so it sees a stall that has only just ended.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use banquet_system::tasks;
use tokio_util::task::AbortOnDropHandle;

use super::clock::{Clock, micros};
use crate::run::mutex::locked;
use crate::timeline::Period;
use crate::verdict::rules::stalls::SHORTEST_STALL;

const INTERVAL: Duration = Duration::from_millis(100);
/// Older stalls are forgotten.
const MAX_STALLS: usize = 1000;

pub(crate) struct Stalls {
    state: Arc<Mutex<State>>,
    _detector: AbortOnDropHandle<()>,
}

struct State {
    clock: Clock,
    last_reading: u64,
    /// Sorted, and without overlaps.
    periods: Vec<Period>,
    /// The end of the last stall that [`Stalls::take_new`] has returned.
    taken_until: u64,
}

impl State {
    fn read_clock(&mut self) {
        let now = self.clock.now();
        let last = std::mem::replace(&mut self.last_reading, now);
        if now.saturating_sub(last) >= micros(INTERVAL) + SHORTEST_STALL {
            self.insert(Period::new(last, now));
        }
    }

    fn insert(&mut self, mut stall: Period) {
        let first = self.periods.partition_point(|it| it.ended < stall.began);
        let end = self.periods.partition_point(|it| it.began <= stall.ended);
        for other in self.periods.drain(first..end) {
            stall = Period::new(stall.began.min(other.began), stall.ended.max(other.ended));
        }
        self.periods.insert(first, stall);
        if self.periods.len() > MAX_STALLS {
            self.periods.remove(0);
        }
    }
}

impl Stalls {
    pub fn start(clock: Clock) -> Self {
        let state = Arc::new(Mutex::new(State {
            clock,
            last_reading: clock.now(),
            periods: Vec::new(),
            taken_until: 0,
        }));
        let shared = state.clone();
        let detector = tasks::spawn(async move {
            loop {
                tokio::time::sleep(INTERVAL).await;
                locked(&shared).read_clock();
            }
        });
        Self {
            state,
            _detector: AbortOnDropHandle::new(detector),
        }
    }

    fn current(&self) -> MutexGuard<'_, State> {
        let mut state = locked(&self.state);
        state.read_clock();
        state
    }

    /// Whether the kitchen stood still at some moment between these times of the job's clock.
    pub fn overlaps(&self, began: u64, ended: u64) -> bool {
        let (state, period) = (self.current(), Period::new(began, ended));
        state.periods.iter().any(|it| it.overlaps(period))
    }

    /// The stalls that ended after `moment`, in order.
    pub fn since(&self, moment: u64) -> Vec<Period> {
        let periods = &self.current().periods;
        periods[periods.partition_point(|it| it.ended <= moment)..].to_vec()
    }

    /// Takes the delay of a timer in another task or process. A long one is a stall.
    pub(crate) fn report_delay(&self, delay: Period) {
        if delay.length() >= SHORTEST_STALL {
            self.current().insert(delay);
        }
    }

    /// The stalls that no earlier call has returned.
    pub(crate) fn take_new(&self) -> Vec<Period> {
        let taken_until = locked(&self.state).taken_until;
        let new = self.since(taken_until);
        locked(&self.state).taken_until = new.last().map_or(taken_until, |it| it.ended);
        new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn jump_of_the_clock_is_a_stall_and_a_sleep_is_not() {
        let clock = Clock::start();
        let stalls = Stalls::start(clock);
        tokio::time::sleep(Duration::from_secs(5)).await;
        tokio::time::advance(Duration::from_millis(300)).await;
        assert!(!stalls.overlaps(0, clock.now()));

        let began = clock.now();
        tokio::time::advance(Duration::from_secs(3)).await;
        assert_eq!(stalls.take_new(), [Period::new(began, clock.now())]);
        assert_eq!(stalls.take_new(), []);
    }

    #[tokio::test(start_paused = true)]
    async fn overlapping_delays_are_one_stall() {
        let stalls = Stalls::start(Clock::start());
        let seconds =
            |(began, ended): (u64, u64)| Period::new(began * 1_000_000, ended * 1_000_000);
        for delay in [(8, 9), (1, 3), (4, 6), (2, 5), (7, 7)] {
            stalls.report_delay(seconds(delay));
        }
        assert_eq!(stalls.since(0), [(1, 6), (8, 9)].map(seconds));
    }
}
