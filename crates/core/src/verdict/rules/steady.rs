//! The meaning of "steady" for heartbeats, workloads and probes.

/// Passes in a row.
#[derive(Clone, Copy)]
pub(super) struct Streak {
    pub passes: u64,
    /// In microseconds.
    pub time: u64,
}

impl Streak {
    pub fn from_passes(passes: u64) -> Self {
        Self { passes, time: 0 }
    }

    /// Whether it is as long as `least`, and has `margin` passes more. The margin grows with the streaks
    /// that a failure has ended: a service that fails now and then would otherwise be steady by luck.
    pub fn is_steady(self, least: Self, margin: u64) -> bool {
        self.passes >= least.passes.saturating_add(margin) && self.time >= least.time
    }
}
