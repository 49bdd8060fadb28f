//! The clock by which a job orders its faults and observations.

use tokio::time::Instant;

use crate::event::seconds::now;

/// Counts microseconds since 1970, but does not jump if the system's clock is set during a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    system_start: u64,
    start: Instant,
}

impl Clock {
    pub fn start() -> Self {
        Self {
            system_start: now(),
            start: Instant::now(),
        }
    }

    pub fn now(self) -> u64 {
        self.system_start + u64::try_from(self.start.elapsed().as_micros()).unwrap_or_default()
    }

    pub(crate) fn instant_at(self, moment: u64) -> Instant {
        self.start + std::time::Duration::from_micros(moment.saturating_sub(self.system_start))
    }

    /// The amount to add to a time that another process reads from the system's clock now.
    pub(crate) fn offset_from_system(self) -> i64 {
        self.now().wrapping_sub(now()).cast_signed()
    }
}

pub(crate) fn micros(time: std::time::Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
