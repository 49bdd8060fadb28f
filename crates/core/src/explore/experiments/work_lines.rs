//! Puts the writers of `--write` around the lines of an experiment.

use std::time::Duration;

use super::experiment::{Experiment, Writers};
use super::script::{Line, Phase};
use super::step::Step;
use super::work::{Rate, WorkLimits};

/// The search leaves a link after this time. A reproducer sweeps all of it.
const SWEEP_BUDGET: Duration = Duration::from_secs(180);
/// Enough to meet each connection of a small pool.
const LATER_WRITES: usize = 10;
const LONG_BURST_FACTOR: u32 = 4;

/// `lines` lead from the fault to the recovery.
pub(super) fn add_writers(
    lines: &mut Vec<Line>,
    experiment: &Experiment,
    limits: WorkLimits,
    piece_time: Duration,
    is_search: bool,
) {
    match experiment.scenario.writers {
        Writers::Own => {
            for line in lines {
                if let Step::Sweep(keys) = &mut line.step {
                    keys.limits = limits.clone();
                    keys.hold = experiment.is_long().then(|| experiment.length());
                    keys.budget = is_search.then_some(SWEEP_BUDGET);
                }
            }
        }
        Writers::Burst(mut drain_time) => {
            if experiment.is_long() {
                drain_time *= LONG_BURST_FACTOR;
            }
            let rate = Rate::burst(experiment.length(), drain_time, piece_time);
            let aftermath =
                lines.split_off(lines.partition_point(|line| line.phase < Phase::Recovery));
            surround_with_writers(lines, rate, limits);
            lines.extend(aftermath);
        }
        Writers::Throughout if experiment.has_requests => {
            surround_with_writers(lines, Rate::Fitted, limits);
        }
        Writers::Throughout | Writers::Afterwards => {
            let work = Step::Work(Rate::Count(LATER_WRITES), limits);
            lines.push(Line::new(Phase::Audit, "New work gets through.", work));
        }
    }
}

pub(in crate::explore) fn surround_with_writers(
    lines: &mut Vec<Line>,
    rate: Rate,
    limits: WorkLimits,
) {
    let comment = "Writers run beside these steps. Their work is checked in the end.";
    lines.insert(
        0,
        Line::new(Phase::Health, comment, Step::BeginWriters(rate, limits)),
    );
    lines.push(Line::new(Phase::Audit, "", Step::EndWriters));
}
