//! Decides when a check that runs again and again is steady. Times are microseconds.

use serde::{Deserialize, Serialize};

use super::steady::Streak;
use crate::timeline::{Period, Repetitions};

/// Passes that were followed by a failure must be outdone by this factor, up to a limit. Otherwise a
/// check that fails every few runs would soon pass by luck.
const RELAPSE_FACTOR: u32 = 3;
const MAX_EXTRA_RUNS: u32 = 50;
/// A quick run that spans the end of `within` has this time to finish.
const GRACE: u64 = 1_000_000;

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Demands {
    /// The time in which runs may fail.
    pub within: u64,
    /// The least number of passes in a row, and the least time that they cover.
    pub count: u32,
    pub length: u64,
    pub allows_errors: bool,
    pub allows_hangs: bool,
}

pub(crate) struct Steadiness {
    pub measured: Repetitions,
    demands: Demands,
    streak: u32,
    extra_runs: u32,
}

impl Steadiness {
    pub fn new(demands: Demands, began: u64) -> Self {
        let measured = Repetitions {
            began,
            ..Repetitions::default()
        };
        Self {
            measured,
            demands,
            streak: 0,
            extra_runs: 0,
        }
    }

    /// The time after which a run that begins `now` must give way to a new one. A slow failure that
    /// spans the end of `within` would otherwise extend that time, because only the next run counts.
    pub fn replace_after(&self, now: u64) -> Option<u64> {
        let (demands, measured) = (self.demands, &self.measured);
        let is_failing =
            measured.runs > 0 && measured.passing_since.is_none() && !measured.has_hung;
        let remaining = demands.within.saturating_sub(now - measured.began);
        (is_failing && remaining > 0 && demands.allows_hangs && !demands.allows_errors)
            .then(|| remaining.saturating_add(GRACE))
    }

    /// Returns whether the result is known. It is then in `measured.passed`.
    pub fn add_run(&mut self, run: Period, error: Option<String>, has_hung: bool) -> bool {
        self.measure(run, error, has_hung);
        let (demands, measured) = (self.demands, &mut self.measured);
        if has_hung && !demands.allows_hangs {
            return true;
        }
        let (since, passes, margin) = match measured.passing_since {
            _ if demands.allows_errors => (measured.began, measured.runs, 0),
            Some(since) => (since, self.streak, self.extra_runs),
            None => {
                // A slow run may have met the trouble at its start, but a hang lasts until its end.
                let failed_at = if has_hung && measured.runs > 1 {
                    run.ended
                } else {
                    run.began
                };
                return failed_at - measured.began >= demands.within;
            }
        };
        let streak = Streak {
            passes: passes.into(),
            time: run.ended - since,
        };
        let least = Streak {
            passes: demands.count.into(),
            time: demands.length,
        };
        measured.passed = streak.is_steady(least, margin.into());
        measured.passed
    }

    fn measure(&mut self, run: Period, error: Option<String>, has_hung: bool) {
        let measured = &mut self.measured;
        measured.runs += 1;
        measured.passed = false;
        measured.slowest = measured.slowest.max(run.length());
        measured.has_hung = has_hung;
        if error.is_none() {
            self.streak += 1;
            measured.passing_since.get_or_insert(run.began);
            measured.recovered_at.get_or_insert(run.ended);
            return;
        }
        measured.recovered_at = None;
        measured.failures += 1;
        measured.relapses += u32::from(measured.passing_since.take().is_some());
        measured.first_failure.get_or_insert(run.began);
        measured.last_error = error;
        let outdone = std::mem::take(&mut self.streak).saturating_mul(RELAPSE_FACTOR);
        self.extra_runs = self.extra_runs.max(outdone).min(MAX_EXTRA_RUNS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const THREE: Demands = Demands {
        within: 10,
        count: 3,
        length: 0,
        allows_errors: false,
        allows_hangs: false,
    };

    /// Repeats the pattern of passes, failures and hangs. Returns the result and the number of runs.
    fn judge(demands: Demands, pattern: &str) -> (bool, u32) {
        let mut steadiness = Steadiness::new(demands, 0);
        let mut runs = (0..1000).zip(pattern.chars().cycle());
        assert!(runs.any(|(at, run)| steadiness.add_run(
            Period::new(at, at + 1),
            (run != '+').then(String::new),
            run == 'h'
        )));
        (steadiness.measured.passed, steadiness.measured.runs)
    }

    #[test]
    fn early_failures_are_allowed_and_late_ones_are_not() {
        assert_eq!(judge(THREE, "----------+++"), (true, 13));
        assert_eq!(judge(THREE, "-----------+++"), (false, 11));
    }

    #[test]
    fn relapse_demands_more_passes() {
        assert_eq!(judge(THREE, "++-++++-"), (false, 11));
        assert_eq!(judge(THREE, "+-++++++"), (true, 8));
    }

    #[test]
    fn passes_must_cover_the_length() {
        assert_eq!(judge(Demands { length: 7, ..THREE }, "+"), (true, 7));
    }

    #[test]
    fn allowed_errors_do_not_include_hangs() {
        let demands = Demands {
            allows_errors: true,
            ..THREE
        };
        assert_eq!(judge(demands, "-"), (true, 3));
        assert_eq!(judge(demands, "-h"), (false, 2));
        assert_eq!(
            judge(
                Demands {
                    allows_hangs: true,
                    ..demands
                },
                "h"
            ),
            (true, 3)
        );
    }
}
