//! Puts the writers of `--write` around the lines of an experiment.

use std::ops::Range;
use std::time::Duration;

use serde_json::{Value, json};

use crate::explore::model::{Block, Experiment, Line, Phase, Writers, seconds, with_keys};

const SHORTEST_INTERVAL: Duration = Duration::from_millis(20);
/// A write that hangs for longer would only prolong each experiment.
const GRACE: &str = "2s";
/// Enough to meet each connection of a small pool.
const LATER_WRITES: usize = 10;
/// A burst must outlast the stop with which its fault begins.
const SLOW_STOP: Duration = Duration::from_secs(10);
const LONG_BURST_FACTOR: u32 = 4;

/// `lines` lead from the fault to the recovery. `work` has the keys for the commands and their rules.
pub(crate) fn add_writers(
    lines: &mut Vec<Line>,
    experiment: &Experiment,
    work: Value,
    piece_time: Duration,
) {
    let recovery = lines.partition_point(|line| line.phase < Phase::Recovery);
    // Work that is damaged late must still be read.
    let is_watched = !experiment.least_aftermath.is_zero();
    match experiment.scenario.writers {
        Writers::Own => {
            let steps = lines
                .iter_mut()
                .filter_map(|line| line.step.as_object_mut());
            let own = steps
                .flatten()
                .filter(|(word, _)| ["sweep", "workload"].contains(&word.as_str()));
            for (_, keys) in own {
                *keys = with_keys(work.clone(), keys.take());
            }
        }
        Writers::Burst(mut drain_time) => {
            if experiment.is_long() {
                drain_time *= LONG_BURST_FACTOR;
            }
            let length = experiment.length();
            let interval = fit_burst(length, drain_time, piece_time);
            // The writes also go on while members stop and start. Then they end, so that they keep up no overload.
            let rate =
                json!({"every": seconds(interval), "for": seconds(length + length.max(SLOW_STOP))});
            let end = if is_watched { lines.len() } else { recovery };
            surround(lines, 0..end, with_keys(work, rate));
        }
        Writers::Throughout if experiment.has_requests => surround(lines, 0..lines.len(), work),
        Writers::Throughout | Writers::Afterwards if is_watched => {
            surround(lines, recovery..lines.len(), work);
        }
        Writers::Throughout | Writers::Afterwards => {
            let step = write_quickly(work, LATER_WRITES);
            lines.push(Phase::Audit.line(step).explain("New work gets through."));
        }
    }
}

/// So many writes, in quick succession.
pub(crate) fn write_quickly(work: Value, count: usize) -> Value {
    let keys = json!({"count": count, "every": seconds(SHORTEST_INTERVAL), "grace": GRACE});
    json!({"workload": with_keys(work, keys)})
}

/// The time between two writes, so that a fault of this `length` meets as many as the cluster does in `drain_time`.
fn fit_burst(length: Duration, drain_time: Duration, piece_time: Duration) -> Duration {
    let interval = piece_time.mul_f64(length.div_duration_f64(drain_time));
    interval.clamp(SHORTEST_INTERVAL, length)
}

fn surround(lines: &mut Vec<Line>, range: Range<usize>, keys: Value) {
    let step = json!({"during": {"workload": with_keys(keys, json!({"grace": GRACE}))}});
    let comment = "Writers run beside these steps. Their work is checked in the end.";
    let phase = match range.start {
        0 => Phase::Health,
        _ => Phase::Audit,
    };
    let mut first = phase.line(step).explain(comment);
    first.block = Block::Begins;
    let mut last = Phase::Audit.line(Value::Null);
    last.block = Block::Ends;
    lines.insert(range.end, last);
    lines.insert(range.start, first);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_cluster_gets_a_smaller_burst() {
        let [length, drain_time] = [10, 40].map(Duration::from_secs);
        let fit = |millis| fit_burst(length, drain_time, Duration::from_millis(millis)).as_millis();
        assert_eq!([1, 2000, 60_000].map(fit), [20, 500, 10_000]);
    }
}
